//! Records the cluster as a user's request finds it.

use super::health::HealthCache;
use super::{hints, ownership, sample};
use crate::lab::protocol::Moment;
use crate::lab::run::Run;

/// Returns the present as a moment of the latest request, if there is one. The first moment of a request
/// takes as long as drawing a sample.
pub(in crate::lab) fn record(run: &Run) -> Option<Moment> {
    let (engine, mut health) = (&run.engine, HealthCache::default());
    let copies = run.copies.followed(engine)?;
    let (nodes, last_entry) = (engine.table(), run.history.entries().last()?.id);
    // A large set of keys is slow to sample, and its sample does not show what became of single keys.
    let is_reusable = |it: &&Moment| {
        let is_partial = (it.sample.keys.len() as u64) < it.sample.total_keys;
        is_partial && it.last_entry == last_entry && it.sample.total_keys == nodes.total.keys
    };
    let sample = match run.moments.last().filter(is_reusable) {
        Some(earlier) => earlier.sample.clone(),
        None => sample::draw(run),
    };
    let assessment = health.assess(engine);
    let key_states = sample.keys.iter().map(|key| {
        let mut state = sample::state(engine, key);
        sample::assess_quorums(&mut state, key.token, assessment);
        state
    });
    let key_states = key_states.collect();
    let (mut key, state) = sample::at_token(run, engine.trace()?.token, assessment)?;
    let has_key = std::mem::replace(&mut key.key, copies.key.clone()) == copies.key;
    let running_change = if engine.is_changing() {
        run.history.latest_change().cloned()
    } else {
        None
    };
    Some(Moment {
        nodes,
        change: engine.last_change().cloned(),
        transfer: engine.transfer(),
        ownership: engine.queued().next().map(|_| ownership(engine.rings())),
        last_entry,
        running_change,
        health: health.summarize(run),
        hints: hints(engine),
        sample,
        key_states,
        copies,
        has_key,
        key: (key, state),
    })
}
