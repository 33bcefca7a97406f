//! Sets of messages, as bitmaps.

use crate::layout::Array;

/// A set of messages, by their numbers. Where the words can grow, the last one is not zero.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub struct Messages<W>(pub W);

impl<W: Array<u64>> Messages<W> {
    #[inline]
    fn word(&self, at: usize) -> u64 {
        self.0.as_ref().get(at).copied().unwrap_or(0)
    }

    #[inline]
    pub fn contains(&self, message: usize) -> bool {
        self.word(message / 64) & (1 << (message % 64)) != 0
    }

    #[inline]
    pub fn insert(&mut self, message: usize) {
        if message / 64 >= self.0.as_ref().len() {
            self.0.set_len(message / 64 + 1);
        }
        self.0.as_mut()[message / 64] |= 1 << (message % 64);
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.as_ref().iter().fold(0, |any, word| any | word) == 0
    }

    #[inline]
    pub fn len(&self) -> u32 {
        self.0.as_ref().iter().map(|word| word.count_ones()).sum()
    }

    #[inline]
    pub fn is_subset(&self, other: &Self) -> bool {
        (0..self.0.as_ref().len()).fold(0, |missing, at| missing | (self.word(at) & !other.word(at))) == 0
    }

    #[inline]
    pub fn and(&self, other: &Self) -> Self {
        self.zip(other, |own, other| own & other)
    }

    #[inline]
    pub fn or(&self, other: &Self) -> Self {
        self.zip(other, |own, other| own | other)
    }

    #[inline]
    pub fn without(&self, other: &Self) -> Self {
        self.zip(other, |own, other| own & !other)
    }

    #[inline]
    fn zip(&self, other: &Self, join: impl Fn(u64, u64) -> u64) -> Self {
        let (mut joined, mut used) = (W::default(), 0);
        joined.set_len(self.0.as_ref().len().max(other.0.as_ref().len()));
        for (at, word) in joined.as_mut().iter_mut().enumerate() {
            *word = join(self.word(at), other.word(at));
            used = if *word == 0 { used } else { at + 1 };
        }
        joined.set_len(used);
        Self(joined)
    }

    /// The members, lowest first.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = usize> {
        let (mut bits, mut at) = (self.word(0), 0);
        std::iter::from_fn(move || {
            while bits == 0 {
                at += 1;
                bits = *self.0.as_ref().get(at)?;
            }
            let bit = bits.trailing_zeros() as usize;
            bits &= bits - 1;
            Some(at * 64 + bit)
        })
    }
}
