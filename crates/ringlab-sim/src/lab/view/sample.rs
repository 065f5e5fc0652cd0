//! Samples the keys, and follows them by reading them straight from the nodes.

use ringlab_core::internal::node::Health;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{Ring, TokenRange};
use ringlab_core::store::model::pair::Key;

use crate::engine::protocol::Snapshot;
use crate::engine::{COORDINATOR, Engine, modulo_owners};
use crate::lab::protocol::{KeyReplicas, KeySample, KeyState, SampledKey};
use crate::lab::run::Run;
use crate::lab::sampling::{select, stride};

/// The sample that the caller already has, and the state of its keys.
#[derive(Debug, Default)]
pub(super) struct SampleCache {
    sample: Option<KeySample>,
    states: Vec<KeyState>,
    /// The number of lost keys when the sample was drawn.
    lost_keys: u64,
}

impl SampleCache {
    /// Returns the sample if it is new, and the state of each of its keys.
    pub(super) fn update(
        &mut self,
        run: &Run,
        snapshot: &Snapshot,
        health: &Health,
        followed: Option<&KeyReplicas>,
    ) -> (Option<KeySample>, Vec<KeyState>) {
        let engine = &run.engine;
        let (lost_keys, _) = engine.unaccepted_loss();
        let has_loss_changed = std::mem::replace(&mut self.lost_keys, lost_keys) != lost_keys;
        self.sample
            .take_if(|_| snapshot.ring.is_some() || has_loss_changed);
        let is_new = self.sample.is_none();
        let sample = self.sample.get_or_insert_with(|| draw(run));
        // Transfers, faults and repairs all change the node table.
        if is_new || snapshot.nodes.is_some() {
            self.states = sample.keys.iter().map(|key| state(engine, key)).collect();
        }
        for (state, key) in self.states.iter_mut().zip(&sample.keys) {
            if followed.is_some_and(|followed| followed.key == key.key) {
                *state = self::state(engine, key);
            }
            assess_quorums(state, key.token, health);
        }
        (is_new.then(|| sample.clone()), self.states.clone())
    }
}

/// Draws a sample of the keys with their current replicas.
pub(super) fn draw(run: &Run) -> KeySample {
    let engine = &run.engine;
    let mut sample = primaries(engine, engine.rings());
    for key in &mut sample.keys {
        place(run, key);
        for &node in key.former.iter().filter(|&&node| engine.is_dead(node)) {
            if !sample.dead.contains(&node) {
                sample.dead.push(node);
            }
        }
    }
    let is_complete = sample.keys.len() as u64 == sample.total_keys;
    if is_complete {
        // The nodes count their copies of a deleted key, so the picture needs those too.
        sample
            .keys
            .extend(engine.leftovers().map(|(key, holders)| SampledKey {
                key: key.bytes().to_vec(),
                replicas: holders.to_vec(),
                ..SampledKey::new(key.token(), holders[0], holders[0])
            }));
    }
    sample
}

/// Describes the key at a token like a sampled one. If there is none, its name is empty.
pub(super) fn at_token(run: &Run, token: Token, health: &Health) -> Option<(SampledKey, KeyState)> {
    let engine = &run.engine;
    let (before, after) = engine.rings();
    let to = after.primary(token)?;
    let from = before.and_then(|ring| ring.primary(token));
    let mut key = SampledKey::new(token, from.unwrap_or(to), to);
    let only = TokenRange {
        after: Token(token.0.wrapping_sub(1)),
        to: token,
    };
    key.key = (engine.keys_in(only, 1).pop()).map_or_else(Vec::new, |stored| stored.key);
    place(run, &mut key);
    let mut state = state(engine, &key);
    assess_quorums(&mut state, token, health);
    Some((key, state))
}

/// Fills in a key's replicas before and after the last change.
fn place(run: &Run, key: &mut SampledKey) {
    let engine = &run.engine;
    key.replicas = engine.planned_replicas(key.token);
    let was_absent = (run.history.keys_of_latest_change())
        .is_some_and(|keys| !keys.contains(&key.key, key.token, engine.keyspace()));
    if was_absent && engine.has_switched_reads() {
        // It was put straight on its new owners, and so has not moved.
        key.from = key.to;
        return;
    }
    if let Some(replicas) = engine.previous_replicas(key.token) {
        key.set_former(&replicas);
    }
    key.set_former(&engine.layout().placement().replicas(key.token));
}

pub(super) fn assess_quorums(state: &mut KeyState, token: Token, health: &Health) {
    state.lacks_read_quorum = health.no_read_quorum.contains(token);
    state.lacks_write_quorum = health.no_write_quorum.contains(token);
    state.lacks_quorum = state.lacks_read_quorum || state.lacks_write_quorum;
}

/// Draws a sample with each key's primary on two rings, and no replicas. It examines a bounded
/// number of loaded keys, and O(written keys).
pub(super) fn primaries(engine: &Engine, (before, after): (Option<&Ring>, &Ring)) -> KeySample {
    let locate = |(key, token)| {
        let to = after.primary(token)?;
        let from = before.and_then(|ring| ring.primary(token));
        Some((key, SampledKey::new(token, from.unwrap_or(to), to)))
    };
    let stride = stride(engine.keyspace().len());
    let (names, mut candidates): (Vec<&[u8]>, Vec<_>) =
        engine.keys_by_stride(stride).filter_map(locate).unzip();
    // The coordinator owns no keys, so its id makes the lost ones a stratum of their own.
    let lost = engine.lost_by_stride(stride);
    candidates.extend(lost.map(|(_, token)| SampledKey::new(token, COORDINATOR, COORDINATOR)));
    let modulo = before
        .map(|before| modulo_owners(before, after))
        .filter(|[old, new]| old != new);
    let divisors: Vec<_> = modulo.iter().flatten().map(Vec::len).collect();
    let chosen = select(&candidates, &divisors);
    let (stored, lost) = chosen.split_at(chosen.partition_point(|&index| index < names.len()));
    let keys = stored.iter().map(|&index| SampledKey {
        key: names[index].to_vec(),
        ..candidates[index].clone()
    });
    KeySample {
        total_keys: engine.total_keys(),
        keys: keys.collect(),
        modulo,
        lost: lost.iter().map(|&index| candidates[index].token).collect(),
        lost_names: engine.lost_names(),
        dead: Vec::new(),
    }
}

/// Returns where a key's copies are, apart from its quorum.
pub(super) fn state(engine: &Engine, sampled: &SampledKey) -> KeyState {
    let serving = engine.layout().placement().replicas(sampled.token);
    let key = Key::new(&sampled.key).ok();
    let has_received = |node| {
        let record = key
            .as_ref()
            .and_then(|key| engine.intact_node(node)?.cell(key));
        record.is_some_and(|record| record.values().next().is_some())
    };
    // Every replica starts with the loaded keys, but may have missed one that was stored later.
    let was_written = key
        .as_ref()
        .is_some_and(|key| engine.acknowledged(key).is_some() || engine.has_discrepancy(key))
        || engine.is_loss_accepted(sampled.token).is_some();
    let has_kept = |node| {
        if was_written && serving.contains(&node) {
            has_received(node)
        } else {
            engine.has_data(node)
        }
    };
    let (mut missing, mut gaining, mut received) = (0, 0, 0);
    for (rank, &node) in sampled.replicas.iter().enumerate() {
        let holds = if serving.contains(&node) {
            has_kept(node)
        } else {
            let holds = has_received(node);
            (gaining, received) = (gaining + 1, received + u32::from(holds));
            holds
        };
        missing |= u16::from(!holds) << rank;
    }
    // A key that needs no new copy changes primary at the commit.
    let is_copied = gaining > 0 && received == gaining;
    // A deleted key is drawn where it is, which need not be on its primary.
    let is_leftover = engine
        .leftovers()
        .any(|(key, _)| key.bytes() == sampled.key);
    KeyState {
        is_pending: serving.first() != Some(&sampled.to) && !is_copied && !is_leftover,
        is_on_former: *serving == *sampled.former,
        missing,
        missing_before: (sampled.former.iter().rev())
            .fold(0, |bits, &node| bits << 1 | u16::from(!has_kept(node))),
        ..KeyState::default()
    }
}
