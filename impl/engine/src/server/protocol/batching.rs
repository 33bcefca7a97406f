//! Collects commands, reads, proposals and votes over all datagrams of a step, so that the handlers take many at once. To them, an input that
//! waits here is still on its way.

use leasehold_transport::Network;
use spec::internal::{Batch, MessageBatch};
use spec::{Command, Incarnation, LocalTime, ServerId};

use crate::clock::Clock;
use crate::host::ReplyTo;
use crate::payload::Payload;
use crate::server::core::Core;
use crate::server::groups::group::Batches;
use crate::state_machine::StateMachine;
use crate::storage::Storage;

/// So many commands are proposed without waiting for more, so that the followers work while the leader reads on.
const COMMANDS_MAX: usize = 256;

impl<C: Clock, D: Storage, N: Network, S: StateMachine> Core<C, D, N, S> {
    pub(crate) fn batch_command(&mut self, id: u16, command: Command<Payload>) {
        let Some(group) = self.groups.get_mut(id) else { return };
        if group.batches.commands.len() == 1 {
            group.batches.commands.reserve_exact(COMMANDS_MAX - 1);
        }
        group.batches.commands.push(command);
        if group.batches.commands.len() >= COMMANDS_MAX {
            self.end_batches_of(id);
        }
    }

    pub(crate) fn batch_read(&mut self, id: u16, reply_to: ReplyTo, query: Payload) {
        let Some(group) = self.groups.get_mut(id) else { return };
        let read = group.host.await_read(reply_to, query);
        group.batches.reads.get_or_insert(read..read).end = read + 1;
    }

    /// Takes a peer's messages, which arrived before `now` was read. All messages keep their order.
    pub(crate) fn batch_run(
        &mut self,
        id: u16,
        sender: (ServerId, Incarnation),
        run: MessageBatch<Payload>,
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
    pub(crate) fn end_batches(&mut self) {
        let waiting = self.groups.hosted().filter(|it| {
            it.batches.run.is_some() || it.batches.reads.is_some() || !it.batches.commands.is_empty()
        });
        for id in waiting.map(|it| it.id).collect::<Vec<_>>() {
            self.end_batches_of(id);
        }
    }

    fn end_batches_of(&mut self, id: u16) {
        let Some(Batches { commands, reads, run }) =
            self.groups.get_mut(id).map(|it| std::mem::take(&mut it.batches))
        else {
            return;
        };
        // Votes first: they make room in the window, and the proposals then tell of their commit.
        if let Some((sender, run)) = run {
            self.input_batch(id, self.clock.now(), Batch::Receive(sender, run));
        }
        if let Some(reads) = reads {
            self.input_reads(id, reads);
        }
        if !commands.is_empty() {
            self.input_batch(id, self.clock.now(), Batch::Submit(commands));
        }
    }
}
