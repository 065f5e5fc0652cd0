//! View model of the settings panel: groups the settings and formats their values.

use ringlab::store::model::settings::{Row, Setting, TABLE, Unit};

use super::text::GROUPS;

#[cfg(test)]
mod tests;

/// Duration units in milliseconds, largest first.
const DURATION_UNITS: [(u64, &str); 5] = [
    (86_400_000, "d"),
    (3_600_000, "h"),
    (60_000, "min"),
    (1_000, "s"),
    (1, "ms"),
];
/// Size units in bytes, largest first.
const SIZE_UNITS: [(u64, &str); 4] = [
    (1 << 30, "GiB"),
    (1 << 20, "MiB"),
    (1 << 10, "KiB"),
    (1, "B"),
];

/// Formats `value` in the largest unit that divides it, so that the text parses back to the same
/// value.
#[must_use]
pub fn value_text(setting: Setting, value: u64) -> String {
    let row = setting.row();
    let multiples: &[(u64, &str)] = match row.unit {
        Unit::Milliseconds => &DURATION_UNITS,
        Unit::Bytes => &SIZE_UNITS,
        _ => &[],
    };
    let fits = |&&(factor, _): &&(u64, &str)| value > 0 && value.is_multiple_of(factor);
    match multiples.iter().find(fits) {
        Some(&(factor, unit)) => format!("{} {unit}", value / factor),
        None => row.text(value),
    }
}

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
