//! Local transitions: one input given to one server's real handlers, and its effects carried out as a caller
//! would. A local transition depends on that server alone, so the layer above computes it once and remembers it.

pub mod boundary;
mod run;

use spec::{
    Change, Command, Config, Delivery, Durable, Effect, Effects, Input as Core, LocalTime, Membership,
    Message, Record, Replica, Role, ServerId, ServerSet, Slot, Span, Timer, Update, View,
};

use crate::scope::{Scope, Value};
use crate::state::intern::Interner;
use crate::state::{Choice, Envelope, Facts, FactsRef, Kept, MessageRef, NOW, Node, NodeRef, members};
use crate::variants::Variant;
use crate::variants::rules::{self, Branch, Watched};
use run::Run;

/// What can happen to one server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Input {
    /// A message arrives.
    Deliver(MessageRef),
    /// Its election timer runs out.
    Elect,
    /// Its renewal timer runs out.
    Renew,
    /// Its timer for repeating what was not answered runs out. A network that may deliver a message any number of times
    /// makes that no difference, so only recovery, where what was in flight is lost, asks for it.
    Retry,
    /// Its timer for forwarding what waits runs out; likewise.
    Forward,
    /// Its timer for asking again for chosen values runs out; likewise.
    CatchUp,
    /// A client submits an update.
    Submit(Value),
    /// An operator submits a change of the members.
    Change(u8),
    /// A client asks to read.
    Read,
    /// It gives its leadership up.
    Resign,
    /// Its disk has written everything.
    Flush,
    /// It crashes, keeps so many of the records that were not durable yet, and restarts.
    Crash(u8),
    /// Its clock advances.
    Tick(u8),
    /// It takes a snapshot of its state machine and forgets its log up to there.
    Compact,
    /// It loses its disk, and is started to recover with the next incarnation.
    Wipe,
    /// Its disk loses its snapshot, and the votes above it; or else all that it held for slots, but for the snapshot. It
    /// restarts, and knows what it promised.
    Damage(bool),
    /// From now on it doubts that these clocks keep the bound, and no others.
    Doubt(ServerSet),
}

impl Input {
    /// A number of its own for each input.
    pub fn code(self) -> u64 {
        let (kind, argument) = match self {
            Self::Deliver(message) => (0, message.0.index as u64),
            Self::Elect => (1, 0),
            Self::Renew => (2, 0),
            Self::Submit(value) => (3, value.into()),
            Self::Read => (4, 0),
            Self::Resign => (5, 0),
            Self::Flush => (6, 0),
            Self::Crash(kept) => (7, kept.into()),
            Self::Tick(step) => (8, step.into()),
            Self::Retry => (9, 0),
            Self::Forward => (10, 0),
            Self::Compact => (11, 0),
            Self::Wipe => (12, 0),
            Self::Damage(snapshot) => (13, snapshot.into()),
            Self::CatchUp => (15, 0),
            Self::Change(number) => (16, number.into()),
            Self::Doubt(clocks) => (14, members(clocks).map(|server| 1 << server.0).sum()),
        };
        kind << 32 | argument
    }
}

/// Something that an observer notes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// A client submitted an update.
    Submitted(Value),
    /// An operator submitted a change of the members, which brings these.
    ChangeSubmitted(u8, Membership),
    /// A client asked to read.
    ReadBegan,
    /// A leader resigned.
    Resigned,
    /// A vote became durable.
    Voted(Slot, View, Choice),
    /// A client has its answer; the update is in this slot.
    Acknowledged(Value, Slot),
    /// A read was served, with so many slots applied.
    Served(Slot),
    /// A read was refused.
    Refused,
    /// A message left that the durable records do not cover.
    Uncovered,
    /// Its disk is lost.
    Wiped,
    /// It noted another server's new incarnation, and counts nothing that the old one said.
    Noted(ServerId),
}

/// The outcome of one input at one server.
pub struct Local {
    /// The server afterwards.
    pub node: NodeRef,
    /// What it sent to others, or to itself where own messages travel.
    pub sent: Vec<MessageRef>,
    /// What an observer notes.
    pub events: Vec<Event>,
    /// Whether the handlers went beyond the bounds of the scope.
    pub outside: bool,
    /// The kinds of effects, for probes and for people.
    pub effects: Vec<Effect<Value>>,
    /// The timers that were armed: each with its least delay, and what chance may add.
    pub armed: Vec<(Timer, Span, Span)>,
}

/// Runs inputs for the servers of one scope.
pub struct Stepper {
    scope: Scope,
    variant: Variant,
    own_at_once: bool,
    nodes: Interner<Node>,
    messages: Interner<Envelope>,
    facts: Interner<Facts>,
}

impl Stepper {
    /// A stepper for a scope and a variant. With `own_at_once` a server's messages to itself are handled in the
    /// step that releases them.
    pub fn new(scope: Scope, variant: Variant, own_at_once: bool) -> Self {
        Self {
            scope,
            variant,
            own_at_once,
            nodes: Interner::default(),
            messages: Interner::default(),
            facts: Interner::default(),
        }
    }

    /// A server at the beginning: every client's session is open.
    pub fn first(&self, me: ServerId) -> NodeRef {
        let durable = self.first_disk(me);
        let (replica, effects) = self.start_replica(self.scope.config(me), durable.clone());
        let armed = effects.as_slice().iter().filter_map(|effect| match effect {
            Effect::Arm { timer, .. } if self.scope.recovery => Some(timer_bit(*timer)),
            _ => None,
        });
        self.nodes.intern(Node {
            facts: self.facts(&replica, &durable, &[], &[]),
            armed: armed.fold(0, |bits, bit| bits | bit),
            replica,
            durable,
            unwritten: Vec::new(),
            held: Vec::new(),
            applied: Vec::new(),
            snapshots: Vec::new(),
            compactions: 0,
            elections: 0,
            requests: 0,
            crashes: 0,
            wipes: 0,
            damages: 0,
            doubts: 0,
            holder: false,
            readable: None,
        })
    }

    fn facts(
        &self,
        replica: &Replica<Value, Watched>,
        durable: &Durable<Value>,
        applied: &[(Slot, Value)],
        snapshots: &[Kept],
    ) -> FactsRef {
        let leads = self.scope.lease.is_some() && matches!(replica.role(), Role::Leading(_));
        let now = self.variant.time_of_reads(replica.config());
        self.facts.intern(Facts {
            committed: Facts::values(replica.history(), snapshots, true),
            disk: Facts::values(&durable.history, snapshots, false),
            applied: applied.to_vec(),
            applied_to: replica.applied(),
            holder: replica.holds_lease(NOW),
            readable: leads.then(|| lease_read(replica, now)).flatten(),
            incarnation: durable.incarnation,
            recovered: (!durable.recovering).then_some(durable.attempted.epoch),
            lacks: durable.lacks > durable.history.committed(),
        })
    }

    /// Brings copies of the lists of nodes and messages, by index, up to date.
    pub fn update(&self, nodes: &mut Vec<NodeRef>, messages: &mut Vec<MessageRef>) {
        self.nodes.update(nodes);
        self.messages.update(messages);
    }

    /// What the disk of a server holds at the beginning.
    fn first_disk(&self, me: ServerId) -> Durable<Value> {
        let sessions = (1..=self.scope.sessions())
            .map(|slot| Record::Learnt { slot: Slot(slot), command: Command::Open { nonce: slot } });
        // Long ago each server attempted a view that nobody heard of. Only the order of views matters to the handlers,
        // and so those of one attempt each are 1.0, 2.1, 3.2, … in every run.
        let attempted = Record::Attempt(View::new(me.0.into(), me));
        sessions.chain((me.0 > 0).then_some(attempted)).collect()
    }

    /// The messages of these indices.
    pub fn messages(&self, indices: impl Iterator<Item = usize>) -> Vec<MessageRef> {
        self.messages.select(indices)
    }

    /// A server as this stepper would have it: all of its records are durable, what waited for them is lost, and
    /// nothing that the bounds of a scope count has happened yet.
    pub fn afresh(&self, node: &Node) -> NodeRef {
        self.nodes.intern(Node {
            durable: node.replica.durable().clone(),
            unwritten: Vec::new(),
            held: Vec::new(),
            elections: 0,
            requests: 0,
            crashes: 0,
            wipes: 0,
            damages: 0,
            doubts: 0,
            compactions: 0,
            facts: self.facts(&node.replica, node.replica.durable(), &node.applied, &node.snapshots),
            ..node.clone()
        })
    }

    /// The command that submits an update.
    fn command(&self, value: Value) -> Command<Value> {
        let (session, sequence) = self.scope.request(value);
        Command::Update(Update { session, sequence, value })
    }

    /// What `input` does to `node`, by the real handlers; and what the rules answered.
    pub fn step(&self, node: NodeRef, input: Input) -> (Local, Vec<Branch>) {
        let mut run = Run::new(self, Node::clone(&node), input);
        let mut effects = Effects::new();
        match input {
            Input::Elect => run.disarm(Timer::Election),
            Input::Renew => run.disarm(Timer::Renew),
            Input::Retry => run.disarm(Timer::Retry),
            Input::Forward => run.disarm(Timer::Forward),
            Input::CatchUp => run.disarm(Timer::CatchUp),
            Input::Crash(_) | Input::Wipe | Input::Damage(_) => run.node.armed = 0,
            _ => {}
        }
        let replica = &mut run.node.replica;
        let mut give = |replica: &mut _, input| self.variant.give(replica, input, NOW, &mut effects);
        match input {
            Input::Deliver(envelope) => {
                let (from, incarnation, message) =
                    (envelope.from, envelope.incarnation, envelope.message.clone());
                give(replica, Core::Receive { from, incarnation, message });
                if let Some(kept) = &envelope.snapshot {
                    run.install(kept.clone(), &mut effects);
                }
            }
            Input::Elect if self.scope.pre_votes => give(replica, Core::Timeout(Timer::Election)),
            Input::Elect => give(replica, Core::Campaign),
            Input::Retry => give(replica, Core::Timeout(Timer::Retry)),
            Input::Forward => give(replica, Core::Timeout(Timer::Forward)),
            Input::CatchUp => give(replica, Core::Timeout(Timer::CatchUp)),
            Input::Renew => {
                give(replica, Core::Timeout(Timer::Renew));
                run.node.requests += u8::from(self.scope.rounds_together.is_some());
            }
            Input::Submit(value) => {
                give(replica, Core::Submit(self.command(value)));
                run.events.push(Event::Submitted(value));
            }
            Input::Change(number) => {
                let mut changes = self.scope.changes();
                let (_, membership) = changes.find(|(known, _)| *known == number).expect("the scope has it");
                let (replaces, membership) = (replica.epoch().name, replica.with_disks(membership));
                run.events.push(Event::ChangeSubmitted(number, membership.clone()));
                let change = Change { nonce: number.into(), replaces, membership, contacts: Vec::new() };
                give(replica, Core::Submit(Command::Change(change)));
            }
            Input::Read => {
                give(replica, Core::Read(0));
                run.events.push(Event::ReadBegan);
            }
            Input::Resign => {
                give(replica, Core::Resign);
                run.events.push(Event::Resigned);
            }
            Input::Compact => {
                let kept = Kept { snapshot: replica.snapshot(), applied: run.node.applied.clone() };
                run.node.compactions += 1;
                run.install(kept, &mut effects);
            }
            Input::Flush => run.flush(),
            Input::Crash(kept) => {
                let (unwritten, held) = (run.node.unwritten.len(), run.node.held.len());
                let durable = run.crash(kept.into());
                let me = run.node.replica.config().me;
                let (recovered, listed) = self.start_replica(self.scope.restart_config(me), durable);
                // A crash that loses nothing is none: it need not be counted.
                let lost = recovered != run.node.replica || usize::from(kept) < unwritten || held > 0;
                run.node.crashes += u8::from(lost);
                run.node.replica = recovered;
                effects = listed;
            }
            Input::Wipe | Input::Damage(_) => {
                let me = run.node.replica.config().me;
                let durable = match input {
                    Input::Damage(snapshot) => run.damage(snapshot),
                    _ => run.wipe(),
                };
                let (recovered, listed) = self.start_replica(self.scope.restart_config(me), durable);
                run.node.replica = recovered;
                effects = listed;
            }
            Input::Doubt(clocks) => {
                give(replica, Core::Doubt(clocks));
                run.node.doubts += 1;
            }
            Input::Tick(step) => {
                replica.shift_time(Span(-self.variant.clock(&self.scope, step).0));
                replica.forget_expired(self.variant.time_of_reads(replica.config()));
            }
        }
        self.variant.afterwards(input, &node, &mut run.node);
        run.carry_out(&mut effects);
        let outcomes = rules::take_outcomes();
        (run.finish(), outcomes)
    }

    fn start_replica(
        &self,
        config: Config,
        durable: Durable<Value>,
    ) -> (Replica<Value, Watched>, Effects<Value>) {
        let mut effects = Effects::new();
        let replica =
            Replica::start(self.variant.config(config), Watched(self.variant), durable, NOW, &mut effects)
                .unwrap_or_else(|error| panic!("scope {}: {error}", self.scope.name));
        (replica, effects)
    }
}

/// A timer as a bit of [`Node::armed`].
pub fn timer_bit(timer: Timer) -> u8 {
    match timer {
        Timer::Election => 1,
        Timer::Renew => 2,
        Timer::Retry => 4,
        Timer::Forward => 8,
        Timer::CatchUp => 0, // Each word of what is chosen arms it, so nothing rests on whether it runs.
    }
}

/// What a read that arrives now would see, if it is served at once: asked of the handlers.
fn lease_read(replica: &Replica<Value, Watched>, now: LocalTime) -> Option<Slot> {
    let mut effects = Effects::new();
    replica.clone().step(Core::Read(0), now, &mut effects);
    let served =
        effects.as_slice().iter().any(|effect| matches!(effect, Effect::Deliver(Delivery::Serve(_))));
    served.then(|| replica.applied())
}

/// Whether what a message says of its sender is durable there.
pub fn covered(durable: &Durable<Value>, message: &Message<Value>) -> bool {
    match message {
        Message::Prepare { view, .. } => durable.attempted >= *view,
        Message::Promise { view, .. } | Message::Grant { view, .. } => durable.promised >= *view,
        Message::Accept { view, slot } => {
            durable.promised >= *view
                && (durable.history.is_committed(*slot)
                    || durable.history.entry(*slot).is_some_and(|entry| entry.view >= *view))
        }
        _ => true,
    }
}
