//! Anti-entropy: periodic reconciliation of replicas using Merkle trees (Dynamo, section 4.7).
//!
//! An *exchange* covers all ranges that two nodes both replicate. The initiator descends the tree
//! where digests differ, compares the keys in the differing buckets, and transfers the differing
//! records in both directions.
//!
//! Only one message per exchange is in flight. If it is lost, the exchange times out and a later
//! one finds the remaining differences. A node initiates one exchange at a time, and none during a
//! membership change.
//!
//! Large trees are built in slices, and an exchange waits for them on both sides. If the initiator
//! times out meanwhile, the responder still finishes its tree, ready for the next exchange.

mod responder;
mod initiator;
mod keys;
mod shared;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::settings::AntiEntropy;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Layout;
use crate::store::protocol::merkle::{Scope, TREES_MAX, Tree};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{
    AntiEntropyMessage, Difference, Event, ExchangeEnd, ExchangeRefusal, Message, TimerId,
};
use crate::store::replica::Replica;
use crate::store::storage::disk::Disk;
use crate::store::storage::{RangeSet, Storage, StorageEngine};
use crate::time::Instant;

use self::initiator::Exchange;

/// Maximum digests per message: the children of 32 tree nodes.
pub(crate) const DIGESTS_MAX: usize = 1_024;
/// Maximum keys or records per message, unless more share one token. This and the following limits
/// match those of membership transfers.
pub(crate) const KEYS_MAX: usize = 256;
/// Maximum key and value bytes per message. The last record may exceed the limit.
pub(crate) const BYTES_MAX: u64 = 4 << 20;
/// Maximum ranges per message.
pub(crate) const RANGES_MAX: usize = 4_096;
/// How long the initiator waits for each response.
pub(crate) const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long it waits for the first response in a repair, so that an unreachable peer does not hold
/// up the others.
const FIRST_RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// A node's anti-entropy state.
#[derive(Clone, Debug, Default)]
pub(crate) struct AntiEntropyState {
    settings: Option<AntiEntropy>,
    /// The exchange that this node initiated, while it is in progress.
    exchange: Option<Exchange>,
    /// The sequence number of the next request.
    next_request: u64,
    /// Exchanges that wait for a tree, at most [`TREES_MAX`]. The first one's tree is being built.
    waiting: VecDeque<Waiting>,
    /// Whether the next exchange to begin is part of a repair.
    is_urgent: bool,
    /// The peer and the start of the last exchange, if it completed.
    completed: Option<(NodeId, Instant)>,
}

/// An exchange that waits for the local tree.
#[derive(Clone, Debug)]
struct Waiting {
    peer: NodeId,
    /// The peer's request, or `None` if this node is the initiator.
    request: Option<AntiEntropyMessage>,
}

/// The node state that anti-entropy borrows for one call.
pub(crate) struct RepairContext<'a, D> {
    /// The layout, or `None` if the node is not live or a membership change is in progress.
    pub(crate) layout: Option<&'a Layout>,
    pub(crate) replica: &'a mut Replica<D>,
    pub(crate) shared: &'a mut SharedRanges,
}

impl AntiEntropyState {
    /// Applies new settings. `None` disables anti-entropy.
    pub(crate) fn configure<D: Disk>(
        &mut self,
        settings: Option<AntiEntropy>,
        replica: &mut Replica<D>,
        out: &mut Outbox<'_>,
    ) {
        self.settings = settings;
        replica.clear_merkle_trees();
        // End the current exchange now. If its response was lost, the new settings would otherwise
        // have to wait for its timeout.
        let reason = settings.map_or(ExchangeRefusal::Off, |_| ExchangeRefusal::Reconfigured);
        self.end(ExchangeEnd::Refused(reason), out);
        match settings {
            Some(settings) => out.set_timer_with_jitter(TimerId::AntiEntropy, settings.interval()),
            None => out.cancel_timer(TimerId::AntiEntropy),
        }
    }

    /// Schedules the next exchange, and starts one now unless one is already in progress.
    pub(crate) fn start_exchange<D: Disk>(
        &mut self,
        context: RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        let Some(settings) = self.settings else {
            return;
        };
        out.set_timer_with_jitter(TimerId::AntiEntropy, settings.interval());
        if self.is_busy() {
            return;
        }
        self.is_urgent = false;
        if let Some(peer) = context.random_peer(out) {
            self.run_or_queue(
                Waiting {
                    peer,
                    request: None,
                },
                context,
                out,
            );
        }
    }

    /// Starts an exchange for a repair. No other may be in progress.
    pub(crate) fn start_exchange_with<D: Disk>(
        &mut self,
        peer: NodeId,
        context: RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        self.is_urgent = true;
        let request = None;
        self.run_or_queue(Waiting { peer, request }, context, out);
    }

    /// Returns whether an exchange that this node initiated is running or waiting for its tree.
    pub(crate) fn is_busy(&self) -> bool {
        self.exchange.is_some() || self.waiting.iter().any(|waiting| waiting.request.is_none())
    }

    /// Returns the peer and the start time of an exchange that has completed since the last call.
    pub(crate) const fn take_completed(&mut self) -> Option<(NodeId, Instant)> {
        self.completed.take()
    }

    /// Builds a slice of the first awaited tree, and continues its exchange if that completes it.
    pub(crate) fn resume<D: Disk>(
        &mut self,
        mut context: RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        if let Some(first) = self.waiting.pop_front()
            && let Some(first) = self.try_run(first, &mut context, out)
        {
            self.waiting.push_front(first);
        }
        if !self.waiting.is_empty() {
            context.replica.schedule_slice(out);
        }
    }

    /// Continues an exchange now or once its tree is built. If the queue is full, it is dropped.
    fn run_or_queue<D: Disk>(
        &mut self,
        new: Waiting,
        mut context: RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        let Some(new) = self.try_run(new, &mut context, out) else {
            return;
        };
        let is_superseded =
            |old: &Waiting| old.peer == new.peer && old.request.is_some() == new.request.is_some();
        match self.waiting.iter().position(is_superseded) {
            Some(index) => self.waiting[index] = new,
            None if self.waiting.len() < TREES_MAX => self.waiting.push_back(new),
            None => {}
        }
        context.replica.schedule_slice(out);
    }

    /// Continues an exchange, or returns it if its tree needs more slices.
    fn try_run<D: Disk>(
        &mut self,
        waiting: Waiting,
        context: &mut RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) -> Option<Waiting> {
        let peer = waiting.peer;
        let built = context.tree(out.id, peer, self.settings).map(drop);
        if built == Err(ExchangeRefusal::Unreadable) && context.replica.is_building_tree(peer) {
            return Some(waiting);
        }
        match (built, waiting.request) {
            (Ok(()), None) => self.begin(peer, context, out),
            (Ok(()), Some(request)) => {
                responder::respond(peer, request, self.settings, context, out)
            }
            (Err(reason), Some(AntiEntropyMessage::Digests { header, .. })) => {
                let number = header.number;
                let refused = AntiEntropyMessage::Refused { number, reason };
                out.send(peer, Message::AntiEntropy(refused));
            }
            (Err(_), _) => {}
        }
        None
    }

    fn begin<D: Disk>(
        &mut self,
        peer: NodeId,
        context: &mut RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        let Ok(tree) = context.tree(out.id, peer, self.settings) else {
            return;
        };
        let number = self.next_request;
        self.exchange = Some(Exchange::begin(number, peer, tree, out.now));
        out.observe(Event::ExchangeBegan { number, with: peer });
        self.proceed(context, out);
        if self.is_urgent && self.exchange.is_some() {
            out.set_timer(TimerId::Exchange, out.now + FIRST_RESPONSE_TIMEOUT);
        }
    }

    /// Ends the current exchange after a response timed out.
    pub(crate) fn handle_timeout(&mut self, out: &mut Outbox<'_>) {
        self.end(ExchangeEnd::Late, out);
    }

    pub(crate) fn receive<D: Disk>(
        &mut self,
        from: NodeId,
        message: AntiEntropyMessage,
        mut context: RepairContext<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        let (number, response) = match message {
            AntiEntropyMessage::Differing { number, nodes } => (number, Response::Differing(nodes)),
            AntiEntropyMessage::Records { number, difference } => {
                (number, Response::Records(difference))
            }
            AntiEntropyMessage::Pushed { number } => (number, Response::Pushed),
            AntiEntropyMessage::Refused { number, reason } => (number, Response::Refused(reason)),
            // Only digests may wait. A delayed record could outlive the tombstone that covers it.
            request @ AntiEntropyMessage::Digests { .. } => {
                let peer = from;
                let request = Some(request);
                return self.run_or_queue(Waiting { peer, request }, context, out);
            }
            request => {
                return responder::respond(from, request, self.settings, &mut context, out);
            }
        };
        let awaited = |exchange: &&mut Exchange| exchange.awaits(from, number);
        let Some(exchange) = self.exchange.as_mut().filter(awaited) else {
            return;
        };
        match context.comparable_tree(out.id, from, self.settings, exchange.scope()) {
            Ok(_) => match exchange.handle_response(response, context.replica, out) {
                Ok(()) => self.proceed(&mut context, out),
                Err(reason) => self.end(ExchangeEnd::Refused(reason), out),
            },
            Err(reason) => self.end(ExchangeEnd::Refused(reason), out),
        }
    }

    /// Sends the next request, or ends the exchange if it is complete.
    fn proceed<D: Disk>(&mut self, context: &mut RepairContext<'_, D>, out: &mut Outbox<'_>) {
        let Some(exchange) = &mut self.exchange else {
            return;
        };
        let number = self.next_request;
        self.next_request += 1;
        match exchange.next_request(number, self.settings, context, out.id) {
            Ok(Some(request)) => {
                out.set_timer(TimerId::Exchange, out.now + EXCHANGE_TIMEOUT);
                out.send(exchange.peer(), Message::AntiEntropy(request));
            }
            Ok(None) => self.end(ExchangeEnd::Done, out),
            Err(reason) => self.end(ExchangeEnd::Refused(reason), out),
        }
    }

    fn end(&mut self, end: ExchangeEnd, out: &mut Outbox<'_>) {
        if let Some(exchange) = self.exchange.take() {
            out.cancel_timer(TimerId::Exchange);
            self.completed =
                (end == ExchangeEnd::Done).then(|| (exchange.peer(), exchange.began()));
            out.observe(exchange.end_event(end));
        }
    }
}

pub(crate) use self::keys::up_to;
pub(crate) use self::shared::{SharedRanges, peers as sharing_peers, ranges as shared_ranges};

/// Records and the last token they cover, or `None` on the final page.
type RecordPage = (Arc<[(Key, Siblings)]>, Option<Token>);

/// Returns as many records from the start of `tokens` as fit into one message.
pub(crate) fn record_page<C: StorageEngine>(
    storage: &Storage<C>,
    tokens: &RangeSet,
) -> Result<RecordPage, C::Error> {
    let mut records = Vec::new();
    let until = keys::fill(storage, tokens.ranges(), |budget, key, siblings| {
        budget.charge(key.bytes().len() as u64 + siblings.bytes());
        records.push((key.clone(), siblings.clone()));
    })?;
    Ok((records.into(), until))
}

/// The body of a response to the initiator.
enum Response {
    Differing(Vec<u32>),
    Records(Difference),
    Pushed,
    Refused(ExchangeRefusal),
}

impl<D: Disk> RepairContext<'_, D> {
    /// Returns the Merkle tree over the ranges shared with `peer`.
    fn tree(
        &mut self,
        local: NodeId,
        peer: NodeId,
        settings: Option<AntiEntropy>,
    ) -> Result<&Tree, ExchangeRefusal> {
        let buckets = settings.ok_or(ExchangeRefusal::Off)?.buckets();
        let layout = self.layout.ok_or(ExchangeRefusal::Moving)?;
        let version = layout.stage().version;
        let shared = || self.shared.get(layout.placement(), local, peer);
        let tree = self.replica.tree(peer, version, buckets, shared);
        tree.ok_or(ExchangeRefusal::Unreadable)
    }

    /// Returns the tree for `peer` after checking that it matches `scope`.
    fn comparable_tree(
        &mut self,
        local: NodeId,
        peer: NodeId,
        settings: Option<AntiEntropy>,
        scope: Scope,
    ) -> Result<&Tree, ExchangeRefusal> {
        let tree = self.tree(local, peer, settings)?;
        tree.scope()
            .comparable(scope)
            .map_err(ExchangeRefusal::Trees)?;
        Ok(tree)
    }

    /// Picks a random peer that shares a range with this node.
    fn random_peer(&self, out: &mut Outbox<'_>) -> Option<NodeId> {
        shared::random_peer(self.layout?.placement(), out)
    }
}

#[cfg(test)]
mod tests;
