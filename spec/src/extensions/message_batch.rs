//! Runs: the proposals or the votes of consecutive slots, as one message. A run means exactly what its single messages mean.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::types::command::Command;
use crate::types::history::Slot;
use crate::types::message::Message;
use crate::types::view::View;

/// A [`Message::Propose`] for each command of the list `L`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Proposals<L> {
    /// The leader's view.
    pub view: View,
    /// The slot of the first command.
    pub first: Slot,
    /// The leader's `committedSeq`.
    pub committed: Slot,
    /// In slot order.
    pub commands: L,
}

/// A [`Message::Accept`] for each of some slots.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Votes {
    /// The view of the votes.
    pub view: View,
    /// The first slot.
    pub first: Slot,
    /// How many slots. The type bounds the work that one message can cause.
    pub count: u16,
}

impl Votes {
    /// The slot after the last.
    pub fn end(self) -> Slot {
        Slot(self.first.0.saturating_add(self.count.into()))
    }

    fn messages<V>(self) -> impl Iterator<Item = Message<V>> {
        (self.first.0..self.end().0).map(move |slot| Message::Accept { view: self.view, slot: Slot(slot) })
    }
}

/// One or more messages from one server to another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MessageBatch<V> {
    /// Any message.
    One(Message<V>),
    /// Proposals.
    Propose(Proposals<Vec<Command<V>>>),
    /// Votes.
    Accept(Votes),
}

/// A run's view, its committed slot if it has proposals, its first slot and its length.
type Shape = (View, Option<Slot>, Slot, usize);

impl<V> MessageBatch<V> {
    /// Its single messages, in order.
    pub fn into_messages(self) -> Vec<Message<V>> {
        match self {
            Self::One(message) => Vec::from([message]),
            Self::Propose(Proposals { view, first, committed, commands }) => {
                let propose = |(slot, command)| Message::Propose { view, slot, command, committed };
                slots_from(first).zip(commands).map(propose).collect()
            }
            Self::Accept(votes) => votes.messages().collect(),
        }
    }

    /// Whether it has proposals or votes, so that another run could continue it.
    pub fn can_grow(&self) -> bool {
        self.shape().is_some()
    }

    fn shape(&self) -> Option<Shape> {
        match *self {
            Self::One(Message::Propose { view, slot, committed, .. }) => {
                Some((view, Some(committed), slot, 1))
            }
            Self::One(Message::Accept { view, slot }) => Some((view, None, slot, 1)),
            Self::One(_) => None,
            Self::Propose(ref it) => Some((it.view, Some(it.committed), it.first, it.commands.len())),
            Self::Accept(Votes { view, first, count }) => Some((view, None, first, count.into())),
        }
    }

    /// Appends `next` if that continues this run. Otherwise it is given back.
    #[must_use]
    pub fn join(&mut self, next: Self) -> Option<Self> {
        let Some((view, committed, first, count)) = self.shape_with(&next) else { return Some(next) };
        let former = core::mem::replace(self, Self::Accept(Votes { view, first, count }));
        if let Some(committed) = committed {
            let mut commands = Vec::new();
            for part in [former, next] {
                match part {
                    Self::One(Message::Propose { command, .. }) => commands.push(command),
                    Self::Propose(part) if commands.is_empty() => commands = part.commands,
                    Self::Propose(mut part) => commands.append(&mut part.commands),
                    Self::One(_) | Self::Accept(_) => {}
                }
            }
            *self = Self::Propose(Proposals { view, first, committed, commands });
        }
        None
    }

    fn shape_with(&self, next: &Self) -> Option<(View, Option<Slot>, Slot, u16)> {
        let ((view, committed, first, length), next @ (.., more)) = (self.shape()?, next.shape()?);
        let count = u16::try_from(length + more).ok()?;
        let end = first.0.checked_add(count.into())?;
        (next == (view, committed, Slot(end - more as u64), more)).then_some((view, committed, first, count))
    }
}

/// It ends before [`Slot::LAST`], whatever a message claims.
pub(crate) fn slots_from(first: Slot) -> impl Iterator<Item = Slot> {
    (first.0..Slot::LAST.0).map(Slot)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{MINE, OTHER, open, prepare};

    #[test]
    fn only_neighbours_of_one_kind_join_and_no_message_changes_by_it() {
        let mut all = Vec::from([prepare(MINE, 0)]);
        for (view, slot) in [MINE, View::new(2, OTHER)]
            .into_iter()
            .flat_map(|it| [1, 2, 3, u64::MAX - 1, u64::MAX].map(|slot| (it, Slot(slot))))
        {
            all.push(Message::Accept { view, slot });
            all.extend([0, 1].map(|it| Message::Propose {
                view,
                slot,
                command: open(slot.0),
                committed: Slot(it),
            }));
        }
        let mut whole = 0;
        for at in 0..all.len().pow(3) {
            let three = [0, 1, 2].map(|digit| all[at / all.len().pow(digit) % all.len()].clone());
            let [mut first, mut second, third] = three.clone().map(MessageBatch::One);
            let third = second.join(third);
            let second = first.join(second);
            whole += usize::from(second.is_none() && third.is_none());
            assert!(
                [Some(first), second, third]
                    .into_iter()
                    .flatten()
                    .flat_map(MessageBatch::into_messages)
                    .eq(three)
            );
        }
        assert_eq!(whole, 6, "slots 1 to 3, of three kinds in two views");
    }

    #[test]
    fn a_run_of_the_greatest_length_takes_no_more() {
        let votes = Votes { view: MINE, first: Slot(1), count: u16::MAX };
        let next = MessageBatch::<u8>::One(Message::Accept { view: MINE, slot: votes.end() });
        assert_eq!(MessageBatch::Accept(votes).join(next.clone()), Some(next));
    }
}
