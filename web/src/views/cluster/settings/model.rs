//! View model of the settings panel: groups the settings and formats their values.

use ringlab::store::model::settings::{Row, Setting, TABLE, Unit};

use super::text::GROUPS;
pub use crate::ui::settings::value_text;

#[cfg(test)]
mod tests;

/// Formats a setting's allowed range or its choices.
#[must_use]
pub fn bounds_text(row: &Row) -> String {
    match row.unit {
        Unit::Choice(choices) => choices.join(", "),
        // R and W cannot exceed the number of replicas.
        _ if matches!(row.setting, Setting::R | Setting::W) => "1 – N".to_owned(),
        _ => format!(
            "{} – {}",
            value_text(row.setting, row.least),
            value_text(row.setting, row.most)
        ),
    }
}

/// Returns each group's heading and settings. A new setting joins the group of the one before it.
pub fn groups() -> impl Iterator<Item = (&'static str, &'static [Row])> {
    let end = |index: usize| {
        let next = GROUPS.get(index + 1);
        next.map_or(TABLE.len(), |(first, _)| *first as usize)
    };
    let rows = move |(index, &(first, name)): (usize, &(Setting, &'static str))| {
        (name, &TABLE[first as usize..end(index)])
    };
    GROUPS.iter().enumerate().map(rows)
}
