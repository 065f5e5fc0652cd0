//! The manifest, which lists the live tables and log segments. It is replaced atomically by writing
//! a temporary file and renaming it.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::storage::disk::{Disk, replace_file};

use super::checksum::{Address, seal, unseal};
use super::error::{Corruption, LsmError, Part};

/// Name of the manifest file.
pub(super) const MANIFEST: &str = "manifest";
/// The format version.
const FORMAT: u64 = 1;
/// The checksum address, with a file number that no segment or table uses.
const ADDRESS: Address = Address {
    file: u64::MAX,
    offset: 0,
};

/// The set of live files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Manifest {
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
        let head = [
            FORMAT,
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
        if reader.varint()? != FORMAT {
            return Err(Malformed);
        }
        let (first_log, next_table) = (reader.varint()?, reader.varint()?);
        let count = reader.varint()?;
        let tables = (0..count)
            .map(|_| reader.varint())
            .collect::<Result<_, _>>()?;
        reader.end()?;
        Ok(Self {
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
