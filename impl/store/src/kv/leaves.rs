//! Finds a key's [leaf](super::leaf), in two levels of sorted vectors. A clone shares them all. A change after that copies the root,
//! one branch and one leaf.

use std::sync::Arc;

use super::leaf::Leaf;

/// A branch of this length is split. The root then has an entry for some 25,000 keys. Tests use few, to have many branches.
const BRANCH_MAX: usize = if cfg!(test) { 6 } else { 256 };
/// How many bytes are compared as one number.
const HEAD_BYTES: usize = size_of::<u128>();

/// A lower bound of a child's keys that is above those of the child before.
#[derive(Clone)]
struct Separator {
    head: u128,
    bytes: Arc<[u8]>,
}

impl Separator {
    fn new(bytes: Arc<[u8]>) -> Self {
        Self { head: head(&bytes), bytes }
    }
}

/// Never empty.
type Children<T> = Vec<(Separator, Arc<T>)>;

/// A branch has the separator of its first leaf. That of the very first is empty.
#[derive(Clone)]
pub(super) struct Leaves(Arc<Children<Children<Leaf>>>);

impl Default for Leaves {
    fn default() -> Self {
        let first = Separator::new(Arc::default());
        Self(Arc::new(vec![(first.clone(), Arc::new(vec![(first, Arc::default())]))]))
    }
}

impl Leaves {
    /// The positions of the branch and the leaf where a key belongs.
    #[inline]
    fn place(&self, key: &[u8]) -> (usize, usize) {
        let head = head(key);
        let branch = floor(&self.0, head, key);
        (branch, floor(&self.0[branch].1, head, key))
    }

    /// The leaf where a key belongs.
    pub(super) fn of(&self, key: &[u8]) -> &Arc<Leaf> {
        let (branch, at) = self.place(key);
        &self.0[branch].1[at].1
    }

    /// The leaf where a key belongs, copied first if a clone shares it.
    pub(super) fn of_mut(&mut self, key: &[u8]) -> &mut Leaf {
        let (branch, at) = self.place(key);
        let leaves = Arc::make_mut(&mut Arc::make_mut(&mut self.0)[branch].1);
        Arc::make_mut(&mut leaves[at].1)
    }

    /// That leaf and all later ones.
    pub(super) fn from(&self, key: &[u8]) -> impl Iterator<Item = &Arc<Leaf>> + use<'_> {
        let (branch, at) = self.place(key);
        let later = self.0[branch + 1..].iter().flat_map(|(_, leaves)| leaves.iter());
        self.0[branch].1[at..].iter().chain(later).map(|(_, leaf)| leaf)
    }

    pub(super) fn insert(&mut self, separator: Arc<[u8]>, leaf: Leaf) {
        let (branch, before) = self.place(&separator);
        let root = Arc::make_mut(&mut self.0);
        let leaves = Arc::make_mut(&mut root[branch].1);
        leaves.insert(before + 1, (Separator::new(separator), Arc::new(leaf)));
        if leaves.len() == BRANCH_MAX {
            let upper = leaves.split_off(BRANCH_MAX / 2);
            root.insert(branch + 1, (upper[0].0.clone(), Arc::new(upper)));
        }
    }

    /// Takes out a key's leaf, unless it is the first. Its keys then belong in the leaf before.
    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Arc<Leaf>> {
        let (branch, at) = Some(self.place(key)).filter(|&place| place != (0, 0))?;
        let root = Arc::make_mut(&mut self.0);
        let (separator, leaves) = &mut root[branch];
        let (_, leaf) = Arc::make_mut(leaves).remove(at);
        match leaves.first() {
            Some((first, _)) => separator.clone_from(first),
            None => _ = root.remove(branch),
        }
        Some(leaf)
    }
}

/// The position of the last separator that is not above a key. Most searches compare only heads.
#[inline]
fn floor<T>(children: &Children<T>, head: u128, key: &[u8]) -> usize {
    let end = children.partition_point(|(it, _)| it.head <= head);
    if children[end - 1].0.head < head {
        return end - 1;
    }
    children[..end].partition_point(|(it, _)| it.head < head || *it.bytes <= *key) - 1
}

/// The first bytes, padded with zeros. Where two heads differ, their keys are in the same order.
#[inline]
fn head(bytes: &[u8]) -> u128 {
    let bytes = &bytes[..bytes.len().min(HEAD_BYTES)];
    let padding = 8 * (HEAD_BYTES - bytes.len());
    // Two loads that may overlap are faster than a copy.
    if let Some((&first, &last)) = bytes.first_chunk().zip(bytes.last_chunk()) {
        return u128::from(u64::from_be_bytes(first)) << 64 | u128::from(u64::from_be_bytes(last)) << padding;
    }
    if let Some((&first, &last)) = bytes.first_chunk().zip(bytes.last_chunk()) {
        return u128::from(u32::from_be_bytes(first)) << 96 | u128::from(u32::from_be_bytes(last)) << padding;
    }
    bytes.iter().rfold(0, |head, &byte| head >> 8 | u128::from(byte) << 120)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_head_of_a_key_of_any_length_is_its_first_bytes_padded_with_zeros() {
        for length in 0..20 {
            let key: Vec<u8> = (200..).take(length).collect();
            assert_eq!(head(&key).to_be_bytes(), std::array::from_fn(|at| key.get(at).copied().unwrap_or(0)));
        }
    }
}
