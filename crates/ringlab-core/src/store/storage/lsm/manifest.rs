//! The manifest, which lists the live tables and log segments. It is replaced atomically by writing
//! a temporary file and renaming it.
//!
//! A restored directory uses file numbers again. So from format 3 on, the manifest also has each
//! table's [`TableId`], and the random ID that the log's segments begin with.

use std::sync::Arc;

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::log::{LogFormat, LogPosition};
use crate::store::storage::disk::{Disk, replace_file};

use super::checksum::{Address, seal, unseal};
use super::error::{Corruption, LsmError, Part};
use super::sstable::{self, Table, TableId};
use super::{WAL, WAL_V1};

/// Name of the manifest file.
pub(super) const MANIFEST: &str = "manifest";
/// The checksum address, with a file number that no segment or table uses.
const ADDRESS: Address = Address {
    file: u64::MAX,
    offset: 0,
};

/// The set of live files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Manifest {
    pub(super) log_format: LogFormat,
    /// The oldest live log segment. All later segments are live too.
    pub(super) first_log: u64,
    /// A number higher than that of any table ever committed.
    pub(super) next_table: u64,
    /// The live tables, oldest first.
    pub(super) tables: Vec<Listed>,
}

/// The manifest's entry for a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Listed {
    pub(super) number: u64,
    /// `None` if it was read from a manifest before format 3.
    pub(super) id: Option<TableId>,
}

impl Listed {
    pub(super) fn all(tables: &[Arc<Table>]) -> Vec<Self> {
        let listed = |table: &Arc<Table>| Self {
            number: table.number(),
            id: Some(table.id()),
        };
        tables.iter().map(listed).collect()
    }
}

impl Manifest {
    pub(super) fn has_table(&self, number: u64) -> bool {
        self.tables.iter().any(|table| table.number == number)
    }

    /// Reads the manifest. Fails if it is missing or corrupt.
    pub(super) fn read(disk: &impl Disk) -> Result<Self, LsmError> {
        let bytes = disk.read_all(MANIFEST)?;
        let manifest = unseal(ADDRESS, &bytes).and_then(|bytes| Self::decode(bytes).ok());
        manifest.ok_or_else(|| corruption().into())
    }

    /// Atomically and durably replaces the manifest on `disk`.
    pub(super) fn write(&self, disk: &mut impl Disk) -> Result<(), LsmError> {
        let mut bytes = Vec::new();
        self.encode(&mut bytes);
        seal(ADDRESS, &mut bytes, 0);
        Ok(replace_file(disk, MANIFEST, &bytes)?)
    }

    fn encode(&self, out: &mut Vec<u8>) {
        // The version also names the log's format. A start on a full disk continues the log of an
        // earlier release, and the manifest must then go on describing that log.
        let version = match self.log_format {
            WAL_V1 => 1,
            WAL => 2,
            _ => 3,
        };
        write_varint(out, version);
        let log_id = self.log_format.id;
        out.extend(log_id.into_iter().flat_map(u64::to_le_bytes));
        for number in [self.first_log, self.next_table, self.tables.len() as u64] {
            write_varint(out, number);
        }
        for table in &self.tables {
            write_varint(out, table.number);
            if log_id.is_some()
                && let Some(id) = table.id
            {
                id.encode(out);
            }
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let log_format = match reader.varint()? {
            1 => WAL_V1,
            2 => WAL,
            3 => LogFormat {
                id: Some(reader.fixed_u64()?),
                ..WAL
            },
            _ => return Err(Malformed),
        };
        let first_log = reader.varint()?;
        let next_table = reader.varint()?;
        let mut tables = Vec::new();
        for _ in 0..reader.varint()? {
            let number = reader.varint()?;
            let id = log_format.id.map(|_| TableId::decode(&mut reader));
            tables.push(Listed {
                number,
                id: id.transpose()?,
            });
        }
        reader.end()?;
        Ok(Self {
            log_format,
            first_log,
            next_table,
            tables,
        })
    }
}

/// Returns a file that the manifest lists but is missing, and one that was written after the manifest, if
/// there are both. The log is known to reach `watermark`. Errors are left for recovery to report.
pub(crate) fn find_signs_of_older_manifest(
    disk: &impl Disk,
    watermark: LogPosition,
) -> Option<(String, String)> {
    let manifest = Manifest::read(disk).ok()?;
    let names = disk.list().ok()?;
    let format = manifest.log_format;
    let first_log = manifest.first_log;
    let tables = manifest.tables.iter().map(|table| table.number);
    // The first log may not have been created yet, unless the watermark is already beyond it.
    let log = (watermark.segment > first_log).then(|| format.file_name(first_log));
    let mut listed = tables.map(sstable::file_name).chain(log);
    let missing = listed.find(|name| !names.contains(name))?;
    let is_later_log =
        |log| log > first_log && Segment::read(disk, format, log).is_ok_and(|log| log.is_foreign());
    let later = names.into_iter().find(|name| {
        sstable::number_of(name).is_some_and(|table| table >= manifest.next_table)
            || format.number_of(name).is_some_and(is_later_log)
    })?;
    Some((missing, later))
}

/// Returns the corruption report for an unreadable manifest.
pub(super) fn corruption() -> Corruption {
    Corruption {
        file: MANIFEST.into(),
        offset: 0,
        part: Part::Manifest,
        range: TokenRange::whole(Token(0)),
    }
}
