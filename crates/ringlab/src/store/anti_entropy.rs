//! Anti-entropy: periodic reconciliation of replicas using Merkle trees (Dynamo, section 4.7).
//!
//! An *exchange* covers all ranges that two nodes both replicate. The initiator descends the tree
//! where digests differ, compares the keys in the differing buckets, and transfers the differing
//! records in both directions.
//!
//! Only one message per exchange is in flight. If it is lost, the exchange times out and a later
//! one finds the remaining differences. A node initiates one exchange at a time, and none during a
//! membership change.

mod responder;
mod initiator;
mod keys;
mod shared;

use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::settings::AntiEntropy;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Layout;
use crate::store::protocol::merkle::{Scope, Tree};
use crate::store::protocol::message::{
    Comparison, Difference, Event, ExchangeEnd, Message, TimerId, Unequal,
};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::Replica;
use crate::store::storage::disk::Disk;
use crate::store::storage::{Cells, RangeSet, Storage};

use self::initiator::Asking;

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
pub(crate) const EXCHANGE_PATIENCE: Duration = Duration::from_secs(10);

/// A node's anti-entropy state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Repair {
    settings: Option<AntiEntropy>,
    /// The exchange that this node initiated, while it is in progress.
    exchange: Option<Asking>,
    /// The sequence number of the next request.
    next_request: u64,
}

/// The node state that anti-entropy borrows for one call.
pub(crate) struct Ground<'a, D> {
    /// The layout, or `None` if the node is not live or a membership change is in progress.
    pub(crate) layout: Option<&'a Layout>,
    pub(crate) replica: &'a mut Replica<D>,
}

impl Repair {
    /// Applies new settings. `None` disables anti-entropy.
    pub(crate) fn configure<D: Disk>(
        &mut self,
        settings: Option<AntiEntropy>,
        replica: &mut Replica<D>,
        out: &mut Outbox<'_>,
    ) {
        self.settings = settings;
        replica.fell_trees();
        // End the current exchange now. If its response was lost, the new settings would otherwise
        // have to wait for its timeout.
        let reason = settings.map_or(Unequal::Off, |_| Unequal::Reconfigured);
        self.end(ExchangeEnd::Refused(reason), out);
        match settings {
            Some(settings) => out.set_timer_patiently(TimerId::AntiEntropy, settings.interval()),
            None => out.cancel_timer(TimerId::AntiEntropy),
        }
    }

    /// Schedules the next exchange, and starts one now unless one is already in progress.
    pub(crate) fn due<D: Disk>(&mut self, mut context: Ground<'_, D>, out: &mut Outbox<'_>) {
        let Some(settings) = self.settings else {
            return;
        };
        out.set_timer_patiently(TimerId::AntiEntropy, settings.interval());
        if self.exchange.is_some() {
            return;
        }
        let Some(peer) = context.partner(out) else {
            return;
        };
        let Ok(tree) = context.tree(out.id, peer, self.settings) else {
            return;
        };
        let number = self.next_request;
        self.exchange = Some(Asking::begin(number, peer, tree));
        out.observe(Event::ExchangeBegan { number, with: peer });
        self.proceed(context, out);
    }

    /// Ends the current exchange after a response timed out.
    pub(crate) fn late(&mut self, out: &mut Outbox<'_>) {
        self.end(ExchangeEnd::Late, out);
    }

    pub(crate) fn receive<D: Disk>(
        &mut self,
        from: NodeId,
        message: Comparison,
        mut context: Ground<'_, D>,
        out: &mut Outbox<'_>,
    ) {
        let (number, response) = match message {
            Comparison::Differing { number, nodes } => (number, Answer::Differing(nodes)),
            Comparison::Cells { number, difference } => (number, Answer::Cells(difference)),
            Comparison::Pushed { number } => (number, Answer::Pushed),
            Comparison::Refused { number, reason } => (number, Answer::Refused(reason)),
            request => {
                return responder::respond(from, request, self.settings, &mut context, out);
            }
        };
        let awaited = |exchange: &&mut Asking| exchange.awaits(from, number);
        let Some(exchange) = self.exchange.as_mut().filter(awaited) else {
            return;
        };
        match context.compared(out.id, from, self.settings, exchange.scope()) {
            Ok(_) => match exchange.take(response, context.replica, out) {
                Ok(()) => self.proceed(context, out),
                Err(reason) => self.end(ExchangeEnd::Refused(reason), out),
            },
            Err(reason) => self.end(ExchangeEnd::Refused(reason), out),
        }
    }

    /// Sends the next request, or ends the exchange if it is complete.
    fn proceed<D: Disk>(&mut self, mut context: Ground<'_, D>, out: &mut Outbox<'_>) {
        let Some(exchange) = &mut self.exchange else {
            return;
        };
        let number = self.next_request;
        self.next_request += 1;
        match exchange.next(number, self.settings, &mut context, out.id) {
            Ok(Some(request)) => {
                out.set_timer(TimerId::Exchange, out.now + EXCHANGE_PATIENCE);
                out.send(exchange.with(), Message::AntiEntropy(request));
            }
            Ok(None) => self.end(ExchangeEnd::Done, out),
            Err(reason) => self.end(ExchangeEnd::Refused(reason), out),
        }
    }

    fn end(&mut self, end: ExchangeEnd, out: &mut Outbox<'_>) {
        if let Some(exchange) = self.exchange.take() {
            out.cancel_timer(TimerId::Exchange);
            out.observe(exchange.ended(end));
        }
    }
}

pub(crate) use self::keys::up_to;

/// Records and the last token they cover, or `None` on the final page.
type RecordPage = (Arc<[(Key, Siblings)]>, Option<Token>);

/// Returns as many records from the start of `tokens` as fit into one message.
pub(crate) fn all_of<C: Cells>(
    storage: &Storage<C>,
    tokens: &RangeSet,
) -> Result<RecordPage, C::Error> {
    let mut cells = Vec::new();
    let until = keys::fill(storage, tokens.ranges(), |budget, key, siblings| {
        budget.take(key.bytes().len() as u64 + siblings.bytes());
        cells.push((key.clone(), siblings.clone()));
    })?;
    Ok((cells.into(), until))
}

/// The body of a response to the initiator.
enum Answer {
    Differing(Vec<u32>),
    Cells(Difference),
    Pushed,
    Refused(Unequal),
}

impl<D: Disk> Ground<'_, D> {
    /// Returns the Merkle tree over the ranges shared with `peer`.
    fn tree(
        &mut self,
        local: NodeId,
        peer: NodeId,
        settings: Option<AntiEntropy>,
    ) -> Result<&Tree, Unequal> {
        let buckets = settings.ok_or(Unequal::Off)?.buckets();
        let layout = self.layout.ok_or(Unequal::Moving)?;
        let version = layout.stage().version;
        let shared = || shared::ranges(layout.placement(), local, peer);
        let tree = self.replica.tree(peer, version, buckets, shared);
        tree.ok_or(Unequal::Unreadable)
    }

    /// Returns the tree for `peer` after checking that it matches `scope`.
    fn compared(
        &mut self,
        local: NodeId,
        peer: NodeId,
        settings: Option<AntiEntropy>,
        scope: Scope,
    ) -> Result<&Tree, Unequal> {
        let tree = self.tree(local, peer, settings)?;
        tree.scope().comparable(scope).map_err(Unequal::Trees)?;
        Ok(tree)
    }

    /// Picks a random peer that shares a range with this node.
    fn partner(&self, out: &mut Outbox<'_>) -> Option<NodeId> {
        shared::partner(self.layout?.placement(), out)
    }
}

#[cfg(test)]
mod tests;
