//! The manifest, which lists the live tables and log segments. It is replaced atomically by writing
//! a temporary file and renaming it.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::storage::disk::log::LogFormat;
use crate::store::storage::disk::{Disk, replace_file};

use super::checksum::{Address, seal, unseal};
use super::error::{Corruption, LsmError, Part};
use super::{WAL, WAL_V1};

/// Name of the manifest file.
pub(super) const MANIFEST: &str = "manifest";
/// The format versions, which differ only in how log segments are named.
const FORMATS: [(u64, LogFormat); 2] = [(1, WAL_V1), (2, WAL)];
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
    pub(super) tables: Vec<u64>,
}

impl Manifest {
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
        let format = FORMATS.iter().find(|(_, log)| *log == self.log_format);
        let head = [
            format.expect("the engine uses no other log format").0,
            self.first_log,
            self.next_table,
            self.tables.len() as u64,
        ];
        for &number in head.iter().chain(&self.tables) {
            write_varint(out, number);
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let version = reader.varint()?;
        let format = FORMATS.iter().find(|(known, _)| *known == version);
        let log_format = format.ok_or(Malformed)?.1;
        let (first_log, next_table) = (reader.varint()?, reader.varint()?);
        let count = reader.varint()?;
        let tables = (0..count)
            .map(|_| reader.varint())
            .collect::<Result<_, _>>()?;
        reader.end()?;
        Ok(Self {
            log_format,
            first_log,
            next_table,
            tables,
        })
    }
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
