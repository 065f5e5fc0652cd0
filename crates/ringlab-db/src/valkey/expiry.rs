//! Reads a key's deadline. It is part of a plain value's ETag, so every read must give the same one.

use redis::{Pipeline, Value};

use super::parse;
use crate::api_error::ApiResult;

/// What `PTTL` and `PEXPIRETIME` answer for a missing key. For one that never expires, it is -1.
pub(super) const MISSING: i64 = -2;

/// The command that reports a key's expiry.
#[derive(Clone, Copy)]
pub(super) enum ExpiryCommand {
    /// It reports the deadline.
    Absolute,
    /// It reports the time that remains, which is all that Redis 6.2 can do. That gives the exact
    /// deadline if the server's clock shows the same millisecond before and after.
    Relative,
}

impl ExpiryCommand {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Absolute => "PEXPIRETIME",
            Self::Relative => "PTTL",
        }
    }

    /// Adds the commands that read the expiry of `key`.
    pub(super) fn add_to(self, commands: &mut Pipeline, key: &[u8]) {
        match self {
            Self::Absolute => commands.pexpire_time(key),
            Self::Relative => commands.cmd("TIME").pttl(key).cmd("TIME"),
        };
    }

    /// Takes the replies to those commands, and returns what `PEXPIRETIME` would have answered. Returns
    /// `None` if they must be sent again.
    pub(super) fn parse(self, replies: &mut impl Iterator<Item = Value>) -> ApiResult<Option<i64>> {
        if matches!(self, Self::Absolute) {
            return parse(replies.next()).map(Some);
        }
        let before = unix_millis(replies.next())?;
        let remaining: i64 = parse(replies.next())?;
        let after = unix_millis(replies.next())?;
        Ok(match remaining {
            ..0 => Some(remaining),
            _ => (before == after).then(|| before.saturating_add(remaining)),
        })
    }
}

/// Converts a reply to `PEXPIRETIME` to Unix milliseconds.
pub(super) fn deadline(reply: i64) -> Option<u64> {
    reply.try_into().ok()
}

/// Parses a reply to `TIME`.
fn unix_millis(reply: Option<Value>) -> ApiResult<i64> {
    let (seconds, micros): (i64, i64) = parse(reply)?;
    Ok(seconds * 1000 + micros / 1000)
}
