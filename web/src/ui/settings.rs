//! Formats the values of settings.

use ringlab_core::internal::model::Unit;
use ringlab_core::store::model::settings::Setting;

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
    let unit = setting.unit();
    let multiples: &[(u64, &str)] = match unit {
        Unit::Milliseconds => &DURATION_UNITS,
        Unit::Bytes => &SIZE_UNITS,
        _ => &[],
    };
    let fits = |&&(factor, _): &&(u64, &str)| value > 0 && value.is_multiple_of(factor);
    match multiples.iter().find(fits) {
        Some(&(factor, unit)) => format!("{} {unit}", value / factor),
        None => unit.text(value),
    }
}
