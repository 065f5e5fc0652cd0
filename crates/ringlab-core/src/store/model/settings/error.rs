//! Errors from parsing and validating settings. Scenario output depends on their exact wording.

use super::Setting;

/// Maximum number of characters of invalid input to include in an error.
const INPUT_CHARS_MAX: usize = 64;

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
    #[error("{setting}: cannot parse {text:?}; {}", bounds(*.setting))]
    Spelling {
        /// The rejected setting.
        setting: Setting,
        /// The invalid text.
        text: String,
    },
    /// The value is outside the setting's range.
    #[error("{setting} is {}; {}", .setting.unit().text(*.asked), bounds(*.setting))]
    OutOfBounds {
        /// The rejected setting.
        setting: Setting,
        /// The requested value, in the setting's unit.
        asked: u64,
    },
    /// The value is not a power of two.
    #[error("{setting} is {asked}; it must be a power of two")]
    PowerOfTwo {
        /// The rejected setting.
        setting: Setting,
        /// The requested value.
        asked: u64,
    },
    /// The value exceeds a limit imposed by another setting.
    #[error(
        "{setting} is {}; it is at most {}, which is {}{by}",
        .setting.unit().text(*.asked), .setting.unit().text(*.most), relation(*.setting)
    )]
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
    #[error("{setting} is cluster-wide and cannot be set per request")]
    OfTheCluster {
        /// The rejected setting.
        setting: Setting,
    },
}

pub(super) fn excerpt(input: &str) -> String {
    input.chars().take(INPUT_CHARS_MAX).collect()
}

fn bounds(setting: Setting) -> String {
    let [min, max] = [setting.minimum(), setting.maximum()].map(|value| setting.unit().text(value));
    format!("it must be from {min} to {max}")
}

const fn relation(setting: Setting) -> &'static str {
    match setting {
        Setting::ProbeTimeout => "half of ",
        Setting::HintLifetime => "just below ",
        _ => "",
    }
}
