//! A snapshot's body as a stream, so that a state of any size is written, checked and read without a second copy in memory.
//!
//! The body is a [`Content`] in `postcard`: its *head*, which is everything but the state; the state's length; the state. A head is
//! held as a `Content` whose state is empty.

use std::any::Any;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};

use super::{Content, Unusable};
use crate::state_machine::{Frozen, Loader, NotASnapshot, StateMachine};
use crate::storage::blob::Blob;
use crate::wire::client_message::SnapshotId;

/// The size of a read or write.
const BUFFER_BYTES: usize = 256 << 10;
/// The state's length is known only once it is written, so it gets the room of the longest number. `postcard` reads such padding,
/// in every release.
const LENGTH_BYTES: usize = usize::BITS.div_ceil(7) as usize;

/// Writes a body through `write_at`, which takes bytes and their offset. Returns its length and checksum.
pub(crate) fn write(
    head: &Content,
    state: Frozen,
    mut write_at: impl FnMut(&[u8], u64) -> io::Result<()>,
) -> io::Result<SnapshotId> {
    let mut start =
        postcard::to_vec(&(&head.protocol, &head.results, head.chain)).map_err(io::Error::other)?;
    let offset = (start.len() + LENGTH_BYTES) as u64;
    let mut out =
        BufWriter::with_capacity(BUFFER_BYTES, Summed { write_at: &mut write_at, offset, checksum: 0 });
    state(&mut out)?;
    let Summed { offset: bytes, checksum, .. } = out.into_inner().map_err(io::IntoInnerError::into_error)?;
    let length = usize::try_from(bytes - offset).map_err(io::Error::other)?;
    start.extend((0..LENGTH_BYTES).map(|digit| {
        let more = if digit + 1 < LENGTH_BYTES { 0x80 } else { 0 };
        (length >> (7 * digit)).to_le_bytes()[0] & 0x7f | more
    }));
    write_at(&start, 0)?;
    let checksum = crc32c::crc32c_combine(crc32c::crc32c(&start), checksum, length);
    Ok(SnapshotId { slot: head.slot(), bytes, checksum })
}

/// Writes at consecutive offsets, and sums what it writes.
struct Summed<F> {
    write_at: F,
    offset: u64,
    checksum: u32,
}

impl<F: FnMut(&[u8], u64) -> io::Result<()>> Write for Summed<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let bytes = &bytes[..bytes.len().min(BUFFER_BYTES)];
        (self.write_at)(bytes, self.offset)?;
        self.offset += bytes.len() as u64;
        self.checksum = crc32c::crc32c_append(self.checksum, bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A snapshot's body that has not been checked yet. Clones read the same bytes, on any thread.
#[derive(Clone, Debug)]
pub struct Body {
    bytes: Blob,
    snapshot_id: SnapshotId,
    /// What to call it in messages.
    name: String,
}

impl Body {
    /// A body that should have the slot, length and checksum of `snapshot_id`. `name` says where it is, such as its path.
    #[must_use]
    pub fn new(bytes: Blob, snapshot_id: SnapshotId, name: String) -> Self {
        Self { bytes, snapshot_id, name }
    }

    /// The body with these bytes, of the snapshot up to `slot`.
    #[must_use]
    pub fn in_memory(bytes: Vec<u8>, slot: spec::Slot, name: String) -> Self {
        let snapshot_id = SnapshotId { slot, bytes: bytes.len() as u64, checksum: crc32c::crc32c(&bytes) };
        Self::new(Blob::in_memory(bytes), snapshot_id, name)
    }

    pub(crate) fn snapshot_id(&self) -> SnapshotId {
        self.snapshot_id
    }

    /// Up to `length` bytes from `offset` on.
    pub(crate) fn read(&self, offset: u64, length: u64) -> io::Result<Vec<u8>> {
        let length = length.min(self.snapshot_id.bytes.saturating_sub(offset));
        let mut bytes = vec![0; usize::try_from(length).map_err(io::Error::other)?];
        self.bytes.read_exact_at(&mut bytes, offset)?;
        Ok(bytes)
    }

    fn reader(&self, from: Prefix) -> BufReader<Reader> {
        BufReader::with_capacity(
            BUFFER_BYTES,
            Reader { bytes: self.bytes.clone(), read: from, snapshot_id: self.snapshot_id },
        )
    }

    /// Reads all of it, to check it.
    ///
    /// # Errors
    /// Its name, and why it cannot be used.
    pub(crate) fn verify(self) -> Result<Verified, String> {
        match io::copy(&mut self.reader(Prefix::default()), &mut io::sink()).and_then(|_| self.head()) {
            Ok((head, state_at)) => Ok(Verified { head, state_at, body: self }),
            Err(reason) => Err(format!("snapshot {}: {reason}", self.name)),
        }
    }

    /// The head, and what precedes the state.
    fn head(&self) -> io::Result<(Content, Prefix)> {
        // Nothing says how long the head is, so ever longer beginnings are tried.
        let mut tried = BUFFER_BYTES as u64;
        loop {
            let start = self.read(0, tried)?;
            match postcard::take_from_bytes::<(_, _, _, u64)>(&start) {
                Ok(((protocol, results, chain, length), rest)) => {
                    let head = Content { protocol, results, chain, ..Content::default() };
                    let state_at = Prefix::default().and(&start[..start.len() - rest.len()]);
                    if head.slot() == self.snapshot_id.slot
                        && length == self.snapshot_id.bytes - state_at.bytes
                    {
                        return Ok((head, state_at));
                    }
                }
                Err(postcard::DeserializerError::Decode(postcard::DecodeError::Pop(_)))
                    if tried < self.snapshot_id.bytes =>
                {
                    tried *= 4;
                    continue;
                }
                Err(_) => {}
            }
            return Err(io::Error::other(Unusable::Undecodable));
        }
    }
}

/// The length and checksum of a body's beginning.
#[derive(Clone, Copy, Default, Debug)]
struct Prefix {
    bytes: u64,
    checksum: u32,
}

impl Prefix {
    fn and(self, more: &[u8]) -> Self {
        Self { bytes: self.bytes + more.len() as u64, checksum: crc32c::crc32c_append(self.checksum, more) }
    }
}

/// Fails at the end of a body unless it has read the right bytes. One check is not enough: a page that has left the cache since may
/// come back wrong, and a copy would give it a valid checksum.
struct Reader {
    bytes: Blob,
    read: Prefix,
    snapshot_id: SnapshotId,
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = self.snapshot_id.bytes - self.read.bytes;
        if left == 0 && self.read.checksum != self.snapshot_id.checksum {
            return Err(io::Error::other(Unusable::Body));
        }
        let length = buffer.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        self.bytes.read_exact_at(&mut buffer[..length], self.read.bytes)?;
        self.read = self.read.and(&buffer[..length]);
        Ok(length)
    }
}

/// A body that has passed its checksum.
#[derive(Debug)]
pub(crate) struct Verified {
    pub(crate) head: Content,
    pub(crate) body: Body,
    state_at: Prefix,
}

impl Verified {
    /// The snapshot of a group's initial epoch, which has no file.
    pub(crate) fn of(content: &Content) -> Self {
        let body = Body::in_memory(content.encode(), content.slot(), "of the group's initial epoch".into());
        body.verify().expect("it was encoded just now")
    }

    /// Reads the state: with the machine's loader if it has one, else into memory.
    pub(crate) fn load(&self, loader: Option<Loader>) -> Result<State, NotASnapshot> {
        let reader: &mut dyn BufRead = &mut self.body.reader(self.state_at);
        let unreadable = |error| NotASnapshot(format!("{} cannot be read again: {error}", self.body.name));
        let Some(loader) = loader else {
            let length = self.body.snapshot_id.bytes - self.state_at.bytes;
            let mut bytes = Vec::with_capacity(usize::try_from(length).unwrap_or(0));
            reader.read_to_end(&mut bytes).map_err(unreadable)?;
            return Ok(State::Bytes(bytes));
        };
        let loaded = loader(reader);
        // A loader need not read to the end, where the checksum is compared.
        io::copy(reader, &mut io::sink()).map_err(unreadable)?;
        loaded.map(State::Loaded)
    }

    /// Up to `length` bytes of the state.
    pub(crate) fn first_state_bytes(&self, length: u64) -> io::Result<Vec<u8>> {
        self.body.read(self.state_at.bytes, length)
    }

    /// Writes the state once more.
    pub(crate) fn state(&self) -> Frozen {
        let mut reader = self.body.reader(self.state_at);
        Box::new(move |out| io::copy(&mut reader, out).map(drop))
    }
}

/// A snapshot's state, ready to replace a state machine's.
#[derive(Debug)]
pub(crate) enum State {
    Bytes(Vec<u8>),
    Loaded(Box<dyn Any + Send>),
}

impl State {
    /// Afterwards this holds whatever is to be freed.
    pub(crate) fn move_into(&mut self, machine: &mut impl StateMachine) -> Result<(), NotASnapshot> {
        match self {
            Self::Bytes(bytes) => machine.restore(bytes),
            Self::Loaded(loaded) => machine.install(&mut **loaded),
        }
    }
}

#[cfg(test)]
mod tests {
    use spec::{SessionId, Slot, Snapshot};

    use super::*;

    /// Content whose head has a result of `result` bytes.
    fn content(result: usize, state: usize) -> Content {
        let state: Vec<u8> = (0..state).map(|at| (at % 251).to_le_bytes()[0]).collect();
        Content {
            protocol: Snapshot { slot: Slot(9), ..Snapshot::default() },
            results: [(SessionId(Slot(1)), (Slot(8), vec![7; result].into()))].into(),
            chain: 300,
            state: state.into(),
        }
    }

    fn written(content: &Content) -> Body {
        let (blob, state) = (Blob::in_memory(Vec::new()), content.state.clone());
        let state = Box::new(move |out: &mut dyn Write| out.write_all(&state.0));
        let snapshot_id = write(content, state, |bytes, at| blob.write_all_at(bytes, at)).unwrap();
        Body::new(blob, snapshot_id, "written".into())
    }

    #[test]
    fn streams_and_whole_contents_read_each_other() {
        for (result, state) in [(0, 0), (2, 127), (2, 128), (5 * BUFFER_BYTES, 1), (2, 3 * BUFFER_BYTES + 1)]
        {
            let content = content(result, state);
            let streamed = written(&content);
            let bytes = streamed.read(0, u64::MAX).unwrap();
            assert_eq!(streamed.snapshot_id.checksum, crc32c::crc32c(&bytes));
            assert_eq!(Content::decode(&bytes).unwrap(), content, "as the releases read it");
            for verified in [streamed.verify().unwrap(), Verified::of(&content)] {
                let State::Bytes(state) = verified.load(None).unwrap() else { panic!("there is no loader") };
                assert_eq!(Content { state: state.into(), ..verified.head }, content);
            }
        }
    }

    #[test]
    fn a_body_that_is_cut_or_bent_anywhere_or_of_another_slot_is_refused() {
        let body = written(&content(2, 20));
        let (bytes, snapshot_id) = (body.read(0, u64::MAX).unwrap(), body.snapshot_id);
        let refusal = |bytes, snapshot_id| {
            Body::new(Blob::in_memory(bytes), snapshot_id, "x".into()).verify().unwrap_err()
        };
        for at in 0..bytes.len() {
            refusal(bytes[..at].to_vec(), snapshot_id);
            Body::in_memory(bytes[..at].to_vec(), Slot(9), "x".into()).verify().unwrap_err();
            let mut bent = bytes.clone();
            bent[at] ^= 1;
            assert_eq!(refusal(bent, snapshot_id), "snapshot x: its content fails its checksum");
        }
        assert!(refusal(bytes, SnapshotId { slot: Slot(8), ..snapshot_id }).contains("not a snapshot"));
    }

    #[test]
    fn a_body_that_changes_after_its_check_is_neither_copied_nor_loaded() {
        let verified = written(&content(2, 20)).verify().unwrap();
        verified.state()(&mut io::sink()).unwrap();
        verified.body.bytes.write_all_at(&[0xff], verified.state_at.bytes + 5).unwrap();
        assert!(verified.state()(&mut io::sink()).is_err(), "wrong bytes get a new checksum");
        let reads_nothing: Loader = Box::new(|_| Ok(Box::new(())));
        for loader in [None, Some(reads_nothing)] {
            assert!(verified.load(loader).unwrap_err().0.contains("fails its checksum"));
        }
    }
}
