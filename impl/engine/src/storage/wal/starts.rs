//! The file that says [which start wrote which records](spec::internal::fencing::Starts). Earlier releases ignore it.
//!
//! Each line has the number of records that a start found, and the start's id. The last line is the CRC-32C of all before it.

use std::path::Path;

use super::directory::read_note;
use super::error::LogError;
use super::settings;

const FILE: &str = "starts";

fn text(starts: &[(u64, u64)]) -> String {
    let lines = starts.iter().map(|(found, id)| format!("{found} {id:016x}\n")).collect::<Vec<_>>().concat();
    format!("{lines}{:08x}\n", crc32c::crc32c(lines.as_bytes()))
}

/// None if the file is missing or damaged. The records so far are then compared only by their number.
pub(super) fn read(dir: &Path) -> Option<Vec<(u64, u64)>> {
    let stored = read_note(&dir.join(FILE)).ok()?;
    let parse = |(found, id): (&str, &str)| found.parse().ok().zip(u64::from_str_radix(id, 16).ok());
    let starts: Vec<_> = stored.lines().map_while(|line| parse(line.split_once(' ')?)).collect();
    (text(&starts) == stored).then_some(starts)
}

pub(super) fn note(dir: &Path, starts: &[(u64, u64)]) -> Result<(), LogError> {
    settings::write(dir, FILE, &text(starts))
}

#[cfg(test)]
mod tests {
    use spec::internal::fencing::STARTS_MAX;

    use super::*;

    #[test]
    fn the_file_of_starts_is_read_whole_or_not_at_all() {
        let dir = tempfile::tempdir().unwrap();
        for starts in [vec![(u64::MAX, u64::MAX); STARTS_MAX], vec![(0, 7), (12, 255)]] {
            note(dir.path(), &starts).unwrap();
            assert_eq!(read(dir.path()), Some(starts));
        }
        let whole = read_note(&dir.path().join(FILE)).unwrap();
        assert!(whole.starts_with("0 0000000000000007\n12 00000000000000ff\n"), "{whole}");
        for damaged in
            (0..whole.len()).map(|end| whole[..end].to_owned()).chain([whole.replacen("12", "13", 1)])
        {
            std::fs::write(dir.path().join(FILE), &damaged).unwrap();
            assert_eq!(read(dir.path()), None, "{damaged}");
        }
    }
}
