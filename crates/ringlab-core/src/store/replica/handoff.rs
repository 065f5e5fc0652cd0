//! Hinted handoff (Dynamo, section 4.6).
//!
//! A fallback stores a write for an unreachable replica as a *hint* and delivers it later. The hint
//! is deleted once it is acknowledged or expires. Delivery is idempotent, and the journal preserves
//! hints across restarts. A holder that is leaving passes its hints to *successors*.
//!
//! A hint is an *orphan* if its intended replica no longer owns the key. An orphan is delivered to
//! all current owners but remains a single hint, so membership changes do not multiply hints.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::{SortedMap, SortedSet};
use crate::store::model::pair::Key;
use crate::store::model::settings::{HintSettings, TOMBSTONE_GRACE};
use crate::store::model::version::{Actor, HINT_SINCE_MIN, Siblings};
use crate::store::protocol::layout::{Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, HintId, Message, TimerId};
use crate::store::replica::journal::StoredHint;
use crate::time::Instant;

/// Maximum value bytes that a holder sends to one replica per round, and that a replica accepts
/// from all holders in the same time. The last hint may exceed the limit.
pub(crate) const HINT_BYTES_PER_ROUND_MAX: u64 = 4 << 20;

/// How many times per hint lifetime the journal is compacted to refresh the stored ages.
const AGE_REFRESHES_PER_LIFETIME: u32 = 16;
/// The minimum time between such compactions.
const AGE_REFRESH_INTERVAL_MIN: Duration = Duration::from_secs(1);

/// How many times per lifetime all hints are examined, to find those that will expire next.
const EXPIRY_SCANS_PER_LIFETIME: u32 = 128;

/// Identifies a hint by its key and intended replica.
pub(crate) type HintKey = (Key, NodeId);

/// The hints of one node.
#[derive(Clone, Debug)]
pub(crate) struct Hints {
    holder: NodeId,
    /// Limits on the number, size and lifetime of hints.
    limits: HintSettings,
    /// The minimum time that tombstones are retained.
    tombstone_grace: Duration,
    hints: BTreeMap<HintKey, Hint>,
    ids: BTreeMap<HintId, HintKey>,
    /// The hints that a round visits. The others are [parked](Self::park).
    active: BTreeSet<HintKey>,
    /// The intended replicas of the parked hints, and the stage at which those were parked.
    parked_for: SortedSet<NodeId>,
    parked_at: Option<Stage>,
    /// The hints that were near the end of their lifetime when all were last examined, in order.
    oldest: Vec<HintKey>,
    /// An upper bound on the age of the hints that are not in `oldest`, and the instant at which it
    /// held. `None` forces a new examination.
    age_bound: Option<(Duration, Instant)>,
    bytes: u64,
    /// The source of hint IDs and actors, incremented whenever a hint is created or updated.
    sequence: u64,
    /// The bits in which a hint's actor differs from its first ID.
    actor_mask: u64,
    /// The last hint sent. The next round resumes after it.
    last_sent: Option<HintKey>,
    last_round: Instant,
    timer_is_set: bool,
    received: ReceiveWindow,
}

/// Counts incoming hints during one delivery interval, for rate limiting.
#[derive(Clone, Copy, Debug, Default)]
struct ReceiveWindow {
    /// The index of the interval, counted from time zero.
    window: u64,
    hints: u64,
    bytes: u64,
}

#[derive(Clone, Debug)]
struct Hint {
    /// Changes on every update, so that an old acknowledgement cannot delete newer data.
    id: HintId,
    siblings: Siblings,
    /// The age of the hint's newest write at `since`.
    age: Duration,
    /// The reference point for `age` on this process's clock.
    since: Instant,
    /// The actor for dots assigned in this hint. Each hint has its own, because a fallback deletes
    /// delivered versions, and a later dot of the same actor would appear to cover them.
    actor: Actor,
    /// The nodes most recently asked to take over the hint.
    successors: SortedSet<NodeId>,
    /// The successors that have acknowledged it.
    successor_acks: SortedSet<NodeId>,
    /// The owners that have acknowledged it, if it is an orphan.
    owner_acks: SortedSet<NodeId>,
}

/// Stops restored hints from ageing until the node starts and has a clock.
const NOT_STARTED: Instant = Instant(u64::MAX);

impl Hint {
    fn new(siblings: Siblings, age: Duration, since: Instant, actor: Actor) -> Self {
        Self {
            id: HintId(0),
            siblings,
            age,
            since,
            actor,
            successors: SortedSet::new(),
            successor_acks: SortedSet::new(),
            owner_acks: SortedSet::new(),
        }
    }

    /// Clears the delivery progress so that the hint is sent to every recipient again.
    fn reset_acks(&mut self) {
        self.successors.clear();
        self.successor_acks.clear();
        self.owner_acks.clear();
    }

    /// Returns whether the hint has successors and all of them have acknowledged it.
    fn all_successors_acked(&self) -> bool {
        !self.successors.is_empty()
            && self
                .successors
                .iter()
                .all(|successor| self.successor_acks.contains(successor))
    }

    fn age(&self, now: Instant) -> Duration {
        self.age.saturating_add(now.since(self.since))
    }

    fn to_stored(&self, now: Instant) -> StoredHint {
        StoredHint {
            age: self.age(now),
            siblings: self.siblings.clone(),
        }
    }
}

impl Hints {
    /// Creates an empty hint store for one generation of `holder`.
    pub(crate) const fn new(holder: NodeId, generation: u64) -> Self {
        Self {
            holder,
            limits: HintSettings::DEFAULT,
            tombstone_grace: TOMBSTONE_GRACE,
            hints: BTreeMap::new(),
            ids: BTreeMap::new(),
            active: BTreeSet::new(),
            parked_for: SortedSet::new(),
            parked_at: None,
            oldest: Vec::new(),
            age_bound: None,
            bytes: 0,
            // Start above every ID of earlier generations.
            sequence: generation << 32,
            actor_mask: 0,
            last_sent: None,
            last_round: Instant::ZERO,
            timer_is_set: false,
            received: ReceiveWindow {
                window: 0,
                hints: 0,
                bytes: 0,
            },
        }
    }

    /// Skips past the IDs of earlier generations after a wipe.
    pub(crate) fn start_generation(&mut self, generation: u64) {
        self.sequence = self.sequence.max(generation << 32);
    }

    /// Skips `count` IDs and actors. Call this before restoring any hint.
    pub(crate) const fn skip_ids(&mut self, count: u64) {
        self.sequence += count;
    }

    /// Gives all present and future hints other actors, by flipping the bits of `mask`.
    pub(crate) fn replace_actors(&mut self, mask: u64) {
        self.actor_mask ^= mask;
        for hint in self.hints.values_mut() {
            hint.actor.since ^= mask;
        }
    }

    /// Adds `downtime` to the age of every hint.
    pub(crate) fn age_by(&mut self, downtime: Duration) {
        self.age_bound = None;
        for hint in self.hints.values_mut() {
            hint.age = hint.age.saturating_add(downtime);
        }
    }

    /// Removes all hints as expired, and returns their keys.
    pub(crate) fn expire_all(&mut self, out: &mut Outbox<'_>) -> Vec<HintKey> {
        self.age_by(self.limits.lifetime);
        self.expire(out)
    }

    /// Sets new limits. Hints in excess of the count and size limits are not evicted.
    pub(crate) const fn set_limits(&mut self, limits: HintSettings, tombstone_grace: Duration) {
        self.limits = limits;
        self.tombstone_grace = tombstone_grace;
    }

    /// Restores hints recovered from the journal.
    pub(crate) fn restore(&mut self, stored: BTreeMap<HintKey, StoredHint>) {
        self.age_bound = None;
        for (hint_key, StoredHint { age, siblings }) in stored {
            // Use a new actor, because dots assigned but not synced before the restart are lost.
            let actor = self.next_actor();
            self.sequence += 1;
            let id = HintId(self.sequence);
            self.bytes += siblings.bytes();
            self.ids.insert(id, hint_key.clone());
            self.active.insert(hint_key.clone());
            let hint = Hint::new(siblings, age, NOT_STARTED, actor);
            self.hints.insert(hint_key, Hint { id, ..hint });
        }
    }

    /// Starts ageing the restored hints and schedules their delivery. Downtime counts only if it is
    /// passed to [`Self::age_by`].
    pub(crate) fn start(&mut self, out: &mut Outbox<'_>) {
        for hint in self.hints.values_mut() {
            hint.since = hint.since.min(out.now);
        }
        self.last_round = out.now;
        self.set_timer(out);
    }

    /// Returns a hint in its durable form.
    pub(crate) fn snapshot(&self, hint_key: &HintKey, now: Instant) -> Option<StoredHint> {
        self.hints.get(hint_key).map(|hint| hint.to_stored(now))
    }

    /// Returns all hints in their durable form.
    pub(crate) fn snapshot_all(
        &self,
        now: Instant,
    ) -> impl Iterator<Item = (&HintKey, StoredHint)> {
        let hints = self.hints.iter();
        hints.map(move |(hint_key, hint)| (hint_key, hint.to_stored(now)))
    }

    /// Returns whether the ages stored at `journaled_at` need refreshing. After a restart, hints
    /// resume from their stored ages.
    pub(crate) fn have_aged_since(&self, journaled_at: Instant, now: Instant) -> bool {
        let interval =
            (self.limits.lifetime / AGE_REFRESHES_PER_LIFETIME).max(AGE_REFRESH_INTERVAL_MIN);
        !self.hints.is_empty() && now.since(journaled_at) > interval
    }

    /// Returns the number of hints.
    pub(crate) fn len(&self) -> usize {
        self.hints.len()
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &HintKey> {
        self.hints.keys()
    }

    /// Estimates the memory that a clone allocates.
    pub(crate) fn clone_bytes(&self) -> usize {
        self.len() * size_of::<(HintKey, Hint, HintId, HintKey)>() * 3 / 2
    }

    /// Returns whether any hint matches `predicate`. O(hints).
    pub(crate) fn any(&self, predicate: impl Fn(&HintKey) -> bool) -> bool {
        self.hints.iter().any(|(hint_key, _)| predicate(hint_key))
    }

    /// Returns whether the limits allow another hint.
    pub(crate) fn has_room(&self) -> bool {
        (self.hints.len() as u64) < self.limits.count_max && self.bytes < self.limits.bytes_max
    }

    /// Charges an incoming hint to the rate limit and returns whether it is admitted.
    ///
    /// Per interval, a node accepts as much from all holders together as one may send. Holders
    /// resend whatever is dropped.
    pub(crate) fn admit(&mut self, siblings: &Siblings, now: Instant) -> bool {
        let window = now.0 / self.limits.interval.as_micros() as u64;
        if self.received.window != window {
            self.received = ReceiveWindow {
                window,
                ..ReceiveWindow::default()
            };
        }
        let ReceiveWindow { hints, bytes, .. } = &mut self.received;
        let admitted = *hints < self.limits.per_round && *bytes < HINT_BYTES_PER_ROUND_MAX;
        if admitted {
            *hints += 1;
            *bytes += siblings.bytes();
        }
        admitted
    }

    /// Returns the versions hinted for `intended` and the actor to use for new dots.
    pub(crate) fn record_and_actor(&self, key: &Key, intended: NodeId) -> (Siblings, Actor) {
        match self.hints.get(&(key.clone(), intended)) {
            Some(hint) => (hint.siblings.clone(), hint.actor),
            None => (Siblings::default(), self.next_actor()),
        }
    }

    /// Merges the hints for `key` across all intended replicas.
    pub(crate) fn merged_versions(&self, key: &Key) -> Siblings {
        let mut merged = Siblings::default();
        for (_, hint) in self.hints_for(key) {
            merged.join(&hint.siblings);
        }
        merged
    }

    /// Returns whether one of these versions is also hinted here for another replica. Taking over
    /// the hint would then put two copies on one disk.
    pub(crate) fn has_other_copy(&self, (key, intended): &HintKey, siblings: &Siblings) -> bool {
        let mut others = self
            .hints_for(key)
            .filter(|((_, other), _)| other != intended);
        others.any(|(_, hint)| {
            let mut versions = siblings.versions().iter();
            versions.any(|version| hint.siblings.knows(version.dot))
        })
    }

    fn hints_for(&self, key: &Key) -> impl Iterator<Item = (&HintKey, &Hint)> {
        let (first, last) = (NodeId(0), NodeId(u32::MAX));
        self.hints.range((key.clone(), first)..=(key.clone(), last))
    }

    /// Merges `siblings` into a hint, creating it if needed. `age` is the time they have already
    /// spent with other holders.
    pub(crate) fn insert(
        &mut self,
        hint_key: &HintKey,
        siblings: &Siblings,
        age: Duration,
        out: &mut Outbox<'_>,
    ) {
        let actor = self.next_actor();
        let new = || Hint::new(Siblings::default(), age, out.now, actor);
        let mut hint = self.remove(hint_key).unwrap_or_else(new);
        // The nodes that have acknowledged the hint lack the versions that are added now.
        hint.reset_acks();
        // The newest write gets its full lifetime, even if the existing hint is about to expire.
        hint.age = hint.age(out.now).min(age);
        hint.since = out.now;
        self.sequence += 1;
        hint.id = HintId(self.sequence);
        hint.siblings.join(siblings);
        self.bytes += hint.siblings.bytes();
        debug_assert!(!self.ids.contains_key(&hint.id), "hint IDs are not reused");
        self.ids.insert(hint.id, hint_key.clone());
        self.active.insert(hint_key.clone());
        self.age_bound = Some((self.age_bound_at(out.now).max(hint.age), out.now));
        self.hints.insert(hint_key.clone(), hint);
        out.observe(Event::HintStored {
            intended: hint_key.1,
            hints: self.hints.len() as u64,
        });
        self.set_timer(out);
    }

    /// Takes the hints that only wait for a replica that is down out of the rounds. They return when
    /// it does, or when the stage changes. `settled` is the stage, unless hints may need successors.
    pub(crate) fn park(
        &mut self,
        settled: Option<Stage>,
        is_down: impl Fn(NodeId) -> bool,
        owners: impl Fn(&Key) -> Vec<NodeId>,
    ) {
        let has_replica_returned = || self.parked_for.iter().any(|&node| !is_down(node));
        if settled != self.parked_at || has_replica_returned() {
            self.unpark();
        }
        self.parked_at = settled;
        let has_other_recipients = |hint_key: &HintKey| {
            is_orphan(hint_key, &owners(&hint_key.0)) || !self.hints[hint_key].successors.is_empty()
        };
        let is_waiting = |hint_key: &&HintKey| {
            settled.is_some() && is_down(hint_key.1) && !has_other_recipients(hint_key)
        };
        for hint_key in Vec::from_iter(self.active.iter().filter(is_waiting).cloned()) {
            self.active.remove(&hint_key);
            self.parked_for.insert(hint_key.1);
        }
    }

    fn unpark(&mut self) {
        if !std::mem::take(&mut self.parked_for).is_empty() {
            self.active.extend(self.hints.keys().cloned());
        }
    }

    /// Runs a delivery round and returns the keys of the hints it removed.
    ///
    /// Drops expired hints, then sends a limited number of the rest to their `receivers`, and to
    /// their `successors` if this node must give them up. Later rounds resend unacknowledged hints.
    pub(crate) fn deliver(
        &mut self,
        stage: Stage,
        receivers: impl Fn(&HintKey) -> Vec<NodeId>,
        successors: impl Fn(&HintKey) -> Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) -> Vec<HintKey> {
        self.timer_is_set = false;
        self.slow_ageing_during_change(stage, out.now);
        let expired = self.expire(out);
        // The number and the bytes of the hints that each node has been sent in this round.
        let mut sent = SortedMap::<NodeId, (u64, u64)>::new();
        let mut last_sent = None;
        let mut reassigned = Vec::new();
        for (hint_key, hint) in self.in_delivery_order() {
            let is_unacked = |to: &NodeId| !hint.owner_acks.contains(to);
            let receivers = receivers(hint_key).into_iter().filter(is_unacked);
            let receivers = receivers.map(|to| (to, None));
            let successors = SortedSet::from_iter(successors(hint_key));
            let pending = successors
                .iter()
                .filter(|successor| !hint.successor_acks.contains(successor));
            let pending = pending.map(|&successor| (successor, Some(hint_key.1)));
            for (to, intended) in receivers.chain(pending) {
                let (hints, bytes) = sent.entry(to).or_default();
                // A backlog must not flood a replica that has just returned. The loop goes on,
                // because later hints may be for other nodes.
                if *hints >= self.limits.per_round || *bytes >= HINT_BYTES_PER_ROUND_MAX {
                    continue;
                }
                *hints += 1;
                *bytes += hint.siblings.bytes();
                last_sent = Some(hint_key.clone());
                let message = Message::Hint {
                    hint: hint.id,
                    stage,
                    key: hint_key.0.clone(),
                    siblings: hint.siblings.clone(),
                    intended,
                    age: hint.age(out.now),
                };
                out.send(to, message);
            }
            if successors != hint.successors {
                reassigned.push((hint_key.clone(), successors));
            }
        }
        // The next round starts after this hint, so that hints which are never acknowledged cannot
        // use up every round.
        self.last_sent = last_sent;
        let mut removed = expired;
        for (hint_key, successors) in reassigned {
            if let Some(hint) = self.hints.get_mut(&hint_key) {
                hint.successors = successors;
                // The nodes that had not acknowledged may no longer be successors.
                if hint.all_successors_acked() {
                    removed.push(self.remove_delivered(hint_key, out));
                }
            }
        }
        self.set_timer(out);
        removed
    }

    /// Handles an acknowledgement and returns the hint's key if it was removed.
    ///
    /// A hint is removed once its intended replica, all its successors or, for an orphan, all
    /// owners have stored it. The acknowledgement is ignored if the hint has changed since it was
    /// sent.
    pub(crate) fn handle_ack(
        &mut self,
        from: NodeId,
        hint: HintId,
        owners: impl Fn(&Key) -> Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) -> Option<HintKey> {
        let hint_key = self.ids.get(&hint)?.clone();
        let hint = self.hints.get_mut(&hint_key)?;
        if hint.successors.contains(&from) {
            hint.successor_acks.insert(from);
        }
        // Neither the intended replica nor all successors have the hint. Only an orphan can still
        // be complete, and it needs every owner, because any of them may be the one that lacks the
        // write.
        if from != hint_key.1 && !hint.all_successors_acked() {
            let owners = owners(&hint_key.0);
            if !is_orphan(&hint_key, &owners) || !owners.contains(&from) {
                return None;
            }
            hint.owner_acks.insert(from);
            if !owners.iter().all(|owner| hint.owner_acks.contains(owner)) {
                return None;
            }
        }
        Some(self.remove_delivered(hint_key, out))
    }

    /// Clears all delivery progress after ownership changed, since a successor may now be an owner.
    pub(crate) fn reset_acks(&mut self) {
        self.unpark();
        for hint in self.hints.values_mut() {
            hint.reset_acks();
        }
    }

    /// Returns the orphans whose keys this node now owns and has yet to store locally.
    pub(crate) fn own_orphans(
        &self,
        owners: impl Fn(&Key) -> Vec<NodeId>,
    ) -> Vec<(HintId, Key, Siblings)> {
        let is_own = |hint_key: &&HintKey| {
            let owners = owners(&hint_key.0);
            is_orphan(hint_key, &owners) && owners.contains(&self.holder)
        };
        let own = self
            .active
            .iter()
            .filter(is_own)
            .map(|hint_key| (hint_key, &self.hints[hint_key]));
        let own = own.filter(|(_, hint)| !hint.owner_acks.contains(&self.holder));
        own.map(|(hint_key, hint)| (hint.id, hint_key.0.clone(), hint.siblings.clone()))
            .collect()
    }

    fn remove_delivered(&mut self, hint_key: HintKey, out: &mut Outbox<'_>) -> HintKey {
        self.remove(&hint_key);
        out.observe(Event::HintRemoved {
            intended: hint_key.1,
            hints: self.hints.len() as u64,
        });
        hint_key
    }

    /// Iterates over the active hints once, starting after the last one sent.
    fn in_delivery_order(&self) -> impl Iterator<Item = (&HintKey, &Hint)> {
        let after = match &self.last_sent {
            Some(hint_key) => Bound::Excluded(hint_key),
            None => Bound::Unbounded,
        };
        let tail = self.active.range((after, Bound::Unbounded));
        let head = self
            .active
            .iter()
            .take_while(|&hint_key| Some(hint_key) <= self.last_sent.as_ref());
        tail.chain(head)
            .map(|hint_key| (hint_key, &self.hints[hint_key]))
    }

    /// Slows the ageing of hints during a membership change, when delivery to outgoing owners
    /// pauses.
    ///
    /// Ageing cannot stop entirely, because a partitioned holder may never see the change end. Its
    /// hints must still expire before the tombstone of a later delete can be purged.
    fn slow_ageing_during_change(&mut self, stage: Stage, now: Instant) {
        let since = std::mem::replace(&mut self.last_round, now);
        // At this pace, a whole lifetime takes as long as the tombstones' grace period.
        if stage.step != Step::Released {
            let pace = self.limits.lifetime.div_duration_f64(self.tombstone_grace);
            let uncounted = now.since(since).mul_f64(1.0 - pace.min(1.0));
            for hint in self.hints.values_mut() {
                hint.since = (hint.since + uncounted).min(now);
            }
        }
    }

    fn age_bound_at(&self, now: Instant) -> Duration {
        self.age_bound
            .map_or(Duration::MAX, |(age, at)| age.saturating_add(now.since(at)))
    }

    fn expire(&mut self, out: &mut Outbox<'_>) -> Vec<HintKey> {
        let now = out.now;
        let lifetime = self.limits.lifetime;
        // Examining all hints in every round would be slow with a large backlog. Until the bound
        // reaches the lifetime, only the hints in `oldest` can expire.
        if self.age_bound_at(now) >= lifetime {
            let bound = lifetime - lifetime / EXPIRY_SCANS_PER_LIFETIME;
            let oldest = self.hints.iter().filter(|(_, hint)| hint.age(now) >= bound);
            self.oldest = oldest.map(|(hint_key, _)| hint_key.clone()).collect();
            self.age_bound = Some((bound, now));
        }
        let is_old = |hint_key: &&HintKey| {
            self.hints
                .get(hint_key)
                .is_some_and(|hint| hint.age(now) >= lifetime)
        };
        let old = Vec::from_iter(self.oldest.iter().filter(is_old).cloned());
        for hint_key in &old {
            self.remove(hint_key);
        }
        if !old.is_empty() {
            out.observe(Event::HintsExpired {
                expired: old.len() as u64,
            });
        }
        old
    }

    fn remove(&mut self, hint_key: &HintKey) -> Option<Hint> {
        let hint = self.hints.remove(hint_key)?;
        self.bytes -= hint.siblings.bytes();
        self.ids.remove(&hint.id);
        self.active.remove(hint_key);
        Some(hint)
    }

    fn next_actor(&self) -> Actor {
        Actor {
            node: self.holder,
            // The high bit keeps these actors apart from those of the holder's own records.
            since: HINT_SINCE_MIN | ((self.sequence + 1) ^ self.actor_mask),
        }
    }

    /// Reschedules the next round after the delivery interval changed.
    pub(crate) fn reset_timer(&mut self, out: &mut Outbox<'_>) {
        self.timer_is_set = false;
        self.set_timer(out);
    }

    /// Schedules a delivery round if there are hints and none is scheduled.
    pub(crate) fn set_timer(&mut self, out: &mut Outbox<'_>) {
        if !self.timer_is_set && !self.hints.is_empty() {
            self.timer_is_set = true;
            out.set_timer_with_jitter(TimerId::Hints, self.limits.interval);
        }
    }
}

/// Returns whether the hint's intended replica no longer owns its key. Empty `owners` means that
/// ownership is unknown, and yields `false`.
pub(crate) fn is_orphan(hint_key: &HintKey, owners: &[NodeId]) -> bool {
    !owners.is_empty() && !owners.contains(&hint_key.1)
}

#[cfg(test)]
mod tests;
