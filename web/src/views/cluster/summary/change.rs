//! Describes a membership change and its cost.

use ringlab_sim::internal::engine::protocol::{Cause, ChangeReport, Setting, UndoAction};

use crate::engine::state::EngineState;
use crate::format::numbers::{bytes, count, percent, percent_of};
use crate::format::text::plural;
use crate::history::Change;
use crate::history::actions::describe_all;
use crate::views::cluster::nodes::current::has_switched;

/// Returns the report of the last change. One that set N along with R and W is named after N.
pub(crate) fn latest(state: &EngineState) -> Option<ChangeReport> {
    let mut report = state.change.get()?.clone();
    if let (UndoAction::Configure, Some(change)) =
        (&report.action, Change::last_of_layout(state.entries()))
        && let Cause::Copies(copies) = change.after.cause
    {
        report.action = UndoAction::Set(Setting::N, copies.into());
    }
    if has_switched(state) {
        // The picture already has the keys on their new nodes.
        report.ended.get_or_insert(state.now);
    }
    Some(report)
}

/// States what the change has cost, or will cost if it has not finished.
/// `merged` are the blocked changes that it includes.
pub(crate) fn cost(change: &ChangeReport, merged: &[UndoAction], has_copies: bool) -> String {
    let action = describe_all(merged.iter().chain([&change.action]));
    let is_done = change.ended.is_some();
    let copies = plural(change.to_copy.keys, "copy", "copies");
    let (keys, share) = (
        plural(change.moved.keys, "key", "keys"),
        percent_of(change.moved.keys, change.total.keys),
    );
    match (
        has_copies || change.moved.keys == 0,
        change.to_copy.keys,
        is_done,
    ) {
        (true, 0, true) => format!("{action} transferred no copies."),
        (true, 0, false) => format!("{action} will transfer no copies."),
        (true, _, true) => format!("{action} transferred {copies}."),
        (true, _, false) => format!("{action} will transfer {copies}."),
        (.., true) => format!("{action} changed the primary of {keys} ({share})."),
        (.., false) => format!("{action} will change the primary of {keys} ({share})."),
    }
}

/// States the keys that get a new primary, which is the second figure if keys have several copies.
pub(crate) fn primaries(change: &ChangeReport) -> Option<String> {
    let verb = change.ended.map_or("will change", |_| "changed");
    (change.moved.keys > 0).then(|| {
        format!(
            "It {verb} the primary of {}.",
            plural(change.moved.keys, "key", "keys")
        )
    })
}

/// Describes the data that was, or may have been, lost with replaced nodes, once the change has ended.
pub(crate) fn data_loss(change: &ChangeReport) -> Option<String> {
    let loss = change.ended.and(change.possible_loss)?;
    let certain = format!("{} of the ring lost every replica.", percent(loss.of_all));
    let possible = format!(
        "Recent writes may be lost in {} of the ring.",
        percent(loss.of_a_quorum)
    );
    Some(match (loss.of_all > 0.0, loss.of_a_quorum > 0.0) {
        (true, true) => format!("{certain} {possible}"),
        (true, false) => certain,
        (false, true) => possible,
        (false, false) => "No data was lost.".to_owned(),
    })
}

/// Explains any traffic beyond the new copies.
pub(crate) fn extra_traffic(change: &ChangeReport) -> Option<String> {
    (change.sent.keys > change.to_copy.keys).then(|| {
        format!(
            "Several replicas send each key, in case one missed a write: {} copies ({}) in all.",
            count(change.sent.keys),
            bytes(change.sent.bytes)
        )
    })
}
