//! Describes actions in words.

use ringlab_sim::internal::engine::protocol::{Setting, UndoAction};

use crate::format::text::{key, list, plural};
use crate::ui::settings::value_text;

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
        &UndoAction::Set(Setting::N, n) => {
            format!("Going to {} of each key", plural(n, "copy", "copies"))
        }
        &UndoAction::Set(setting, value) => format!(
            "Setting {} to {}",
            setting.name(),
            value_text(setting, value)
        ),
        UndoAction::Configure => "Changing the settings".to_owned(),
        UndoAction::Open => "Opening another cluster".to_owned(),
        UndoAction::Load => "Loading keys".to_owned(),
        UndoAction::Put(bytes) => format!("Writing {}", key(bytes)),
        UndoAction::Delete(bytes) => format!("Deleting {}", key(bytes)),
    }
}

/// Describes several actions as the subject of one sentence.
pub(crate) fn describe_all<'a>(actions: impl Iterator<Item = &'a UndoAction>) -> String {
    list(
        actions
            .map(describe)
            .enumerate()
            .map(|(index, mut action)| {
                action[..usize::from(index > 0)].make_ascii_lowercase();
                action
            }),
    )
}
