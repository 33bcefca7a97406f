//! The bundle of a server's own callers: their updates as one value, in one session, with one result.
//!
//! The value is `HEAD`, the updates, the offset at which each ends, `TAIL`, and the number of updates. The handlers read that number,
//! and a trace keeps only eight bytes from each end of a value. The result has the result of each update, unless a database has lost that one.

const HEAD: [u8; 8] = *b"\xffbundle\x8d";
const TAIL: [u8; 6] = *b"\x3e\xa7\x59\xc2\x1b\xe6";
/// The limits of a bundle of either kind. With more, a slot would get no cheaper, and followers would wait longer for the first.
pub(crate) const UPDATES_MAX: usize = 256;
pub(crate) const BYTES_MAX: usize = 32 << 10;

type End = [u8; 2];

/// A value that holds several updates.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bundle<'a> {
    updates: &'a [u8],
    ends: &'a [End],
}

impl<'a> Bundle<'a> {
    /// None if the value is one update.
    #[inline]
    pub(crate) fn of(value: &'a [u8]) -> Option<Self> {
        let (rest, &count) = value.strip_prefix(&HEAD)?.split_last_chunk()?;
        let rest = rest.strip_suffix(&TAIL)?;
        let ends_bytes = size_of::<End>() * usize::from(u16::from_le_bytes(count));
        let (updates, ends) = rest.split_at(rest.len().checked_sub(ends_bytes)?);
        Some(Self { updates, ends: ends.as_chunks().0 }).filter(|bundle| bundle.count() > 1)
    }

    pub(crate) fn count(self) -> usize {
        self.ends.len()
    }

    #[inline]
    pub(crate) fn get(self, place: usize) -> Option<&'a [u8]> {
        let end = |place: usize| Some(usize::from(u16::from_le_bytes(*self.ends.get(place)?)));
        self.updates.get(place.checked_sub(1).map_or(Some(0), end)?..end(place)?)
    }
}

/// The value for two or more updates within the limits.
pub(crate) fn encode<'a>(updates: impl ExactSizeIterator<Item = &'a [u8]> + Clone) -> Vec<u8> {
    let short = |number: usize| u16::try_from(number).expect("a bundle is within its limits").to_le_bytes();
    let (count, bytes) = (updates.len(), updates.clone().map(<[u8]>::len).sum::<usize>());
    let mut value = Vec::with_capacity(HEAD.len() + bytes + size_of::<End>() * (count + 1) + TAIL.len());
    value.extend(HEAD);
    updates.clone().for_each(|update| value.extend_from_slice(update));
    let mut end = 0;
    for update in updates {
        end += update.len();
        value.extend(short(end));
    }
    value.extend(TAIL.into_iter().chain(short(count)));
    value
}

/// The updates in a value: itself, unless it is a bundle.
pub fn updates(value: &[u8]) -> impl Iterator<Item = &[u8]> {
    (0..).map_while(|place| update_at(value, place))
}

pub(crate) fn update_at(value: &[u8], place: usize) -> Option<&[u8]> {
    Bundle::of(value).map_or((place == 0).then_some(value), |bundle| bundle.get(place))
}

/// Adds the next update's result to that of its bundle.
#[inline]
pub(crate) fn push_result(results: &mut Vec<u8>, result: Option<&[u8]>) {
    leasehold_transport::append(results, &result.map(<[u8]>::len));
    results.extend_from_slice(result.unwrap_or_default());
}

/// The single results in that of a bundle.
pub(crate) fn results(mut rest: &[u8]) -> impl Iterator<Item = Option<&[u8]>> {
    std::iter::from_fn(move || {
        let result;
        (result, rest) = postcard::take_from_bytes(rest).ok()?;
        Some(result)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bundle_and_its_result_keep_their_format() {
        let all: [&[u8]; 3] = [b"ab", b"", b"c"];
        let value = encode(all.into_iter());
        assert_eq!(value, b"\xffbundle\x8dabc\x02\0\x02\0\x03\0\x3e\xa7\x59\xc2\x1b\xe6\x03\0");
        assert_eq!(updates(&value).collect::<Vec<_>>(), all);

        let (each, mut result) = ([Some(&b"ok"[..]), None, Some(&[][..])], Vec::new());
        each.into_iter().for_each(|one| push_result(&mut result, one));
        assert_eq!(
            (&result[..], results(&result).collect::<Vec<_>>()),
            (&b"\x01\x02ok\0\x01\0"[..], each.into())
        );
    }

    #[test]
    fn any_other_value_is_one_update() {
        let whole = encode([&b"a"[..], b"b"].into_iter());
        let too_many = [&HEAD[..], &TAIL, &[9, 0]].concat();
        for value in [&[][..], &HEAD, &whole[1..], &whole[..whole.len() - 1], &too_many] {
            assert_eq!(updates(value).collect::<Vec<_>>(), [value]);
        }
    }
}
