//! The coordinator: executes a client request against the key's replicas.
//!
//! Any member can coordinate any request. The role keeps no durable state.
//!
//! # Request flow
//!
//! 1. `Coordinator::begin` validates the request, and captures its settings (`config.rs`). `replicas`, in
//!    this file, looks up the key's N replicas on the ring.
//! 2. A read queries the replicas and merges their versions (`get.rs`). A write goes to one
//!    replica, which assigns its dot, and is then copied to the others (`put.rs`).
//! 3. `Coordinator::handle_reply` counts the replies, and responds to the client once R or W have
//!    arrived or the quorum has become impossible (`in_flight.rs`).
//! 4. The request stays in flight until all replicas have replied or its deadline passes. A read
//!    then repairs the stale replicas it found.
//!
//! A [replacing](crate::store::Request::replacing) write goes through these steps twice: first as a
//! read, then as a write with the context that the read found. A conditional write is a replacing
//! write that is refused after its read unless the record meets the condition.
//!
//! A request that comes from a sequencer is also *fenced*, so that a failed write cannot disturb it.
//! `fencing.rs` adapts its quorums and its write, and `doubt.rs` checks what its read has found.
//!
//! Two timers deal with slow replicas. A hedged read starts with the R fastest replicas and
//! contacts the rest after a delay (`latencies.rs`). With a sloppy quorum, the fallback timeout
//! brings in the next nodes on the ring (`candidates.rs`), which store writes as
//! [hints](crate::store::replica::handoff).
//!
//! While a key's replicas are in one process and agree, a driver can have the coordinator call them
//! instead of sending messages (`direct.rs`).
//!
//! The per-request state follows the design of Riak's `riak_kv_get_core`.

mod candidates;
mod config;
mod deadlines;
pub(crate) mod direct;
mod doubt;
mod fencing;
mod get;
mod in_flight;
mod latencies;
mod put;

use std::collections::BTreeMap;

use crate::ring::{NodeId, PreferenceList};
use crate::sorted::{self, SortedMap, SortedSet};
use crate::store::model::health::Health;
use crate::store::model::pair::{Key, Value};
use crate::store::model::quorum::Quorum;
use crate::store::model::settings::Settings;
use crate::store::model::version::{Siblings, VersionVector};
use crate::store::protocol::layout::{Layout, Placement, Stage};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{
    Command, Event, NewVersion, Outcome, OutcomeSummary, Refusal, Request, RequestId, RequestKind,
    Round, TimerId,
};
use crate::time::Instant;

pub(crate) use self::candidates::fallbacks;
pub(crate) use self::fencing::check_not_overtaken;

use self::candidates::{dot_issuers, is_quorum_impossible};
use self::config::RequestConfig;
use self::deadlines::Deadlines;
use self::get::Get;
use self::in_flight::{InFlight, Operation};
use self::latencies::Latencies;
use self::put::{DotIssuer, Put};

/// Maximum number of in-flight requests per coordinator. A further request displaces one that has
/// been answered, or else is rejected.
pub const REQUESTS_IN_FLIGHT_MAX: usize = 16_384;
/// Maximum number of requests examined to find one to displace, which keeps rejections cheap.
const DISPLACEMENT_SCAN_MAX: usize = 1_024;
/// Maximum number of peers in each of the generation cache and the unresponsive set. Evicted
/// entries are rediscovered on demand.
pub(crate) const TRACKED_PEERS_MAX: usize = 4_096;

/// The lowest limit on the context of a value that expires or is written conditionally. A truncated
/// context can let an older value survive on a stale replica, and reappear once this one is gone.
const STRICT_CLOCK_PAIRS_MIN: u32 = 256;

/// The node's current view of the cluster, borrowed for one call.
#[derive(Clone, Copy)]
pub(crate) struct ClusterView<'a> {
    pub(crate) layout: &'a Layout,
    pub(crate) settings: &'a Settings,
    /// Whether the announced change may have been committed although `layout` does not show it. Some
    /// writes may then be on the new owners only, so a read needs a quorum of both rings.
    pub(crate) may_have_missed_commit: bool,
    /// The time by which values expire.
    pub(crate) unix_millis: u64,
    /// Returns a node's health according to the failure detector.
    pub(crate) health: &'a dyn Fn(NodeId) -> Health,
}

/// The requests that a node coordinates.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coordinator {
    /// Boxed because the map moves its values on insertion and removal.
    in_flight: BTreeMap<RequestId, Box<InFlight>>,
    /// The number of in-flight requests per membership stage. The oldest stage limits which steps
    /// the node may acknowledge.
    stages: SortedMap<Stage, u64>,
    deadlines: Deadlines,
    /// Recent read latencies, for hedging.
    latencies: Latencies,
    /// The process generations that replicas have reported. Others are assumed to be 0.
    generations: SortedMap<NodeId, u64>,
    /// Dot issuers that timed out and have not acknowledged a write since. This catches crashes and
    /// hung disks that gossip has not detected.
    unresponsive: SortedSet<NodeId>,
}

/// A replica's reply to the coordinator.
#[derive(Clone, Debug)]
pub(crate) enum Reply {
    /// The replica's versions of the key.
    Record(Siblings),
    /// The replica stored the versions it was sent.
    Stored,
    /// The replica cannot serve the request, but another node might.
    Declined,
    /// The request is invalid and must not be tried on another node.
    Refused(Refusal),
}

impl Coordinator {
    /// Starts a client request, or rejects it immediately. The reply carries `reply_to`, which
    /// differs from `id` for the write of a replacing request.
    pub(crate) fn begin(
        &mut self,
        id: RequestId,
        reply_to: RequestId,
        request: Request,
        view: ClusterView<'_>,
        out: &mut Outbox<'_>,
    ) {
        let refusal = too_large(&request.command, view.settings);
        let config = RequestConfig::resolve(&request, view);
        let (command, next_write) = if request.is_replacing {
            let key = request.command.key().clone();
            (Command::Get { key }, Some(Box::new(request)))
        } else {
            (request.command, None)
        };
        out.trace(|| Event::RequestBegan {
            request: id,
            kind: command.kind(),
            token: command.key().token(),
        });
        if self.in_flight.len() >= REQUESTS_IN_FLIGHT_MAX && !self.in_flight.contains_key(&id) {
            self.displace_answered(out);
        }
        let refusal = self.admission_refusal(id).or(refusal);
        let config = match refusal.map_or(config, Err) {
            Ok(config) => config,
            Err(refusal) => return refuse(id, reply_to, refusal, out),
        };
        let quorum = quorum(&command, &config, view);
        // The client would otherwise wait for its deadline, and a write could be left on too few replicas.
        if !config.is_sloppy() && is_quorum_impossible(&quorum, view) {
            return refuse(id, reply_to, Refusal::TooFewReplicasUp, out);
        }
        let stage = view.layout.stage();
        // Waiting for all replicas ends a doubt only if they all answer, and no change is bringing in
        // others. Otherwise the wait would just delay the confirmation.
        let is_up = |node| (view.health)(node) != Health::Down;
        let may_await_all = matches!(config.round, Round::CheckedRead { .. })
            && config.settled_r.is_some()
            && quorum.voters().all(is_up);
        let Some(operation) = self.dispatch(id, command, config, quorum, view, out) else {
            return refuse(id, reply_to, Refusal::Unordered, out);
        };
        let mut in_flight = Box::new(InFlight {
            stage,
            config,
            deadline_timer: TimerId::Request(id),
            started_at: out.now,
            answered: false,
            may_use_fallbacks: config.is_sloppy(),
            may_await_all,
            has_awaited_all: config.awaits_all(),
            operation,
            reply_to,
            next_write,
        });
        in_flight.set_fallback_timer(id, out);
        in_flight.deadline_timer = self.deadlines.start(id, out.now + config.deadline, out);
        let repeated = self.in_flight.insert(id, in_flight);
        debug_assert!(repeated.is_none(), "a repeated ID is refused");
        *self.stages.entry(stage).or_default() += 1;
        self.progress(id, out);
    }

    /// Ends an answered request as if its deadline had passed. A dead replica keeps every request
    /// in flight for that long, which would otherwise cap the request rate.
    fn displace_answered(&mut self, out: &mut Outbox<'_>) {
        let mut oldest = self.in_flight.iter().take(DISPLACEMENT_SCAN_MAX);
        if let Some((&id, _)) = oldest.find(|(_, in_flight)| in_flight.answered) {
            self.finish(id, out);
        }
    }

    /// Sends the first messages of a request and returns its state, or `None` for a racing write whose
    /// dot would come from another node.
    fn dispatch(
        &self,
        id: RequestId,
        command: Command,
        config: RequestConfig,
        quorum: Quorum,
        view: ClusterView<'_>,
        out: &mut Outbox<'_>,
    ) -> Option<Operation> {
        let stage = view.layout.stage();
        let (key, context, value) = match command {
            Command::Get { key } => {
                let held_back = self.held_back(id, config, &quorum, out);
                let mut get = Get::begin(id, stage, key, quorum, &config, held_back, out);
                if config.awaits_all() {
                    get.await_replicas(|node| (view.health)(node) != Health::Down);
                    out.set_timer(TimerId::Hedge(id), out.now + config.patience());
                }
                return Some(Operation::Get(get));
            }
            Command::Put {
                key,
                context,
                value,
            } => (key, context, Some(value)),
            Command::Delete { key, context } => (key, context, None),
        };
        let rank = |node| (self.unresponsive.contains(&node), node != out.id);
        let candidates = dot_issuers(&quorum, view, &key, config.is_sloppy(), rank);
        // Racing puts replace each other only because each one's dot is assigned here, in the same step in
        // which it reads this node's record. With another issuer, they would become siblings.
        if config.round.is_racing() && candidates.first().is_some_and(|it| it.0 != out.id) {
            return None;
        }
        let to_issuer = |(node, intended)| DotIssuer {
            node,
            intended,
            generation: self.generations.get(&node).copied().unwrap_or_default(),
        };
        let issuers = candidates.into_iter().map(to_issuer).collect();
        let write = new_version(context, value, &config, view.settings);
        let put = Put::begin(id, stage, key, write, quorum, issuers, out);
        Some(Operation::Put(put))
    }

    /// Sets the hedge timer and returns the slower replicas to hold back until it fires. Returns
    /// none if the read is not hedged.
    fn held_back(
        &self,
        id: RequestId,
        config: RequestConfig,
        quorum: &Quorum,
        out: &mut Outbox<'_>,
    ) -> Vec<NodeId> {
        let has_spare = quorum.voters().count() > quorum.needed() as usize;
        if config.hedge_percentile == 0 || !has_spare {
            return Vec::new();
        }
        let Some(delay) = self.latencies.percentile(config.hedge_percentile) else {
            return Vec::new();
        };
        out.set_timer(TimerId::Hedge(id), out.now + delay);
        let mut nodes: Vec<NodeId> = quorum.voters().collect();
        self.latencies.fastest_first(&mut nodes);
        nodes.split_off(quorum.needed() as usize)
    }

    /// Extends a slow read to its remaining replicas or, if it awaits them all, lets it proceed
    /// with a quorum.
    pub(crate) fn handle_hedge_timeout(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        let Some(in_flight) = self.in_flight.get_mut(&id) else {
            return;
        };
        if in_flight.ask_held_back(id, out) {
            in_flight.set_fallback_timer(id, out);
        } else if in_flight.has_awaited_all
            && let Operation::Get(get) = &mut in_flight.operation
        {
            get.stop_awaiting(id, in_flight.stage, out);
            self.progress(id, out);
        }
    }

    /// Handles a replica's reply. Replies to finished requests are not counted.
    pub(crate) fn handle_reply(
        &mut self,
        from: NodeId,
        id: RequestId,
        reply: Reply,
        out: &mut Outbox<'_>,
    ) {
        if matches!(reply, Reply::Stored) {
            self.unresponsive.remove(&from);
        }
        if let Reply::Refused(refusal) = reply {
            return self.handle_refusal(from, id, refusal, out);
        }
        let Some(in_flight) = self.in_flight.get_mut(&id) else {
            return;
        };
        let accepted = !matches!(reply, Reply::Declined);
        // This node has declined to assign the dot of a racing put. See `dispatch`.
        if !accepted
            && in_flight.config.round.is_racing()
            && in_flight.operation.pending_issuer() == Some(from)
        {
            return self.handle_refusal(from, id, Refusal::Unordered, out);
        }
        let is_read = matches!(
            (&reply, &in_flight.operation),
            (Reply::Record(_), Operation::Get(_))
        );
        if is_read && in_flight.config.hedge_percentile > 0 {
            self.latencies
                .add(from, out.now.since(in_flight.started_at));
        }
        let stage = in_flight.stage;
        let held_back = in_flight.operation.has_uncontacted_replicas();
        let is_counted = in_flight
            .operation
            .handle_reply(id, stage, from, reply, out);
        if held_back && !in_flight.operation.has_uncontacted_replicas() {
            in_flight.set_fallback_timer(id, out);
        }
        if is_counted && in_flight.answered {
            out.trace(|| Event::RepliedLate { request: id, from });
        } else if is_counted && accepted {
            let quorum = in_flight.operation.quorum();
            out.trace(|| Event::Replied {
                request: id,
                from,
                counted: quorum.counted(),
                needed: quorum.needed(),
            });
        }
        if in_flight.progress(id, out) {
            self.finish(id, out);
        }
    }

    /// Copies a write to the other replicas while this node, which assigned its dot, is still
    /// syncing it. This node's vote counts only after that sync.
    pub(crate) fn handle_local_dot(
        &mut self,
        id: RequestId,
        written: Siblings,
        out: &mut Outbox<'_>,
    ) {
        if let Some(in_flight) = self.in_flight.get_mut(&id)
            && let Operation::Put(put) = &mut in_flight.operation
            && put.pending_issuer() == Some(out.id)
        {
            put.replicate(id, in_flight.stage, out.id, written, out);
            in_flight.set_fallback_timer(id, out);
        }
    }

    /// Contacts one more fallback for each replica that has not replied in time.
    pub(crate) fn handle_fallback_timeout(
        &mut self,
        id: RequestId,
        view: ClusterView<'_>,
        out: &mut Outbox<'_>,
    ) {
        self.mark_issuer_unresponsive(id);
        let Some(in_flight) = self.in_flight.get_mut(&id) else {
            return;
        };
        // An acknowledged write still needs all N copies, but an answered read is done.
        if in_flight.answered && matches!(in_flight.operation, Operation::Get(_)) {
            return;
        }
        if in_flight.ask_held_back(id, out) || in_flight.ask_fallbacks(id, view, out) {
            in_flight.set_fallback_timer(id, out);
        } else {
            in_flight.may_use_fallbacks = false;
            self.progress(id, out);
        }
    }

    /// Ends a request at its deadline, failing it if the client has no response yet.
    pub(crate) fn handle_deadline(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        self.mark_issuer_unresponsive(id);
        if let Some(in_flight) = self.in_flight.get_mut(&id) {
            in_flight.answer_unreachable(id, out);
            self.finish(id, out);
        }
    }

    /// Ends the requests from batches whose deadline is `at`.
    pub(crate) fn handle_shared_deadline(&mut self, at: Instant, out: &mut Outbox<'_>) {
        for id in self.deadlines.sharing(at) {
            // A finished request's ID may be in use again, by a duplicate with a later deadline.
            let timer = self
                .in_flight
                .get(&id)
                .map(|request| request.deadline_timer);
            if timer == Some(TimerId::SharedDeadline(at)) {
                self.handle_deadline(id, out);
            }
        }
    }

    /// Deprioritizes the request's pending dot issuer for later writes. This write is not sent to
    /// another issuer, because it could end up with two dots.
    fn mark_issuer_unresponsive(&mut self, id: RequestId) {
        let in_flight = self.in_flight.get(&id);
        let Some(issuer) = in_flight.and_then(|in_flight| in_flight.operation.pending_issuer())
        else {
            return;
        };
        if self.unresponsive.len() >= TRACKED_PEERS_MAX {
            self.unresponsive.pop_first();
        }
        self.unresponsive.insert(issuer);
    }

    /// Returns whether all requests started before `stage` have finished.
    pub(crate) fn is_drained_before(&self, stage: Stage) -> bool {
        self.stages
            .keys()
            .next()
            .is_none_or(|&oldest| oldest >= stage)
    }

    /// Moves the requests of an abandoned `stage` back to `before`, so that the change that
    /// replaces it waits for them.
    pub(crate) fn reassign_stage(&mut self, stage: Stage, before: Stage) {
        let count = self.stages.remove(&stage).unwrap_or_default();
        if count > 0 {
            *self.stages.entry(before).or_default() += count;
        }
        for in_flight in self.in_flight.values_mut() {
            if in_flight.stage == stage {
                in_flight.stage = before;
            }
        }
    }

    /// Returns the sorted keys of all in-flight requests. O(n log n) for n requests.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let requests = self.in_flight.values();
        let mut keys: Vec<Key> = requests
            .map(|entry| entry.operation.key().clone())
            .collect();
        sorted::sort(&mut keys);
        keys
    }

    /// Returns the number of requests in flight.
    pub(crate) fn len(&self) -> usize {
        self.in_flight.len()
    }

    /// Estimates the memory that a clone allocates.
    pub(crate) fn clone_bytes(&self) -> usize {
        self.len() * size_of::<InFlight>()
    }

    /// Records a replica's generation and resends the write, once per new generation.
    ///
    /// The latest report wins even if it is lower, because a wiped node picks a random generation.
    pub(crate) fn handle_generation_mismatch(
        &mut self,
        node: NodeId,
        id: RequestId,
        generation: u64,
        out: &mut Outbox<'_>,
    ) {
        if self.generations.len() >= TRACKED_PEERS_MAX && !self.generations.contains_key(&node) {
            // Node IDs are never reused, so the lowest is the most likely to have left.
            self.generations.pop_first();
        }
        self.generations.insert(node, generation);
        if let Some(in_flight) = self.in_flight.get_mut(&id)
            && let Operation::Put(put) = &mut in_flight.operation
        {
            put.resend_to_generation(id, in_flight.stage, node, generation, out);
        }
    }

    /// Fails a write that its dot issuer rejected. Nothing was stored.
    fn handle_refusal(
        &mut self,
        from: NodeId,
        id: RequestId,
        refusal: Refusal,
        out: &mut Outbox<'_>,
    ) {
        let in_flight = self.in_flight.get_mut(&id);
        let from_issuer =
            |in_flight: &&mut Box<InFlight>| in_flight.operation.pending_issuer() == Some(from);
        let Some(in_flight) = in_flight.filter(from_issuer) else {
            return;
        };
        in_flight.answer(id, Outcome::Refused(refusal), out);
        self.finish(id, out);
    }

    fn admission_refusal(&self, id: RequestId) -> Option<Refusal> {
        if self.in_flight.contains_key(&id) {
            Some(Refusal::RepeatedId)
        } else if self.in_flight.len() >= REQUESTS_IN_FLIGHT_MAX {
            Some(Refusal::Overloaded)
        } else {
            None
        }
    }

    /// Responds once the quorum is decided, and finishes the request once no replies are
    /// outstanding.
    fn progress(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        let in_flight = self.in_flight.get_mut(&id);
        if in_flight.is_some_and(|in_flight| in_flight.progress(id, out)) {
            self.finish(id, out);
        }
    }

    fn finish(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        let Some(in_flight) = self.in_flight.remove(&id) else {
            return;
        };
        if let Some(count) = self.stages.get_mut(&in_flight.stage) {
            *count -= 1;
            if *count == 0 {
                self.stages.remove(&in_flight.stage);
            }
        }
        self.deadlines.finish(in_flight.deadline_timer, out);
        if in_flight.config.is_sloppy() {
            out.cancel_timer(TimerId::Fallback(id));
        }
        if in_flight.config.hedge_percentile > 0 || in_flight.has_awaited_all {
            out.cancel_timer(TimerId::Hedge(id));
        }
        let stale = in_flight.operation.stale_replicas();
        out.trace(|| Event::Finished {
            request: id,
            behind: stale.clone(),
        });
        match &in_flight.operation {
            Operation::Get(get) => get.repair(id, in_flight.stage, stale, out),
            Operation::Put(put) if put.has_dot() => out.queue_stale_replicas(stale),
            Operation::Put(_) => {}
        }
    }
}

/// Looks up the replicas of `key` on the ring: the first N distinct nodes clockwise from its ring token.
fn replicas(placement: &Placement, key: &Key, config: &RequestConfig) -> PreferenceList {
    let Placement { ring, sizes } = placement;
    let replicas = ring.preference_list(key.token(), sizes.replication);
    match config.n(*sizes) as usize {
        n if n < replicas.len() => replicas.iter().copied().take(n).collect(),
        _ => replicas,
    }
}

/// Returns the replicas that a command goes to, and how many of them must answer.
fn quorum(command: &Command, config: &RequestConfig, view: ClusterView<'_>) -> Quorum {
    let stores = config.round.writes_back() || config.has_write_quorum;
    let (placement, other) = if command.kind() != RequestKind::Get || stores {
        // During a change, a write needs a quorum of the old replicas and one of the new. Reads may
        // switch to the new ones at any moment, or the change may be aborted.
        view.layout.writes()
    } else if config.reads_both_rings {
        let after = view.layout.change().map(|change| &change.after);
        (view.layout.placement(), after)
    } else {
        (view.layout.placement(), None)
    };
    let lookup = |placement: &Placement| {
        let replicas = replicas(placement, command.key(), config);
        let size = config.quorum_size(command.kind(), placement.sizes, replicas.len() as u32);
        (size, replicas)
    };
    let (size, replicas) = lookup(placement);
    match other.map(lookup) {
        Some((other_size, others)) => Quorum::joint((size, &replicas), (other_size, &others)),
        None => Quorum::new(size, &replicas),
    }
}

/// Returns what a write asks its dot issuer to store.
fn new_version(
    mut context: VersionVector,
    value: Option<Value>,
    config: &RequestConfig,
    settings: &Settings,
) -> NewVersion {
    let clock_pairs = match &value {
        // A tombstone with a truncated context would let a stale replica's value survive it.
        None => u32::MAX,
        Some(value) if config.is_conditional || value.expires_at().is_some() => {
            settings.clock_pairs.max(STRICT_CLOCK_PAIRS_MIN)
        }
        Some(_) => settings.clock_pairs,
    };
    context.fencing = config.fencing;
    NewVersion {
        context,
        value,
        merge: config.merge,
        clock_pairs,
        // A get must not fail because the key has too many siblings for its confirmation.
        siblings_max: match config.round.confirms_expiry() {
            true => u32::MAX,
            false => settings.siblings_max,
        },
    }
}

fn too_large(command: &Command, settings: &Settings) -> Option<Refusal> {
    let Command::Put { value, .. } = command else {
        return None;
    };
    let bytes = value.bytes().len() as u64;
    let limit = settings.value_bytes_max;
    (bytes > limit).then_some(Refusal::ValueTooLarge { bytes, limit })
}

/// Rejects a request without contacting any replica.
pub(crate) fn refuse(id: RequestId, reply_to: RequestId, refusal: Refusal, out: &mut Outbox<'_>) {
    let outcome = OutcomeSummary::Refused(refusal);
    out.trace(|| Event::Answered {
        request: id,
        outcome,
    });
    out.reply(reply_to, Outcome::Refused(refusal));
}

#[cfg(test)]
mod tests;
