//! Errors from parsing and validating settings. Scenario output depends on their exact wording.

use super::Parameter;

/// Maximum number of characters of invalid input to include in an error.
const INPUT_CHARS_MAX: usize = 64;

/// The reason that a setting was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// No setting has this name.
    #[error("unknown setting {name:?}")]
    Unknown {
        /// The requested name.
        name: String,
    },
    /// The text cannot be parsed in the setting's unit.
    #[error("{parameter}: cannot parse {text:?}; {}", bounds(*.parameter))]
    Malformed {
        /// The rejected setting.
        parameter: Parameter,
        /// The invalid text.
        text: String,
    },
    /// The value is outside the setting's range.
    #[error("{parameter} is {}; {}", .parameter.unit().text(*.value), bounds(*.parameter))]
    OutOfRange {
        /// The rejected setting.
        parameter: Parameter,
        /// The requested value.
        value: u64,
    },
    /// The value is not a power of two.
    #[error("{parameter} is {value}; it must be a power of two")]
    NotPowerOfTwo {
        /// The rejected setting.
        parameter: Parameter,
        /// The requested value.
        value: u64,
    },
    /// The value exceeds a limit imposed by another setting.
    #[error(
        "{parameter} is {}; it is at most {}, which is {}{limited_by}",
        .parameter.unit().text(*.value), .parameter.unit().text(*.max), relation(*.parameter)
    )]
    Conflict {
        /// The rejected setting.
        parameter: Parameter,
        /// The requested value.
        value: u64,
        /// The maximum that the other setting allows.
        max: u64,
        /// The setting that imposes the limit.
        limited_by: Parameter,
    },
}

impl ConfigError {
    pub(in crate::store::model) fn unknown(name: &str) -> Self {
        Self::Unknown {
            name: excerpt(name),
        }
    }
}

pub(super) fn excerpt(input: &str) -> String {
    input.chars().take(INPUT_CHARS_MAX).collect()
}

fn bounds(parameter: Parameter) -> String {
    let [min, max] = [parameter.min(), parameter.max()].map(|value| parameter.unit().text(value));
    format!("it must be from {min} to {max}")
}

const fn relation(parameter: Parameter) -> &'static str {
    match parameter {
        Parameter::PROBE_TIMEOUT => "half of ",
        Parameter::HINT_LIFETIME => "just below ",
        _ => "",
    }
}
