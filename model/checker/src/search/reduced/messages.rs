//! Sets of messages as bitmaps, and the verdicts on which of them are dead.

use crate::state::{BITMAP_WORDS, MessageRef, NodeRef};
use crate::system::reduction;

/// A set of messages, by their indices.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub(super) struct Messages(pub(super) [u64; BITMAP_WORDS]);

impl Messages {
    pub(super) const ALL: Self = Self([u64::MAX; BITMAP_WORDS]);

    #[inline]
    pub(super) fn contains(&self, index: usize) -> bool {
        self.0[index / 64] & (1 << (index % 64)) != 0
    }

    #[inline]
    pub(super) fn insert(&mut self, index: usize) {
        self.0[index / 64] |= 1 << (index % 64);
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().fold(0, |any, word| any | word) == 0
    }

    pub(super) fn len(&self) -> u32 {
        self.0.iter().map(|word| word.count_ones()).sum()
    }

    #[inline]
    pub(super) fn is_subset(&self, other: &Self) -> bool {
        self.without(other).is_empty()
    }

    #[inline]
    pub(super) fn and(&self, other: &Self) -> Self {
        self.zip(other, |own, other| own & other)
    }

    #[inline]
    pub(super) fn or(&self, other: &Self) -> Self {
        self.zip(other, |own, other| own | other)
    }

    #[inline]
    pub(super) fn without(&self, other: &Self) -> Self {
        self.zip(other, |own, other| own & !other)
    }

    /// A plain loop, because the dev profile does not inline the adapters of arrays.
    #[inline]
    fn zip(&self, other: &Self, join: impl Fn(u64, u64) -> u64) -> Self {
        let mut joined = *self;
        for at in 0..BITMAP_WORDS {
            joined.0[at] = join(joined.0[at], other.0[at]);
        }
        joined
    }

    /// The members, lowest first.
    #[inline]
    pub(super) fn indices(&self) -> impl Iterator<Item = usize> + use<> {
        let (mut words, mut word) = (self.0, 0);
        std::iter::from_fn(move || {
            while *words.get(word)? == 0 {
                word += 1;
            }
            let bit = words[word].trailing_zeros() as usize;
            words[word] &= words[word] - 1;
            Some(word * 64 + bit)
        })
    }
}

/// The messages that servers call dead, as their senders and as their receivers, for each reason of [`reduction`].
#[derive(Clone, Copy, Default)]
pub(super) struct Verdicts {
    pub(super) sender: [Messages; 2],
    pub(super) receiver: [Messages; 2],
}

impl Verdicts {
    pub(super) const ALL: Self = Self { sender: [Messages::ALL; 2], receiver: [Messages::ALL; 2] };

    /// Adds a server's verdicts on a message that it sends or receives.
    pub(super) fn ask(&mut self, node: NodeRef, message: MessageRef, compacts: bool) {
        let me = node.replica.config().me;
        let note = |sets: &mut [Messages; 2], says: reduction::Says| {
            sets.iter_mut()
                .zip(says)
                .filter(|(_, dead)| *dead)
                .for_each(|(set, _)| set.insert(message.0.index));
        };
        if message.from == me {
            note(&mut self.sender, reduction::sender_says(&node, &message, compacts));
        }
        if message.to == me {
            note(&mut self.receiver, reduction::receiver_says(&node, &message));
        }
    }

    /// What two states of one server agree on.
    pub(super) fn and(&self, other: &Self) -> Self {
        self.zip(other, Messages::and)
    }

    /// What two different servers say.
    pub(super) fn or(&self, other: &Self) -> Self {
        self.zip(other, Messages::or)
    }

    #[inline]
    fn zip(&self, other: &Self, join: impl Fn(&Messages, &Messages) -> Messages) -> Self {
        Self {
            sender: [join(&self.sender[0], &other.sender[0]), join(&self.sender[1], &other.sender[1])],
            receiver: [
                join(&self.receiver[0], &other.receiver[0]),
                join(&self.receiver[1], &other.receiver[1]),
            ],
        }
    }

    /// The messages that both ends call dead for the same reason.
    pub(super) fn dead(&self) -> Messages {
        self.sender[0].and(&self.receiver[0]).or(&self.sender[1].and(&self.receiver[1]))
    }
}
