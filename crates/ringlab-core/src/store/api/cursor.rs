//! The cursor of an ordered listing, which names a position among the keys.
//!
//! ```text
//! 'k' | the position after the prefix, in base64url, or '~' for the beginning | '.' | a checksum of the prefix
//! ```
//!
//! A store may append another dot and text of its own. A saved cursor may lack the checksum, because
//! clusters of processes wrote none before release 3.0.0.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::scan::invalid_cursor;
use super::{ApiError, ApiResult, Scan};
use crate::ring::hash::token;
use crate::store::storage::KeyRange;

/// Starts the cursor of an ordered listing. The cursors of other scans are hexadecimal.
pub(super) const CURSOR_MARK: char = 'k';
const BEGINNING: &str = "~";

impl Scan {
    /// Returns the keys that an ordered scan has yet to list.
    pub(crate) fn range(&self) -> ApiResult<KeyRange> {
        let mut range = KeyRange {
            start: self.prefix.clone(),
            end: prefix_end(&self.prefix),
            reverse: self.bounds.reverse,
        };
        range.raise_start(self.bounds.start.clone().unwrap_or_default());
        if let Some(end) = &self.bounds.end {
            range.lower_end(end.clone());
        }
        if let Some(position) = self.position()? {
            range.skip_to(position);
        }
        Ok(range)
    }

    /// Returns where the cursor points, or `None` at the beginning.
    pub(super) fn position(&self) -> ApiResult<Option<Vec<u8>>> {
        let Some(cursor) = &self.cursor else {
            return Ok(None);
        };
        let text = cursor
            .strip_prefix(CURSOR_MARK)
            .ok_or_else(invalid_cursor)?;
        let mut parts = text.split('.');
        let rest = parts.next().unwrap_or_default();
        let checksum = parts.next();
        if checksum.is_some_and(|checksum| checksum != self.checksum()) {
            return Err(ApiError::bad_request(
                "the cursor belongs to another prefix; repeat that prefix, or omit the cursor",
            ));
        }
        if rest == BEGINNING {
            return Ok(None);
        }
        let rest = URL_SAFE_NO_PAD.decode(rest).map_err(|_| invalid_cursor())?;
        Ok(Some([self.prefix.clone(), rest].concat()))
    }

    /// Returns the cursor of `position`, which must start with the prefix.
    pub(crate) fn cursor_at(&self, position: Option<&[u8]>) -> String {
        let rest = position.map(|position| URL_SAFE_NO_PAD.encode(&position[self.prefix.len()..]));
        let rest = rest.as_deref().unwrap_or(BEGINNING);
        format!("{CURSOR_MARK}{rest}.{}", self.checksum())
    }

    fn checksum(&self) -> String {
        format!("{:08x}", token(&self.prefix).0 as u32)
    }
}

/// Returns the lowest bytes above every key that starts with `prefix`, if there are any.
fn prefix_end(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|&byte| byte < u8::MAX)?;
    Some([&prefix[..last], &[prefix[last] + 1]].concat())
}
