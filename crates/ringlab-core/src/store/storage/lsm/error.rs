//! Errors and corruption reports of the LSM engine.

use std::fmt;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::storage::disk::DiskError;

use super::manifest::MANIFEST;
use super::settings::OutOfBounds;

/// The location and extent of corrupt data on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Corruption {
    /// The name of the corrupt file.
    pub file: String,
    /// The byte offset of the corrupt structure.
    pub offset: u64,
    /// The kind of structure that is corrupt.
    pub part: Part,
    /// The tokens that may be affected and must be resynced from other replicas.
    pub range: TokenRange,
}

/// A kind of on-disk structure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// A synced record in the write-ahead log.
    Record,
    /// The manifest, which lists the live tables. With the name of another file, it means that this
    /// file is not the one that the manifest lists.
    Manifest,
    /// A table's footer, which locates its index and filter.
    Footer,
    /// A table's block index.
    Index,
    /// A table's Bloom filter.
    Filter,
    /// A table's data block.
    Block,
}

impl Corruption {
    /// Reports that `file` has the name of a live table or log segment, but is another one.
    pub(super) const fn foreign_file(file: String) -> Self {
        Self {
            file,
            offset: 0,
            part: Part::Manifest,
            range: TokenRange::whole(Token(0)),
        }
    }

    pub(crate) fn is_foreign_file(&self) -> bool {
        self.part == Part::Manifest && self.file != MANIFEST
    }
}

impl fmt::Display for Corruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_foreign_file() {
            return write!(
                f,
                "{} is not the file that the manifest lists, but comes from another copy of the \
                 directory (restore all files from one backup)",
                self.file
            );
        }
        let part = match self.part {
            Part::Record => "record",
            Part::Manifest => "manifest",
            Part::Footer => "footer",
            Part::Index => "index",
            Part::Filter => "Bloom filter",
            Part::Block => "block",
        };
        write!(
            f,
            "{part} at byte {} of {} is corrupt",
            self.offset, self.file
        )
    }
}

/// An error from the LSM engine.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LsmError {
    /// A disk operation failed.
    #[error("{0}")]
    Disk(#[from] DiskError),
    /// Stored data is corrupt.
    #[error("{0}")]
    Damaged(Corruption),
    /// A record at this token has a valid checksum but cannot be decoded. It was not written by
    /// this version of Ringlab.
    #[error("cannot decode the record at token {}", .0.0)]
    Malformed(Token),
    /// An earlier error left the disk in an unknown state. The engine must be reopened.
    #[error("the store stopped after a disk failure; reopen it")]
    Stopped,
    /// A setting is out of range.
    #[error("{0}")]
    Settings(#[from] OutOfBounds),
}

impl From<Corruption> for LsmError {
    fn from(corruption: Corruption) -> Self {
        Self::Damaged(corruption)
    }
}
