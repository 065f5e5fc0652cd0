//! Errors from parsing and validating settings.

use crate::store::model::config::{ConfigError, Parameter};

use super::Setting;

/// The reason that a setting was rejected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum SettingError {
    /// No setting has this name.
    #[error("{}", ConfigError::unknown(name))]
    Unknown {
        /// The requested name.
        name: String,
    },
    /// The text cannot be parsed in the setting's unit.
    #[error("{}", ConfigError::Malformed { parameter: Parameter::of(*.setting), text: text.clone() })]
    Spelling {
        /// The rejected setting.
        setting: Setting,
        /// The invalid text.
        text: String,
    },
    /// The value is outside the setting's range.
    #[error("{}", ConfigError::OutOfRange { parameter: Parameter::of(*.setting), value: *.asked })]
    OutOfBounds {
        /// The rejected setting.
        setting: Setting,
        /// The requested value, in the setting's unit.
        asked: u64,
    },
    /// The value is not a power of two.
    #[error("{}", ConfigError::NotPowerOfTwo { parameter: Parameter::of(*.setting), value: *.asked })]
    PowerOfTwo {
        /// The rejected setting.
        setting: Setting,
        /// The requested value.
        asked: u64,
    },
    /// The value exceeds a limit imposed by another setting.
    #[error("{}", ConfigError::Conflict {
        parameter: Parameter::of(*.setting), value: *.asked, max: *.most, limited_by: Parameter::of(*.by),
    })]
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

impl SettingError {
    /// Converts an error. A setting that level 1 lacks is reported as unknown.
    pub(crate) fn from_config(error: ConfigError) -> Self {
        let released = |parameter: Parameter| {
            let name = parameter.name().to_owned();
            parameter.setting().ok_or(Self::Unknown { name })
        };
        let convert = || {
            Ok(match error {
                ConfigError::Unknown { name } => Self::Unknown { name },
                ConfigError::Malformed { parameter, text } => Self::Spelling {
                    setting: released(parameter)?,
                    text,
                },
                ConfigError::OutOfRange { parameter, value } => Self::OutOfBounds {
                    setting: released(parameter)?,
                    asked: value,
                },
                ConfigError::NotPowerOfTwo { parameter, value } => Self::PowerOfTwo {
                    setting: released(parameter)?,
                    asked: value,
                },
                ConfigError::Conflict {
                    parameter,
                    value,
                    max,
                    limited_by,
                } => Self::AboveAnother {
                    setting: released(parameter)?,
                    asked: value,
                    most: max,
                    by: released(limited_by)?,
                },
            })
        };
        convert().unwrap_or_else(|unknown| unknown)
    }
}
