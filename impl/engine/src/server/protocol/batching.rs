//! Collects commands and reads over all datagrams of a step. A leader's updates then share slots, and its reads share a round. To the
//! handlers, an input that waits here is still on its way.

use spec::{Command, Input};

use crate::handlers::bundle;
use crate::handlers::payload::Payload;
use crate::host::ReplyTo;
use crate::server::core::Core;
use crate::server::environment::Environment;
use crate::server::groups::group::Batches;
use crate::state_machine::StateMachine;
use crate::support::clock::Clock;

impl<E: Environment, S: StateMachine> Core<E, S> {
    pub(crate) fn batch_command(&mut self, id: u16, command: Command<Payload>) {
        let Some(group) = self.groups.get_mut(id) else { return };
        group.batches.commands.push(command);
        // A full bundle is proposed without waiting for more, so that the followers work while the leader reads on.
        if group.batches.commands.len() >= bundle::UPDATES_MAX {
            self.end_batches_of(id);
        }
    }

    pub(crate) fn batch_read(&mut self, id: u16, reply_to: ReplyTo, query: Payload) {
        let Some(group) = self.groups.get_mut(id) else { return };
        let read = group.host.await_read(reply_to, query);
        group.batches.reads.get_or_insert(read..read).end = read + 1;
    }

    /// Gives the handlers all that was collected.
    pub(crate) fn end_batches(&mut self) {
        let waiting =
            self.groups.hosted().filter(|it| it.batches.reads.is_some() || !it.batches.commands.is_empty());
        for id in waiting.map(|it| it.id).collect::<Vec<_>>() {
            self.end_batches_of(id);
        }
    }

    fn end_batches_of(&mut self, id: u16) {
        let Some(group) = self.groups.get_mut(id) else { return };
        let Batches { commands, reads } = std::mem::take(&mut group.batches);
        let commands =
            if group.leads() && group.host.stage().allows_bundles() { bundled(commands) } else { commands };
        if let Some(reads) = reads {
            self.input_reads(id, reads);
        }
        let now = self.clock.now();
        commands.into_iter().for_each(|command| self.input_at(id, now, Input::Submit(command)));
    }
}

/// The commands, with their updates in as few bundles as the limit on bytes allows.
fn bundled(commands: Vec<Command<Payload>>) -> Vec<Command<Payload>> {
    if commands.len() < 2 {
        return commands;
    }
    let (mut bundled, mut open, mut bytes) = (Vec::new(), Vec::with_capacity(commands.len()), 0);
    let close = |open: &mut Vec<_>| match open.len() {
        0 | 1 => open.pop().map(Command::Update),
        _ => Some(Command::Bundle(open.drain(..).collect())),
    };
    for command in commands {
        let size = command.size_bytes();
        let Command::Update(update) = command else {
            bundled.push(command);
            continue;
        };
        if bytes + size > bundle::BYTES_MAX {
            bundled.extend(close(&mut open));
            bytes = 0;
        }
        bytes += size;
        open.push(update);
    }
    bundled.extend(close(&mut open));
    bundled
}

#[cfg(test)]
mod tests {
    use spec::{SessionId, Slot, Update};

    use super::*;

    #[test]
    fn updates_share_bundles_up_to_the_limit_and_a_lone_one_stays_as_it_is() {
        let update =
            |bytes| Update { session: SessionId(Slot(1)), sequence: 1, value: vec![0; bytes].into() };
        let ([short, half, long], open) = ([1, 16_000, 40_000].map(update), Command::Open { nonce: 1 });
        let single = |update: &Update<Payload>| Command::Update(update.clone());
        let commands =
            [single(&half), open.clone(), single(&short), single(&half), single(&long), single(&short)];
        let bundle = Command::Bundle([half.clone(), short.clone(), half].into());
        assert_eq!(bundled(commands.into()), [open, bundle, single(&long), single(&short)]);
    }
}
