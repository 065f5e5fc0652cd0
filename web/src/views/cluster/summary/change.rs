//! Describes a membership change and its cost.

use ringlab_sim::engine::protocol::{ChangeReport, UndoAction};

use crate::ui::numbers::{bytes, count, percent, percent_of, ratio};
use crate::ui::settings::value_text;
use crate::ui::text::{key, plural};

/// Describes an action as the subject of a sentence.
pub(crate) fn describe(action: &UndoAction) -> String {
    let nodes = |count: &u32| plural((*count).into(), "node", "nodes");
    let key = |bytes| key(&String::from_utf8_lossy(bytes));
    match action {
        UndoAction::Add(_, Some(name)) => format!("Adding {name}"),
        UndoAction::Add(count, None) => format!("Adding {}", nodes(count)),
        UndoAction::Remove(_, Some(name)) => format!("Removing {name}"),
        UndoAction::Remove(count, None) => format!("Removing {}", nodes(count)),
        UndoAction::Replace(_, Some(name)) => format!("Replacing {name}"),
        UndoAction::Replace(count, None) => format!("Replacing {}", nodes(count)),
        UndoAction::Reweight(name) => format!("Reweighting {name}"),
        UndoAction::Rezone(name) => format!("Changing the zone of {name}"),
        &UndoAction::Set(setting, value) => format!(
            "Setting {} to {}",
            setting.row().name,
            value_text(setting, value)
        ),
        UndoAction::Configure => "Changing the settings".to_owned(),
        UndoAction::Open => "Opening another cluster".to_owned(),
        UndoAction::Load => "Loading keys".to_owned(),
        UndoAction::Put(bytes) => format!("Writing {}", key(bytes)),
        UndoAction::Delete(bytes) => format!("Deleting {}", key(bytes)),
    }
}

/// States what the change moves, in the past tense once it has finished.
pub(crate) fn cost(change: &ChangeReport) -> String {
    let action = describe(&change.deed);
    let (moves, makes) = if change.ended.is_some() {
        ("moved", "made")
    } else {
        ("moves", "makes")
    };
    match (change.moved.keys, change.to_copy.keys) {
        (0, 0) => format!("{action} {moves} no keys."),
        (0, copies) => format!(
            "{action} {makes} {}.",
            plural(copies, "new copy", "new copies")
        ),
        (keys, _) => format!(
            "{action} {moves} {} ({}).",
            plural(keys, "key", "keys"),
            percent_of(keys, change.total.keys)
        ),
    }
}

/// Returns the fraction of keys that moved, and the baselines that apply to the change.
pub(crate) fn baselines(change: &ChangeReport) -> Vec<(&'static str, f64)> {
    if change.moved.keys == 0 {
        return Vec::new();
    }
    // Modulo hashing ignores weights, so it has no answer to a change that keeps the node count.
    let modulo = change.modulo.filter(|modulo| modulo.keys > 0);
    let loads = [
        ("Keys moved", change.moved),
        ("With perfect balance", change.balance),
    ];
    let loads = loads
        .into_iter()
        .chain(modulo.map(|load| ("With hash mod n", load)));
    loads
        .map(|(label, load)| (label, ratio(load.keys, change.total.keys)))
        .collect()
}

/// Describes the data that was, or may have been, lost with replaced nodes.
pub(crate) fn data_loss(change: &ChangeReport) -> Option<String> {
    let loss = change.bereft?;
    let certain = format!("The data in {} of the ring is lost.", percent(loss.of_all));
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
            "Copies sent: {} ({}), including repeats in case a replica missed a write.",
            count(change.sent.keys),
            bytes(change.sent.bytes)
        )
    })
}
