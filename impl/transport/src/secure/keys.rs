//! Keys and the cluster's secret: X25519 keys and a pre-shared secret, as text and in files.
//!
//! Each is one line: its kind, a colon, and 32 bytes in hexadecimal, as in `public:5f…`. A private key or secret file is rejected
//! if anyone but its owner has access, except that the group may read a file of root's.

use std::fmt;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::marker::PhantomData;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use serde::de::{self, DeserializeOwned, IntoDeserializer, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use thiserror::Error;

use super::entropy::Entropy;
use super::noise::{self, KEY_BYTES};

/// The group and other permission bits.
const OTHERS: u32 = 0o077;
const GROUP_READS: u32 = 0o040;
/// More than any key file holds. A path may name a device or a large file by mistake.
const FILE_BYTES_MAX: u64 = 4096;

/// Text that is not a valid key.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("a {} is `{wanted}:` and {} hexadecimal digits; this {found}{}", name_of(wanted), KEY_BYTES * 2, hint(wanted))]
pub struct NotAKey {
    wanted: &'static str,
    /// Never includes the digits, which may be secret.
    found: String,
}

fn name_of(kind: &str) -> &'static str {
    match kind {
        PUBLIC => "public key",
        PRIVATE => "private key",
        _ => "cluster's secret",
    }
}

/// A hint on how to get the right text.
fn hint(wanted: &str) -> &'static str {
    match wanted {
        PUBLIC => ". `leasehold keygen --public FILE` prints the public key of the private key in FILE",
        _ => "",
    }
}

/// Why a file with a key cannot be used or written.
#[derive(Debug, Error)]
pub enum KeyFileError {
    /// The file cannot be read.
    #[error("{what} {}: {source}. `leasehold keygen --help` tells how to make one", .path.display())]
    Read {
        /// The kind of key expected.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// Users other than the owner can read or change the file.
    #[error(
        "{what} {}: mode {mode:03o} gives other users access, and anyone who has it can impersonate its owner. Run: \
         chmod 600 {}. If a secret store mounts the file, ask it for mode 400, or for 440 with root as the owner", .path.display(), .path.display()
    )]
    Exposed {
        /// The kind of key.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// Its permissions.
        mode: u32,
    },
    /// The file holds something else.
    #[error("{}: {source}", .path.display())]
    Content {
        /// The file.
        path: PathBuf,
        /// The parse error.
        source: NotAKey,
    },
    /// The file cannot be written.
    #[error("cannot write {}: {source}. An existing file is never overwritten", .path.display())]
    Write {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

/// A public key, which identifies a peer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PublicKey(pub(super) [u8; KEY_BYTES]);

/// A private key. Anyone who has it can impersonate its owner.
#[derive(Clone, PartialEq, Eq)]
pub struct PrivateKey(pub(super) [u8; KEY_BYTES]);

/// The cluster-wide pre-shared key, used in every handshake.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub(super) [u8; KEY_BYTES]);

const PUBLIC: &str = "public";
const PRIVATE: &str = "private";
const SECRET: &str = "secret";

impl PublicKey {
    /// The key's first bytes, which identify it in a handshake.
    #[must_use]
    pub fn id(&self) -> u64 {
        u64::from_le_bytes(std::array::from_fn(|index| self.0[index]))
    }
}

impl PrivateKey {
    /// Generates a new key.
    ///
    /// # Panics
    /// If the operating system has no random bytes.
    #[must_use]
    pub fn generate(entropy: &mut Entropy) -> Self {
        Self(entropy.bytes())
    }

    /// The matching public key.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        PublicKey(noise::public_of(&self.0))
    }

    /// Reads it from a file.
    ///
    /// # Errors
    /// Names the file and what is wrong with it.
    pub fn load(path: &Path) -> Result<Self, KeyFileError> {
        load("private key", path)
    }

    /// Writes it to a new file that only its owner can read.
    ///
    /// # Errors
    /// If the file is there already, or cannot be written.
    pub fn save(&self, path: &Path) -> Result<(), KeyFileError> {
        save(path, PRIVATE, &self.0)
    }
}

impl Secret {
    /// Generates a new secret.
    ///
    /// # Panics
    /// If the operating system has no random bytes.
    #[must_use]
    pub fn generate(entropy: &mut Entropy) -> Self {
        Self(entropy.bytes())
    }

    /// Reads it from a file.
    ///
    /// # Errors
    /// Names the file and what is wrong with it.
    pub fn load(path: &Path) -> Result<Self, KeyFileError> {
        load("cluster secret", path)
    }

    /// Writes it to a new file that only its owner can read.
    ///
    /// # Errors
    /// If the file is there already, or cannot be written.
    pub fn save(&self, path: &Path) -> Result<(), KeyFileError> {
        save(path, SECRET, &self.0)
    }
}

fn load<T: FromStr<Err = NotAKey>>(what: &'static str, path: &Path) -> Result<T, KeyFileError> {
    let unread = |source| KeyFileError::Read { what, path: path.to_owned(), source };
    let metadata = fs::metadata(path).map_err(unread)?;
    if metadata.is_dir() {
        return Err(unread(io::ErrorKind::IsADirectory.into()));
    }
    let mode = metadata.mode() & 0o777;
    if is_exposed(mode, metadata.uid()) {
        return Err(KeyFileError::Exposed { what, path: path.to_owned(), mode });
    }
    let mut bytes = Vec::new();
    File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes)).map_err(unread)?;
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes); // The parser refuses what stands for damaged bytes.
    text.trim().parse().map_err(|source| KeyFileError::Content { path: path.to_owned(), source })
}

/// Kubernetes and systemd hand a secret to a service as a read-only file of root's that the service's group may read.
fn is_exposed(mode: u32, owner: u32) -> bool {
    mode & if owner == 0 { OTHERS & !GROUP_READS } else { OTHERS } != 0
}

fn save(path: &Path, kind: &str, bytes: &[u8; KEY_BYTES]) -> Result<(), KeyFileError> {
    let written =
        OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).and_then(|mut file| {
            writeln!(file, "{kind}:{}", const_hex::encode(bytes))?;
            file.sync_all()
        });
    written.map_err(|source| KeyFileError::Write { path: path.to_owned(), source })
}

fn parse(kind: &'static str, text: &str) -> Result<[u8; KEY_BYTES], NotAKey> {
    let refuse = |found: String| NotAKey { wanted: kind, found };
    if let Some(odd) = text.chars().find(|letter| !letter.is_ascii_graphic()) {
        return Err(refuse(match odd {
            '\n' | '\r' => "has more than one line".into(),
            '\0' | char::REPLACEMENT_CHARACTER => "is not text in UTF-8".into(),
            _ => format!("has the character U+{:04X} in it", u32::from(odd)),
        }));
    }
    if text.is_empty() {
        return Err(refuse("is empty".into()));
    }
    let (found, digits) = text.split_once(':').ok_or_else(|| refuse("has no colon".into()))?;
    match found {
        _ if found == kind => {}
        PUBLIC | PRIVATE | SECRET => return Err(refuse(format!("is a {}", name_of(found)))),
        _ => return Err(refuse("has another prefix".into())),
    }
    if let Some(at) = digits.chars().position(|digit| !digit.is_ascii_hexdigit()) {
        return Err(refuse(format!("has a non-hex character at position {} after the colon", at + 1)));
    }
    const_hex::decode_to_array(digits).map_err(|_| refuse(format!("has {} digits", digits.len())))
}

impl FromStr for PublicKey {
    type Err = NotAKey;
    fn from_str(text: &str) -> Result<Self, NotAKey> {
        parse(PUBLIC, text).map(Self)
    }
}

impl FromStr for PrivateKey {
    type Err = NotAKey;
    fn from_str(text: &str) -> Result<Self, NotAKey> {
        parse(PRIVATE, text).map(Self)
    }
}

impl FromStr for Secret {
    type Err = NotAKey;
    fn from_str(text: &str) -> Result<Self, NotAKey> {
        parse(SECRET, text).map(Self)
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PUBLIC}:{}", const_hex::encode(self.0))
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

// Secrets must not leak into logs through `{:?}`.
impl fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PrivateKey(…)")
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

impl Serialize for PublicKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for PublicKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// Deserialises a setting that is a string or a list of strings, such as a peer's keys during rotation.
///
/// # Errors
/// If it is neither, or a value is invalid.
pub fn one_or_more<'de, D, T>(deserializer: D) -> Result<Vec<T>, D::Error>
where
    D: Deserializer<'de>,
    T: DeserializeOwned,
{
    deserializer.deserialize_any(OneOrMore(PhantomData))
}

struct OneOrMore<T>(PhantomData<T>);

impl<'de, T: DeserializeOwned> Visitor<'de> for OneOrMore<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string or list of strings")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Self::Value, E> {
        T::deserialize(text.into_deserializer()).map(|one| vec![one])
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut values = Vec::new();
        while let Some(value) = list.next_element()? {
            values.push(value);
        }
        Ok(values)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_key_file_is_for_its_owner_only_and_never_overwritten() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("key");
        let key = PrivateKey::generate(&mut Entropy::seeded(1));
        key.save(&path).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        assert_eq!(PrivateKey::load(&path).unwrap(), key);
        assert!(key.save(&path).unwrap_err().to_string().contains("never overwritten"));

        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        let said = PrivateKey::load(&path).unwrap_err().to_string();
        assert!(said.contains("mode 644") && said.contains("chmod 600"), "{said}");
    }

    #[test]
    fn the_group_may_read_only_a_file_of_roots() {
        for (mode, of_root, of_user) in [
            (0o400, false, false),
            (0o440, false, true),
            (0o640, false, true),
            (0o660, true, true),
            (0o450, true, true),
            (0o444, true, true),
        ] {
            assert_eq!((is_exposed(mode, 0), is_exposed(mode, 1000)), (of_root, of_user), "{mode:o}");
        }
    }

    #[test]
    fn a_key_file_is_read_as_editors_save_it_or_refused_with_the_cause() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let read = |bytes: &[u8]| {
            fs::write(&file, bytes).unwrap();
            Secret::load(file.path()).map_err(|error| error.to_string())
        };
        let line = format!("secret:{}", "aB".repeat(KEY_BYTES));
        let marked = format!("\u{feff}{line}\r\n");
        let utf16 =
            |text: &str, bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
        let padded = format!("\n\u{a0}{line}\u{a0}\n\n");
        for bytes in [
            &utf16(&marked, u16::to_le_bytes),
            &utf16(&marked, u16::to_be_bytes),
            marked.as_bytes(),
            padded.as_bytes(),
        ] {
            assert_eq!(read(bytes), Ok(Secret([0xAB; KEY_BYTES])), "{bytes:?}");
        }
        for (bytes, cause) in [
            (utf16(&line, u16::to_le_bytes), "is not text in UTF-8"),
            (format!("{line}\n{line}\n").into(), "more than one line"),
            (line.replace(':', ":\u{200b}").into(), "U+200B"),
            (b"\n".to_vec(), "is empty"),
        ] {
            let said = read(&bytes).unwrap_err();
            assert!(said.contains(cause), "{said}");
        }
    }

    #[test]
    fn one_kind_of_key_is_not_taken_for_another_and_no_text_panics() {
        let public = PrivateKey([7; KEY_BYTES]).public();
        assert_eq!(public.to_string().parse(), Ok(public));
        let said = public.to_string().parse::<PrivateKey>().unwrap_err().to_string();
        assert!(said.contains("this is a public key"), "{said}");
        for text in ["", ":", "public:", "public:zz", "public:é", &format!("public:{}", "é".repeat(32))] {
            assert!(text.parse::<PublicKey>().is_err(), "{text}");
        }
    }

    #[test]
    fn what_is_secret_is_not_shown() {
        let shown = format!("{:?} {:?}", PrivateKey([0xAB; KEY_BYTES]), Secret([0xAB; KEY_BYTES]));
        assert!(!shown.contains("ab") && !shown.contains("171"), "{shown}");
    }
}
