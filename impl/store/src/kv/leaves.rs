//! The keys of the map that finds a [leaf](super::leaf). They are compared some twenty times for each lookup, so most comparisons
//! are of two numbers.

use std::cell::Cell;
use std::cmp::Ordering;
use std::sync::Arc;

use equivalent::{Comparable, Equivalent};

/// How many bytes are compared as one number.
const HEAD_BYTES: usize = size_of::<u128>();

/// A lower bound of a leaf's keys that is above those of the leaf before.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Separator {
    head: u128,
    bytes: Arc<[u8]>,
}

impl Separator {
    pub(super) fn new(bytes: &[u8]) -> Self {
        Self { head: head(bytes), bytes: bytes.into() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }
}

/// A key that is looked for. It notes the last separator that a search has found not to be above it.
pub(super) struct Probe<'a> {
    head: u128,
    bytes: &'a [u8],
    passed: Cell<*const u8>,
}

impl<'a> Probe<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self { head: head(bytes), bytes, passed: Cell::new(std::ptr::null()) }
    }

    /// What finds that separator again, after a search.
    pub(super) fn passed(self) -> Passed<'a> {
        Passed(self)
    }

    fn order(&self, separator: &Separator) -> Ordering {
        self.head.cmp(&separator.head).then_with(|| self.bytes.cmp(&separator.bytes))
    }
}

impl Comparable<Separator> for Probe<'_> {
    fn compare(&self, separator: &Separator) -> Ordering {
        let order = self.order(separator);
        if order.is_ge() {
            self.passed.set(separator.bytes.as_ptr());
        }
        order
    }
}

impl Equivalent<Separator> for Probe<'_> {
    fn equivalent(&self, separator: &Separator) -> bool {
        *self.bytes == *separator.bytes
    }
}

/// Equals the separator that a probe has passed last, and the clones of that. It compares with any other as the probe does.
pub(super) struct Passed<'a>(Probe<'a>);

impl Comparable<Separator> for Passed<'_> {
    fn compare(&self, separator: &Separator) -> Ordering {
        if self.equivalent(separator) { Ordering::Equal } else { self.0.order(separator) }
    }
}

impl Equivalent<Separator> for Passed<'_> {
    fn equivalent(&self, separator: &Separator) -> bool {
        self.0.passed.get() == separator.bytes.as_ptr()
    }
}

/// The first bytes, padded with zeros. Where two heads differ, their keys are in the same order.
fn head(bytes: &[u8]) -> u128 {
    let (mut head, length) = ([0; HEAD_BYTES], bytes.len().min(HEAD_BYTES));
    head[..length].copy_from_slice(&bytes[..length]);
    u128::from_be_bytes(head)
}
