//! Parses and describes the cluster's settings.

use ringlab_client::SettingEntry;
use ringlab_core::internal::model::Unit;
use ringlab_core::store::model::settings::{Setting, SettingError, Settings};

pub fn parse_setting(name: &str, text: &str) -> Result<(Setting, u64), SettingError> {
    let setting = Setting::from_name(name)?;
    Ok((setting, setting.parse(text)?))
}

pub(super) fn apply(base: Settings, values: &[(String, String)]) -> Result<Settings, SettingError> {
    let values = values.iter().map(|(name, text)| parse_setting(name, text));
    base.with(&values.collect::<Result<Vec<_>, _>>()?)
}

pub(super) fn entry(setting: Setting, settings: &Settings) -> SettingEntry {
    let format = |value| format_value(setting.unit(), value);
    SettingEntry {
        name: setting.name().to_owned(),
        value: format(settings.get(setting)),
        default: format(setting.default()),
        allowed: match setting.unit() {
            Unit::Choice(options) => options.join(", "),
            _ => format!(
                "{} to {}",
                format(setting.minimum()),
                format(setting.maximum())
            ),
        },
        description: setting.description().to_owned(),
    }
}

/// Formats a value with the largest suffix that represents it exactly.
fn format_value(unit: Unit, value: u64) -> String {
    let scaled = ["d", "h", "min", "s", "GiB", "MiB", "KiB"]
        .into_iter()
        .find_map(|suffix| {
            let size = unit.parse(&format!("1 {suffix}"))?;
            (value > 0 && value.is_multiple_of(size)).then(|| format!("{} {suffix}", value / size))
        });
    scaled.unwrap_or_else(|| unit.text(value))
}

/// Explains an invalid setting, and lists the valid names after an unknown one.
pub fn explain_setting(error: &SettingError) -> String {
    if !matches!(error, SettingError::Unknown { .. }) {
        return error.to_string();
    }
    let names = Setting::ALL.map(Setting::name);
    format!("{error}; the settings are {}", names.join(", "))
}

#[cfg(test)]
mod tests;
