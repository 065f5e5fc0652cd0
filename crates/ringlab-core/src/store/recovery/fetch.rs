//! The requests and replies with which a [resync](super::resync) copies pages of records.
//!
//! A node must ask every other replica, because any of them may be the last to have a write. Their
//! pages are mostly equal, so it sends the digest of its own page, and gets only those that differ.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::anti_entropy;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::merkle::record_digest;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AntiEntropyMessage, Message};
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::bad_sectors::PROBE;
use super::{Context, Recovery};

/// Set in the number of a fetch reply whose sender has corruption in the same ranges.
pub(super) const INCOMPLETE: u64 = 1 << 63;

/// What a resyncing node already has of the first page that it asks for.
#[derive(Clone, Copy)]
pub(crate) struct KnownPage {
    /// The last token of the page, or `None` if it covers all that was asked for.
    pub(crate) until: Option<Token>,
    pub(crate) digest: u64,
}

impl Recovery {
    /// Asks `source` for the first page of records in `tokens`.
    pub(super) fn send_fetch(
        &self,
        source: NodeId,
        number: u64,
        tokens: RangeSet,
        cx: &Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        // A record in a table that awaits its salvage may be dropped with its block.
        let may_compare = !cx.replica.has_files_to_salvage();
        // An empty reply would not say whether the source has the same records or none.
        let needs_records =
            self.is_first_of_two_passes(cx) && !cx.replica.unexamined(&tokens).is_empty();
        let may_compare = may_compare && !needs_records;
        let local = may_compare.then(|| anti_entropy::record_page(cx.replica.storage(), &tokens));
        let fetch = match local {
            Some(Ok((records, until))) => AntiEntropyMessage::FetchIfDifferent {
                number,
                tokens,
                until,
                digest: page_digest(&records),
            },
            None | Some(Err(_)) => AntiEntropyMessage::Fetch { number, tokens },
        };
        out.send(source, Message::AntiEntropy(fetch));
    }

    /// Replies with the first page of records in `tokens`, or with none if they are `known`.
    pub(crate) fn handle_fetch(
        &mut self,
        from: NodeId,
        number: u64,
        tokens: &RangeSet,
        known: Option<KnownPage>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        // A node that cannot read stays silent, and the peer retries. One with corruption of its
        // own sends what it has, since the peer also fetches from every other replica.
        if cx.membership.layout().is_none() || !cx.replica.can_read() {
            return;
        }
        let limit = known.and_then(|known| known.until);
        let page = anti_entropy::record_page(cx.replica.storage(), &page_tokens(tokens, limit));
        let Some((mut records, until)) = cx.replica.ok_or_queue_error(page) else {
            return;
        };
        // The digests are comparable only if this page reaches as far as the peer's.
        if until.is_none() && known.is_some_and(|known| known.digest == page_digest(&records)) {
            records = Arc::default();
        }
        let until = until.or(limit);
        let page = page_tokens(tokens, until);
        let lost = page.intersection(cx.replica.damage().ranges());
        // The sender of a probe has lost nothing yet, so the writes that it has issued remain
        // valid.
        if number & PROBE == 0 {
            self.record_served_fetch(from, number, page, out.now);
        }
        let fetched = AntiEntropyMessage::Fetched {
            number: number | if lost.is_empty() { 0 } else { INCOMPLETE },
            records,
            until,
        };
        out.send(from, Message::AntiEntropy(fetched));
    }
}

/// Returns the part of the requested `tokens` that a page ending at `until` covers.
pub(super) fn page_tokens(tokens: &RangeSet, until: Option<Token>) -> RangeSet {
    match until {
        Some(until) => tokens.intersection(&anti_entropy::up_to(until)),
        None => tokens.clone(),
    }
}

/// Sums the records' digests and their number. Without the number, a record that equals its
/// preloaded row would go unnoticed, because its digest is 0.
fn page_digest(records: &[(Key, Siblings)]) -> u64 {
    let digests = records
        .iter()
        .map(|(key, record)| record_digest(key, record));
    digests.fold(records.len() as u64, u64::wrapping_add)
}
