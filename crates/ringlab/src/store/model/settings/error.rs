//! Errors from parsing and validating settings.

use super::Setting;

/// The reason that a setting was rejected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum SettingError {
    /// No setting has this name.
    #[error("unknown setting {name:?}")]
    Unknown {
        /// The requested name.
        name: String,
    },
    /// The text cannot be parsed in the setting's unit.
    #[error("{}: cannot parse {text:?}; {}", .setting.row().name, format_bounds(*.setting))]
    Spelling {
        /// The rejected setting.
        setting: Setting,
        /// The invalid text.
        text: String,
    },
    /// The value is outside the setting's range.
    #[error("{}; {}", format_value(*.setting, *.asked), format_bounds(*.setting))]
    OutOfBounds {
        /// The rejected setting.
        setting: Setting,
        /// The requested value, in the setting's unit.
        asked: u64,
    },
    /// The value is not a power of two.
    #[error("{} is {asked}; it must be a power of two", .setting.row().name)]
    PowerOfTwo {
        /// The rejected setting.
        setting: Setting,
        /// The requested value.
        asked: u64,
    },
    /// The value exceeds a limit imposed by another setting.
    #[error("{}; {}", format_value(*.setting, *.asked), format_limit(*.setting, *.most, *.by))]
    AboveAnother {
        /// The rejected setting.
        setting: Setting,
        /// The requested value, in the setting's unit.
        asked: u64,
        /// The maximum that the other setting allows.
        most: u64,
        /// The setting that imposes the limit.
        by: Setting,
    },
    /// The setting is cluster-wide, so a request cannot override it.
    #[error("{} is cluster-wide and cannot be set per request", .setting.row().name)]
    OfTheCluster {
        /// The rejected setting.
        setting: Setting,
    },
}

fn format_value(setting: Setting, value: u64) -> String {
    let row = setting.row();
    format!("{} is {}", row.name, row.text(value))
}

fn format_bounds(setting: Setting) -> String {
    let row = setting.row();
    let (min, max) = (row.text(row.least), row.text(row.most));
    format!("it must be from {min} to {max}")
}

/// Describes a limit imposed by another setting. Scenario output depends on this exact wording.
fn format_limit(setting: Setting, max: u64, limited_by: Setting) -> String {
    let relation = match setting {
        Setting::ProbeTimeout => "half of ",
        Setting::HintLifetime => "just below ",
        _ => "",
    };
    let (max, other) = (setting.row().text(max), limited_by.row().name);
    format!("it is at most {max}, which is {relation}{other}")
}
