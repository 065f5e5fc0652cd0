//! Chooses the epoch in which a sequencer starts.

/// A start that cannot read every node skips this fraction of the remaining epochs. The first time,
/// that covers a clock that was some nine years ahead.
const SKIP_DIVISOR: u32 = 8;

/// Returns an epoch above those of all earlier runs, for [`Sequencer::begin_epoch`](super::Sequencer::begin_epoch).
/// A fence from a later epoch would drop the new run's writes.
///
/// `saved` is the last run's [epoch](super::Sequencer::epoch), unless that is lost or may be outdated.
/// Only then is `held` consumed. It yields each node's [`highest_epoch`](crate::store::Node::highest_epoch),
/// or `None` for a node that is down.
#[must_use]
pub fn next_epoch(
    saved: Option<u32>,
    unix_seconds: u64,
    held: impl IntoIterator<Item = Option<u32>>,
) -> u32 {
    // The clock covers a run that could not save its epoch.
    let clock = u32::try_from(unix_seconds).unwrap_or_default();
    if let Some(saved) = saved {
        return clock.max(saved.saturating_add(1));
    }
    let held = Vec::from_iter(held);
    let above = held.iter().flatten().map(|epoch| epoch.saturating_add(1));
    let epoch = above.fold(clock, u32::max);
    match held.contains(&None) {
        // The node that is down may have a fence from a run whose clock was ahead.
        true => epoch + (u32::MAX - epoch) / SKIP_DIVISOR,
        false => epoch,
    }
}
