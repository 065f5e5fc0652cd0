//! View model of the settings panel: groups the settings and formats their values.

use ringlab_core::store::model::config::Parameter;
use ringlab_core::store::model::settings::Unit;

use super::text::GROUPS;
pub use crate::ui::settings::value_text;

#[cfg(test)]
mod tests;

/// Formats a setting's allowed range or its choices.
#[must_use]
pub fn bounds_text(parameter: Parameter) -> String {
    match parameter.unit() {
        Unit::Choice(choices) => choices.join(", "),
        // R and W cannot exceed the number of replicas.
        _ if matches!(parameter, Parameter::R | Parameter::W) => "1 – N".to_owned(),
        _ => format!(
            "{} – {}",
            value_text(parameter, parameter.min()),
            value_text(parameter, parameter.max())
        ),
    }
}

/// Returns each group's heading, and its settings with their positions in the settings table.
#[must_use]
pub fn groups() -> Vec<(&'static str, Vec<(usize, Parameter)>)> {
    let mut groups: Vec<_> = GROUPS.iter().map(|&(name, _)| (name, Vec::new())).collect();
    let mut group = 0;
    for (position, parameter) in Parameter::all().enumerate() {
        let begun = GROUPS
            .iter()
            .position(|(_, runs)| runs.contains(&parameter));
        group = begun.unwrap_or(group);
        groups[group].1.push((position, parameter));
    }
    groups
}
