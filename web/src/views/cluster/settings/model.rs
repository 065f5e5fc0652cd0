//! View model of the settings panel: groups the settings and formats their values.

use ringlab_core::internal::model::Unit;
use ringlab_core::store::model::settings::Setting;

use super::text::GROUPS;
pub use crate::ui::settings::value_text;

#[cfg(test)]
mod tests;

/// Formats a setting's allowed range or its choices.
#[must_use]
pub fn bounds_text(setting: Setting) -> String {
    match setting.unit() {
        Unit::Choice(choices) => choices.join(", "),
        // R and W cannot exceed the number of replicas.
        _ if matches!(setting, Setting::R | Setting::W) => "1 – N".to_owned(),
        _ => format!(
            "{} – {}",
            value_text(setting, setting.minimum()),
            value_text(setting, setting.maximum())
        ),
    }
}

/// Returns each group's heading, and its settings with their positions in the settings table.
#[must_use]
pub fn groups() -> Vec<(&'static str, Vec<(usize, Setting)>)> {
    let mut groups: Vec<_> = GROUPS.iter().map(|&(name, _)| (name, Vec::new())).collect();
    let mut group = 0;
    for (position, setting) in Setting::ALL.into_iter().enumerate() {
        let begun = GROUPS.iter().position(|(_, runs)| runs.contains(&setting));
        group = begun.unwrap_or(group);
        groups[group].1.push((position, setting));
    }
    groups
}
