//! Maps each step of a timely server to actions of `stability.machine`, takes them by the guards in that file, and compares the states.
//!
//! The actions that never happen need no mapping. A server that takes one differs from the machine afterwards.

use std::collections::HashMap;

use spec::internal::bound_until;
use spec::{Input, Leading, LocalTime, Message, Role, ServerId, ServerSet, Slot, Timer, View};

use super::structure::Structure;
use crate::refinement::interpret::Value::{self, Element, Number, Truth};
use crate::sample::cluster::Cluster;
use crate::sample::event::{Event, Step};
use crate::scope;

/// What a message of the leader asks for.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Asks {
    Promise,
    Grant(u64),
    Vote(Slot),
}

fn asks(message: &Message<scope::Value>) -> Option<(View, Asks)> {
    match *message {
        Message::Prepare { view, .. } => Some((view, Asks::Promise)),
        Message::Renew { view, round, .. } => Some((view, Asks::Grant(round))),
        Message::Propose { view, slot, .. } => Some((view, Asks::Vote(slot))),
        _ => None,
    }
}

pub(super) struct Refinement<'a> {
    machine: Structure<'a>,
    /// The request that each message of the leader belongs to.
    requests: HashMap<(View, Asks), Value>,
    /// The requests that may lack a quorum of answers, with their messages.
    open: Vec<(Value, Vec<Asks>)>,
    doubted: ServerSet,
}

impl<'a> Refinement<'a> {
    /// The machine at time 0, when the leader has just got its lease.
    pub(super) fn new(cluster: &Cluster<'a>) -> Result<Self, String> {
        let (setting, leader) = (cluster.setting, cluster.leader());
        let (view, term) = (leader.durable().attempted, setting.config.lease_term.0);
        let machine = Structure::new(setting);
        let mut it = Self { machine, requests: HashMap::new(), open: Vec::new(), doubted: ServerSet::EMPTY };
        let past = [Asks::Promise, Asks::Grant(1)].map(|asked| it.request(view, asked, vec![asked]));
        let (first, machine) = (it.machine.view(view), &mut it.machine);
        let mut set = |names: &[&str], arguments: &[Value], value: Value| {
            names.iter().for_each(|name| machine.set(name, arguments, value));
        };
        set(&["first", "current"], &[], first);
        set(&["leading", "has-renewed"], &[], Truth(true));
        set(&["renewal"], &[], past[1]);
        set(&["prepared-at", "doubted-at"], &[], Number(-2 * term));
        set(&["lease-until", "bound-until"], &[], Number(term));
        past.iter().for_each(|&request| set(&["sent", "done"], &[request], Truth(true)));
        for server in setting.timely.iter().map(|server| Element(server.0.into())) {
            set(&["promised", "granted"], &[server], first);
            set(&["grant-until"], &[server], Number(term));
            past.iter().for_each(|&request| set(&["arrived"], &[server, request], Truth(true)));
        }
        it.machine.check_start()?;
        setting.timely.iter().try_for_each(|server| it.compare(server, cluster))?;
        Ok(it)
    }

    /// A new request of the same kind as `kind`, which consists of these messages.
    fn request(&mut self, view: View, kind: Asks, messages: Vec<Asks>) -> Value {
        let (request, of) = (self.machine.add("request"), self.machine.view(view));
        self.machine.set("view-of", &[request], of);
        self.machine.set("prepares", &[request], Truth(kind == Asks::Promise));
        self.machine.set("renews", &[request], Truth(matches!(kind, Asks::Grant(_))));
        self.requests.extend(messages.iter().map(|&asked| ((view, asked), request)));
        self.open.extend((!messages.is_empty()).then_some((request, messages)));
        request
    }

    /// Follows a step that has just been taken.
    pub(super) fn follow(&mut self, step: &Step, cluster: &Cluster<'_>) -> Result<(), String> {
        if !cluster.setting.timely.contains(step.server) {
            return Ok(()); // The machine lets the other servers do anything.
        }
        if self.machine.get("now", &[]) != Number(step.at) {
            self.machine.take("tick", &[Number(step.at)])?;
        }
        if let Event::Input(Input::Receive { from, message, .. }) = &step.event {
            self.follow_acceptor(*from, message, step, cluster)?;
        }
        if step.server == cluster.setting.leader() {
            self.follow_requests(step, cluster)?;
            if let Role::Leading(leading) = cluster.leader().role() {
                self.follow_answers(leading)?;
            }
        }
        self.compare(step.server, cluster)
    }

    fn follow_acceptor(
        &mut self,
        from: ServerId,
        message: &Message<scope::Value>,
        step: &Step,
        cluster: &Cluster<'_>,
    ) -> Result<(), String> {
        let server = Element(step.server.0.into());
        if let Message::Release { view } = *message
            && view.leader == from
        {
            let view = self.machine.view(view);
            return self.machine.take("release", &[server, view]);
        }
        let Some((&(view, asked), &request)) = asks(message).and_then(|it| self.requests.get_key_value(&it))
        else {
            return Ok(()); // A rival's request must change nothing that is compared.
        };
        let answers = step.sent().any(|answer| match asked {
            Asks::Promise => matches!(answer, Message::Promise { .. }),
            Asks::Grant(_) => matches!(answer, Message::Grant { .. }),
            Asks::Vote(_) => matches!(
                answer,
                Message::Accept { .. } | Message::Commit { .. } | Message::SnapshotOffer { .. }
            ),
        });
        let promises = cluster.replica(step.server).durable().promised == view;
        self.machine.take("arrive", &[server, request, Truth(answers), Truth(promises)])
    }

    /// Takes the actions in which the leader asks something new, or must do so.
    fn follow_requests(&mut self, step: &Step, cluster: &Cluster<'_>) -> Result<(), String> {
        let (leader, view) = (cluster.leader(), cluster.leader().durable().attempted);
        let new: Vec<_> = step.sent().filter_map(asks).filter(|it| !self.requests.contains_key(it)).collect();
        let such = |is: fn(&Asks) -> bool| new.iter().map(|&(_, asked)| asked).filter(is).collect::<Vec<_>>();
        let (rounds, slots) =
            (such(|it| matches!(it, Asks::Grant(_))), such(|it| matches!(it, Asks::Vote(_))));

        if new.contains(&(view, Asks::Promise)) {
            self.open.clear();
            let prepare = self.request(view, Asks::Promise, vec![Asks::Promise]);
            self.machine.take("prepare-higher", &[prepare])?;
        }

        let establishes =
            self.machine.get("preparing", &[]).holds() && matches!(leader.role(), Role::Leading(_));
        let (submits, proposes) = (matches!(step.event, Event::Input(Input::Submit(_))), !slots.is_empty());
        if establishes || submits || proposes {
            let propose = self.request(view, Asks::Vote(Slot::NONE), slots);
            if establishes {
                self.machine.take("establish", &[propose, Truth(proposes)])?;
            } else if submits {
                let update = self.machine.add("command");
                self.machine.take("submit", &[update, propose])?;
            } else {
                self.machine.take("propose", &[propose])?;
            }
        }

        if std::mem::replace(&mut self.doubted, leader.doubted()) != leader.doubted() {
            let renew = self.request(view, Asks::Grant(0), rounds);
            self.machine.take("doubt", &[renew, Truth(!self.doubted.is_empty())])?;
        } else if !rounds.is_empty() {
            let renew = self.request(view, Asks::Grant(0), rounds);
            let by_timer = matches!(step.event, Event::Input(Input::Timeout(Timer::Renew)));
            self.machine.take("renew", &[renew, Truth(by_timer)])?;
        }
        Ok(())
    }

    /// Takes the actions for the requests that now have a quorum of answers.
    fn follow_answers(&mut self, leading: &Leading<scope::Value>) -> Result<(), String> {
        let has_quorum = |asked: &Asks| match asked {
            Asks::Promise => true,
            Asks::Grant(round) => *round <= leading.lease.confirmed,
            Asks::Vote(slot) => leading.proposals.get(slot).is_none_or(|proposal| proposal.chosen),
        };
        self.open.retain(|&(request, _)| !self.machine.get("done", &[request]).holds());
        for (request, messages) in self.open.iter().filter(|(_, messages)| messages.iter().all(has_quorum)) {
            let action = if matches!(messages[0], Asks::Grant(_)) { "confirm" } else { "choose" };
            self.machine.take(action, &[*request])?;
        }
        Ok(())
    }

    /// Checks that a server has the machine's views and role, and that none of its terms ends sooner than the machine's.
    fn compare(&mut self, server: ServerId, cluster: &Cluster<'_>) -> Result<(), String> {
        let (replica, of) = (cluster.replica(server), &[Element(server.0.into())][..]);
        let (durable, grant) = (replica.durable(), replica.grant());
        let promised = self.machine.view(durable.promised);
        let granted = self.machine.view(grant.map_or(View::NONE, |grant| grant.view));
        let attempted = self.machine.view(durable.attempted);
        let is = |name: &'static str, of: &[Value], value: Value| (name, self.machine.get(name, of) == value);
        let lasts = |name: &'static str, of: &[Value], until: Option<LocalTime>| {
            let end = self.machine.get(name, of).number();
            (name, end <= cluster.now || Some(cluster.clock(server, end)) <= until)
        };
        let mut parts = vec![
            is("promised", of, promised),
            is("granted", of, granted),
            lasts("grant-until", of, grant.map(|grant| grant.until)),
        ];
        if server == cluster.setting.leader() {
            let now = LocalTime(cluster.now);
            parts.extend([
                is("leading", &[], Truth(matches!(replica.role(), Role::Leading(_)))),
                is("preparing", &[], Truth(matches!(replica.role(), Role::Preparing(_)))),
                is("current", &[], attempted),
                lasts("lease-until", &[], replica.lease_remaining(now).map(|rest| now + rest)),
                lasts("bound-until", &[], bound_until(replica)),
                lasts("quiet-until", &[], replica.quiet_until()),
            ]);
        }
        match parts.into_iter().find(|(_, agrees)| !agrees) {
            Some((name, _)) => Err(format!(
                "server {server} now differs from spec/proof/stability.machine in the state '{name}'"
            )),
            None => Ok(()),
        }
    }
}
