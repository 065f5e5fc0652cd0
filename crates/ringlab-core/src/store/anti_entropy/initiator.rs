//! The initiator's state machine for one exchange. It builds requests, and the caller sends them.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::settings::AntiEntropy;
use crate::store::protocol::merkle::{Scope, Tree, record_digest};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{
    AntiEntropyMessage, Difference, Event, ExchangeEnd, ExchangeHeader, ExchangeRefusal,
    ExchangeStats,
};
use crate::store::replica::Replica;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::{DIGESTS_MAX, RepairContext, Response, keys};

#[derive(Clone, Debug)]
pub(super) struct Exchange {
    exchange: u64,
    peer: NodeId,
    began: Instant,
    scope: Scope,
    /// The sequence number of the outstanding request.
    pending_request: u64,
    phase: Phase,
    stats: ExchangeStats,
}

#[derive(Clone, Debug)]
enum Phase {
    /// Descending the Merkle tree one level at a time.
    Digests {
        height: u8,
        /// Nodes at this height that are yet to be compared.
        remaining: VecDeque<u32>,
        /// Nodes at this height that differ.
        differing: Vec<u32>,
    },
    /// Comparing the keys in the differing buckets.
    Keys {
        /// Tokens yet to be compared.
        remaining: RangeSet,
        /// The tokens that remain once the outstanding page has been compared in full.
        after_page: RangeSet,
        /// Keys that are missing or stale on the responder.
        to_push: VecDeque<Key>,
    },
}

impl Exchange {
    /// Starts at the root. `exchange` is also the sequence number of the first request.
    pub(super) fn begin(exchange: u64, peer: NodeId, tree: &Tree, began: Instant) -> Self {
        Self {
            exchange,
            peer,
            began,
            scope: tree.scope(),
            pending_request: exchange,
            phase: Phase::Digests {
                height: tree.height(),
                remaining: VecDeque::from([0]),
                differing: Vec::new(),
            },
            stats: ExchangeStats::default(),
        }
    }

    pub(super) fn awaits(&self, from: NodeId, number: u64) -> bool {
        (from, number) == (self.peer, self.pending_request)
    }

    pub(super) const fn scope(&self) -> Scope {
        self.scope
    }

    pub(super) const fn peer(&self) -> NodeId {
        self.peer
    }

    pub(super) const fn began(&self) -> Instant {
        self.began
    }

    pub(super) const fn end_event(&self, end: ExchangeEnd) -> Event {
        Event::ExchangeEnded {
            number: self.exchange,
            with: self.peer,
            end,
            stats: self.stats,
        }
    }

    /// Handles the response to the outstanding request.
    pub(super) fn handle_response<D: Disk>(
        &mut self,
        response: Response,
        replica: &mut Replica<D>,
        out: &mut Outbox<'_>,
    ) -> Result<(), ExchangeRefusal> {
        match (response, &mut self.phase) {
            (Response::Refused(reason), _) => return Err(reason),
            (Response::Differing(nodes), Phase::Digests { differing, .. }) => {
                differing.extend(nodes)
            }
            (Response::Records(difference), Phase::Keys { .. }) => {
                return self.apply_difference(difference, replica, out);
            }
            // The acknowledgement of a push carries no data.
            _ => {}
        }
        Ok(())
    }

    /// Returns the next request, or `None` if the exchange is complete.
    pub(super) fn next_request<D: Disk>(
        &mut self,
        number: u64,
        settings: Option<AntiEntropy>,
        context: &mut RepairContext<'_, D>,
        local: NodeId,
    ) -> Result<Option<AntiEntropyMessage>, ExchangeRefusal> {
        self.pending_request = number;
        let header = ExchangeHeader {
            number,
            scope: self.scope,
        };
        let tree = context.comparable_tree(local, self.peer, settings, self.scope)?;
        let request = match self.next_digest_request(header, tree) {
            Some(request) => Some(request),
            None => self.next_key_request(header, context.replica)?,
        };
        self.stats.asked += u64::from(request.is_some());
        Ok(request)
    }

    /// Returns the next batch of digests. After the bucket level, switches to comparing keys and
    /// returns `None`.
    fn next_digest_request(
        &mut self,
        header: ExchangeHeader,
        tree: &Tree,
    ) -> Option<AntiEntropyMessage> {
        while let Phase::Digests {
            height,
            remaining,
            differing,
        } = &mut self.phase
        {
            if !remaining.is_empty() {
                let nodes = remaining.drain(..remaining.len().min(DIGESTS_MAX));
                let digests = nodes.filter_map(|node| Some((node, tree.digest(*height, node)?)));
                let height = *height;
                let digests = Vec::from_iter(digests);
                self.stats.digests += digests.len() as u64;
                self.stats.compared += u64::from(height == 0) * digests.len() as u64;
                return Some(AntiEntropyMessage::Digests {
                    header,
                    height,
                    digests,
                });
            }
            if *height == 0 {
                self.stats.differing = differing.len() as u64;
                self.phase = Phase::Keys {
                    remaining: tree.tokens(differing),
                    after_page: RangeSet::default(),
                    to_push: VecDeque::new(),
                };
            } else {
                let children = differing
                    .iter()
                    .flat_map(|&node| tree.children(*height, node));
                *remaining = children.collect();
                differing.clear();
                *height -= 1;
            }
        }
        None
    }

    /// Returns the next push or page of keys. Pushes go first to keep their queue short.
    fn next_key_request<D: Disk>(
        &mut self,
        header: ExchangeHeader,
        replica: &mut Replica<D>,
    ) -> Result<Option<AntiEntropyMessage>, ExchangeRefusal> {
        let Phase::Keys {
            remaining,
            after_page,
            to_push,
        } = &mut self.phase
        else {
            return Ok(None);
        };
        if !to_push.is_empty() {
            let records = keys::take_records(replica.storage(), to_push);
            let records = replica
                .ok_or_queue_error(records)
                .ok_or(ExchangeRefusal::Unreadable)?;
            self.stats.sent += records.len() as u64;
            return Ok(Some(AntiEntropyMessage::Push { header, records }));
        }
        if remaining.is_empty() {
            return Ok(None);
        }
        let page = keys::page(replica.storage(), remaining);
        let (tokens, keys) = replica
            .ok_or_queue_error(page)
            .ok_or(ExchangeRefusal::Unreadable)?;
        *after_page = remaining.difference(&tokens);
        self.stats.keys += keys.len() as u64;
        Ok(Some(AntiEntropyMessage::Keys {
            header,
            tokens,
            keys,
        }))
    }

    fn apply_difference<D: Disk>(
        &mut self,
        difference: Difference,
        replica: &mut Replica<D>,
        out: &mut Outbox<'_>,
    ) -> Result<(), ExchangeRefusal> {
        let Phase::Keys {
            remaining,
            after_page,
            to_push,
        } = &mut self.phase
        else {
            return Ok(());
        };
        *remaining = match difference.until {
            Some(token) => remaining.difference(&keys::up_to(token)),
            None => std::mem::take(after_page),
        };
        to_push.extend(difference.lacking);
        if difference.records.is_empty() {
            return Ok(());
        }
        self.stats.received += difference.records.len() as u64;
        let records: Arc<[_]> = difference.records.into();
        replica.repair(records.clone(), None, out);
        for (key, remote) in &*records {
            let local = replica.get(key).ok_or(ExchangeRefusal::Unreadable)?;
            if record_digest(key, &local) != record_digest(key, remote) {
                to_push.push_back(key.clone());
            }
        }
        Ok(())
    }
}
