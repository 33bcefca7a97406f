//! Collects commands, proposals and votes over all datagrams of a step, so that the handlers take many at once. To them, an input that
//! waits here is still on its way.

use leasehold_transport::Network;
use spec::internal::{Batch, Run};
use spec::{Command, Incarnation, Input, LocalTime, ServerId};

use super::core::Core;
use crate::clock::Clock;
use crate::payload::Payload;
use crate::state_machine::StateMachine;
use crate::storage::Storage;

/// So many commands are proposed without waiting for more, so that the followers work while the leader reads on.
const COMMANDS_MAX: usize = 256;

/// What a group's handlers have not been given yet. It is empty between steps.
#[derive(Debug, Default)]
pub(super) struct Batches {
    commands: Vec<Command<Payload>>,
    run: Option<((ServerId, Incarnation), Run<Payload>)>,
}

impl<C: Clock, D: Storage, N: Network, S: StateMachine> Core<C, D, N, S> {
    pub(super) fn batch_command(&mut self, id: u16, command: Command<Payload>) {
        let Some(group) = self.groups.get_mut(id) else { return };
        group.batches.commands.push(command);
        if group.batches.commands.len() >= COMMANDS_MAX {
            self.end_batches_of(id);
        }
    }

    /// Takes a peer's messages, which arrived before `now` was read. All messages keep their order.
    pub(super) fn batch_run(
        &mut self,
        id: u16,
        sender: (ServerId, Incarnation),
        run: Run<Payload>,
        now: LocalTime,
    ) {
        let Some(group) = self.groups.get_mut(id) else { return self.io.endpoint.drop_frame() };
        let apart = match &mut group.batches.run {
            Some((from, open)) if *from == sender => open.join(run),
            _ => Some(run),
        };
        let due = match apart {
            Some(run) if run.can_grow() => [group.batches.run.replace((sender, run)), None],
            Some(run) => [group.batches.run.take(), Some((sender, run))],
            None => return,
        };
        for (sender, run) in due.into_iter().flatten() {
            self.input_batch(id, now, Batch::Receive(sender, run));
        }
    }

    /// Gives the handlers all that was collected.
    pub(super) fn end_batches(&mut self) {
        let waiting =
            self.groups.hosted().filter(|it| it.batches.run.is_some() || !it.batches.commands.is_empty());
        for id in waiting.map(|it| it.id).collect::<Vec<_>>() {
            self.end_batches_of(id);
        }
    }

    fn end_batches_of(&mut self, id: u16) {
        let Some(Batches { commands, run }) =
            self.groups.get_mut(id).map(|it| std::mem::take(&mut it.batches))
        else {
            return;
        };
        // Votes first: they make room in the window, and the proposals then tell of their commit.
        if let Some((sender, run)) = run {
            self.input_batch(id, self.clock.now(), Batch::Receive(sender, run));
        }
        if !commands.is_empty() {
            self.input_batch(id, self.clock.now(), Batch::Submit(commands));
        }
    }

    pub(super) fn input_batch(&mut self, id: u16, now: LocalTime, batch: Batch<Payload>) {
        let length = match batch {
            Batch::Receive((from, incarnation), Run::One(message)) => {
                return self.input_at(id, now, Input::Receive { from, incarnation, message });
            }
            Batch::Receive(_, Run::Accept(votes)) => votes.count.into(),
            Batch::Receive(_, Run::Propose(ref it)) => it.commands.len(),
            Batch::Submit(ref commands) => commands.len(),
        };
        // A trace cannot tell a batch of one from a single input. Variants put their faults into single inputs and effects.
        if length <= 1 || cfg!(feature = "variants") {
            return batch.into_inputs().into_iter().for_each(|input| self.input_at(id, now, input));
        }
        self.check_clock();
        let Some(group) = self.groups.get_mut(id) else { return self.io.endpoint.drop_frame() };
        self.io.handle_batch(group, batch, now);
    }
}
