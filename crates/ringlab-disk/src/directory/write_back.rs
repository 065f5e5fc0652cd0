//! Gives an open file a name in a directory again, without destroying the data of a file that has
//! taken that name.

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use super::file_id::FileId;
use super::{Directory, OpenFile, open_existing, private_file, read_at, write_at};

const LOG_SUFFIXES: [&str; 3] = [".wal", ".log", ".journal"];
const TEMPORARY_FILE: &str = "restored.new";
const CHUNK_BYTES: u64 = 1 << 20;

pub(super) fn is_log(name: &str) -> bool {
    LOG_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
}

/// Returns whether the file has keys or hints in it.
pub(super) fn holds_records(name: &str) -> bool {
    is_log(name) || name.ends_with(".table")
}

impl Directory {
    /// Makes `name` a durable file with the contents of `open`, and returns it. Another file of that
    /// name is set aside if it may hold other records.
    pub(super) fn write_back(&self, name: &str, open: &OpenFile) -> io::Result<OpenFile> {
        let path = self.locate(name)?;
        let found = open_existing(&path).ok();
        let is_earlier = |found: &OpenFile| is_earlier_state(found, open).unwrap_or(false);
        let written = match found {
            // An exact copy of a large table need not be written again.
            Some(found) if name.ends_with(".table") && is_exact_copy(&found, open) => {
                found.file.sync_all()?;
                found
            }
            found => {
                let has_other_records = holds_records(name)
                    && path.exists()
                    && !found.is_some_and(|found| is_earlier(&found));
                self.write_copy(open, || {
                    if has_other_records {
                        fs::rename(&path, self.unused_aside_path(name))?;
                    }
                    Ok(path.clone())
                })?
            }
        };
        self.sync_directory()?;
        Ok(written)
    }

    /// Copies `open` to a temporary file, and moves that to the path that `target` then returns.
    pub(super) fn write_copy(
        &self,
        open: &OpenFile,
        target: impl FnOnce() -> io::Result<PathBuf>,
    ) -> io::Result<OpenFile> {
        let temporary = self.locate(TEMPORARY_FILE)?;
        let mut options = private_file();
        let file = options.create(true).truncate(true).read(true);
        let file = file.open(&temporary)?;
        let id = FileId::of(&file)?;
        copy(open, &file)
            .and_then(|()| fs::rename(&temporary, target()?))
            .inspect_err(|_| drop(fs::remove_file(&temporary)))?;
        Ok(OpenFile {
            file: Arc::new(file),
            id,
            preallocated: 0,
            ..open.clone()
        })
    }

    /// Returns a path of the form that the engine gives to the files that it sets aside.
    pub(super) fn unused_aside_path(&self, name: &str) -> PathBuf {
        let (mut path, mut number) = (self.path.join(format!("{name}.aside")), 1);
        while path.exists() {
            number += 1;
            path.set_file_name(format!("{name}.{number}.aside"));
        }
        path
    }

    pub(super) fn sync_directory(&self) -> io::Result<()> {
        self.handle.iter().try_for_each(File::sync_all)
    }
}

/// Returns whether `found` has exactly the bytes of `open`.
pub(super) fn is_exact_copy(found: &OpenFile, open: &OpenFile) -> bool {
    let is_equal = |(offset, length)| {
        let pair = read(found, offset, length)
            .ok()
            .zip(read(open, offset, length).ok());
        pair.is_some_and(|(found, own)| found == own)
    };
    found.length == open.length && chunks(open.length).all(is_equal)
}

/// Returns whether `found` has no byte that `open` lacks, apart from zeros such as preallocated ones.
fn is_earlier_state(found: &OpenFile, open: &OpenFile) -> io::Result<bool> {
    for (offset, length) in chunks(found.length) {
        let mut own = read(open, offset, length.min(open.length.saturating_sub(offset)))?;
        own.resize(length as usize, 0);
        let mut pairs = read(found, offset, length)?.into_iter().zip(own);
        if pairs.any(|(found, own)| found != own && found != 0) {
            return Ok(false);
        }
    }
    Ok(true)
}

fn copy(from: &OpenFile, to: &File) -> io::Result<()> {
    for (offset, length) in chunks(from.length) {
        write_at(to, offset, &read(from, offset, length)?)?;
    }
    to.sync_all()
}

/// Reads from memory if the whole file is there, because it may have been overwritten.
fn read(open: &OpenFile, offset: u64, length: u64) -> io::Result<Vec<u8>> {
    if offset == 0 && open.is_in_memory() {
        return Ok(open.tail[..length as usize].to_vec());
    }
    let mut bytes = vec![0; length as usize];
    read_at(&open.file, offset, &mut bytes)?;
    Ok(bytes)
}

fn chunks(length: u64) -> impl Iterator<Item = (u64, u64)> {
    let offsets = (0..length).step_by(CHUNK_BYTES as usize);
    offsets.map(move |offset| (offset, CHUNK_BYTES.min(length - offset)))
}

impl OpenFile {
    pub(super) fn is_in_memory(&self) -> bool {
        self.tail.len() as u64 == self.length
    }
}
