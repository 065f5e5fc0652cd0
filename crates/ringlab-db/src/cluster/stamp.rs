//! The files in a node's directory that show whether it is an older copy.
//!
//! `stamp` holds a counter that the manifest repeats. `restored` is an operator's word for it.

use std::cmp::Ordering;
use std::path::Path;
use std::{fs, io};

use super::checksum::{self, Stored};
use super::data_dir::{replace_file, sync_directory};
use crate::Error;

pub(super) const FILE: &str = "stamp";
const RESTORED_FILE: &str = "restored";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) count: u64,
    /// A random number for each start of the node. Releases up to 0.3.0 wrote none.
    pub(super) run: Option<u64>,
}

impl Stamp {
    pub(super) fn read(directory: &Path) -> io::Result<Stored<Self>> {
        checksum::read(&directory.join(FILE), Self::parse)
    }

    /// Returns the stamp if it can be read and is intact.
    pub(super) fn find(directory: &Path) -> Option<Self> {
        Self::read(directory).ok()?.intact()
    }

    pub(super) fn write(directory: &Path, count: u64, run: u64) -> Result<(), Error> {
        let line = checksum::seal(&format!("{count} run={run:016x}"));
        replace_file(directory, FILE, &line)
    }

    fn parse(text: &str) -> Option<Self> {
        let (count, run) = match text.split_once(" run=") {
            Some((count, run)) => (count, Some(u64::from_str_radix(run, 16).ok()?)),
            None => (text, None),
        };
        let count = count.parse().ok()?;
        Some(Self { count, run })
    }
}

/// Returns whether a directory was wiped or restored, given the count that was last written to it.
///
/// A store that has only lost its stamp is no copy, since a copy would have one.
pub(super) fn is_stale(directory: &Path, expected: u64) -> io::Result<bool> {
    let has = |name| directory.join(name).exists();
    let is_behind = match Stamp::read(directory)? {
        Stored::Intact(stamp) => stamp.count < expected,
        Stored::Absent | Stored::Damaged => expected > 0 && !(has("manifest") && has("watermarks")),
    };
    Ok(is_behind || is_marked_restored(directory))
}

/// Compares a directory's age with that of a manifest that expects this count. A stamp is written
/// before the manifest, so it can be one ahead at the same instant.
pub(super) fn compare(directory: &Path, expected: u64) -> Option<Ordering> {
    // A rebuilt manifest knows no counts.
    let count = Stamp::find(directory).filter(|_| expected > 0)?.count;
    Some(count.cmp(&count.clamp(expected, expected.saturating_add(1))))
}

/// Returns whether the directory has none of the files that mark an existing store.
pub(super) fn lacks_store(directory: &Path) -> bool {
    let is_missing = |name| matches!(directory.join(name).try_exists(), Ok(false));
    ["identity", "manifest"].into_iter().all(is_missing)
}

/// Returns whether a stale directory is a copy of a store, rather than what is left of one.
pub(super) fn is_whole_copy(directory: &Path) -> bool {
    !lacks_store(directory) && (Stamp::find(directory).is_some() || is_marked_restored(directory))
}

pub(super) fn is_marked_restored(directory: &Path) -> bool {
    directory.join(RESTORED_FILE).exists()
}

pub(crate) fn mark_restored(directory: &Path) -> Result<(), Error> {
    replace_file(directory, RESTORED_FILE, "")
}

/// Durably removes the mark, if there is one.
pub(super) fn unmark_restored(directory: &Path) -> Result<(), Error> {
    let path = directory.join(RESTORED_FILE);
    match fs::remove_file(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| sync_directory(directory)),
    }
    .map_err(|error| Error::data(&path, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_both_formats_and_notices_any_changed_byte() {
        let parse = |line: &[u8]| checksum::unseal(line).and_then(Stamp::parse);
        let (count, run) = (2, Some(0x6e1e_ea31_2933_baf2));
        assert_eq!(parse(b"2\n"), Some(Stamp { count, run: None }));
        let line = b"2 run=6e1eea312933baf2 checksum=dc093077aa967c22\n";
        assert_eq!(parse(line), Some(Stamp { count, run }));
        for index in 0..line.len() {
            for byte in (0..=255).filter(|&byte| byte != line[index]) {
                let mut changed = *line;
                changed[index] = byte;
                assert_eq!(parse(&changed), None, "{index} {byte}");
            }
        }
    }
}
