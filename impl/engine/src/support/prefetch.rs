//! Brings memory into the processor's cache before a run of updates needs it.
//!
//! Even a small state has left the nearest caches by the next run, because the log's values stream through them. An update then waits
//! for its misses one after another, since each count of references is an atomic instruction. In a loop that only reads, the misses
//! of a whole run overlap.

use std::hint::black_box;

const LINE_BYTES: usize = 64;
/// The processor fetches the rest of a longer string by itself, once that is read in order.
const TOUCHED_BYTES_MAX: usize = 512;

/// Reads from the first cache lines of each byte string.
pub fn touch_all<'a>(strings: impl Iterator<Item = &'a [u8]>) {
    let touch = |bytes: &[u8]| {
        let bytes = &bytes[..bytes.len().min(TOUCHED_BYTES_MAX)];
        bytes.iter().step_by(LINE_BYTES).chain(bytes.last()).fold(0, |sum, byte| sum ^ byte)
    };
    black_box(strings.fold(0, |sum, bytes| sum ^ touch(bytes)));
}
