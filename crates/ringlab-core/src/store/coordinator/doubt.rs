//! Decides whether a failed write could still contradict the answer to a read.
//!
//! Replicas that all agree leave no doubt: none hides a renewal of an expired value, and none would
//! assign a dot to one that is still on its way.

use crate::store::model::settings::{Merge, ReadRepair};
use crate::store::model::version::FencingToken;
use crate::store::protocol::Round;

use super::config::RequestConfig;
use super::get::Get;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    /// A replica may hold a renewal of a value that has expired.
    Expiry,
    /// A later read may miss the tombstone that confirmed an expiry.
    Confirmation,
    /// A replica may hold the seal with this token, which drops a version of the answer.
    Seal(FencingToken),
}

/// Examines a read that has reached its quorum.
pub(super) fn find(get: &Get, config: &RequestConfig) -> Option<Doubt> {
    let (Round::CheckedRead { failed_below } | Round::Confirm { failed_below }) = config.round
    else {
        return None;
    };
    let seal = get.record().possible_seal(failed_below).map(Doubt::Seal);
    // Agreement does not rule out a seal that is on its way, and a watch must never go back.
    if seal.is_some() && config.is_monotonic {
        return seal;
    }
    let is_confirming = config.round.confirms_expiry();
    if (is_confirming || config.settled_r.is_some()) && get.is_unanimous() {
        return None;
    }
    let visible = match config.merge {
        Merge::Siblings => get.record().as_of(config.unix_millis),
        Merge::LastWriterWins => get.record().last_writer_wins().as_of(config.unix_millis),
    };
    if visible.has_unconfirmed_expiry(failed_below) {
        // A confirmation could supersede the renewal, which is the only sign of its seal.
        return seal.or(Some(Doubt::Expiry));
    }
    if !is_confirming
        && visible.has_confirmation_below(failed_below)
        && !get.is_seen_by_every_read(config)
    {
        return Some(Doubt::Confirmation);
    }
    seal.filter(|_| config.read_repair == ReadRepair::Blocking)
}
