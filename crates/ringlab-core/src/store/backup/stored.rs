//! How far an import of a stream has got. A stream cannot be checked before it is stored.

use std::fmt;

/// The part of a backup that an import has stored. It displays as a clause for an error's message.
#[derive(Clone, Copy, Debug, Default)]
pub struct Stored {
    /// The number of records, from the first, that are certainly stored.
    pub records: u64,
    /// The line of the last of them.
    pub line: u64,
    /// Whether some later records may be stored too.
    pub may_have_more: bool,
}

impl Stored {
    /// Precedes the clause in the error of an HTTP request, which may hold only a part of a backup.
    pub const OF_REQUEST: &str = "; of this request, ";

    /// Returns whether the import may have changed any key.
    #[must_use]
    pub const fn may_have_any(self) -> bool {
        self.records > 0 || self.may_have_more
    }
}

impl fmt::Display for Stored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line;
        match (self.records, self.may_have_more) {
            (0, false) => f.write_str("nothing was stored"),
            (0, true) => f.write_str("some records may be stored"),
            (_, false) => write!(f, "the records up to line {line} are stored, and no others"),
            (_, true) => write!(
                f,
                "the records up to line {line} are stored, and later ones may be"
            ),
        }
    }
}
