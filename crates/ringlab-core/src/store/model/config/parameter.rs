//! Identifies a setting, and gives access to its entry in the table.

use std::fmt;

use crate::store::model::level::Level;
use crate::store::model::settings::{Setting, TABLE, Unit};

use super::error::excerpt;
use super::table::{COUNT, DEFINITIONS};
use super::{ConfigChange, ConfigError};

/// Identifies a cluster-wide setting.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Parameter(pub(super) u32);

impl Parameter {
    /// Iterates over all settings, in id order.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..COUNT as u32).map(Self)
    }

    /// Looks up a setting by name.
    ///
    /// # Errors
    ///
    /// Returns [`ConfigError::Unknown`] if there is no such setting.
    pub fn from_name(name: &str) -> Result<Self, ConfigError> {
        let parameter = Self::all().find(|parameter| parameter.name() == name);
        parameter.ok_or_else(|| ConfigError::unknown(name))
    }

    /// Parses a value, and checks it without regard to other settings. See [`Unit::parse`] for the
    /// syntax.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed or the value is out of range.
    pub fn parse(self, text: &str) -> Result<u64, ConfigError> {
        let value = self
            .unit()
            .parse(text)
            .ok_or_else(|| ConfigError::Malformed {
                parameter: self,
                text: excerpt(text),
            })?;
        self.check(value)?;
        Ok(value)
    }

    /// Returns the name that operators use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        DEFINITIONS[self.index()].name
    }

    /// Returns the protocol level that every member needs before the setting can change.
    #[must_use]
    pub const fn level(self) -> Level {
        DEFINITIONS[self.index()].level
    }

    /// Returns the unit of the value.
    #[must_use]
    pub const fn unit(self) -> Unit {
        DEFINITIONS[self.index()].unit
    }

    /// Returns the minimum value.
    #[must_use]
    pub const fn min(self) -> u64 {
        DEFINITIONS[self.index()].min
    }

    /// Returns the maximum value. Another setting may impose a lower limit.
    #[must_use]
    pub const fn max(self) -> u64 {
        DEFINITIONS[self.index()].max
    }

    /// Returns the default value.
    #[must_use]
    pub const fn default(self) -> u64 {
        DEFINITIONS[self.index()].default
    }

    /// Returns a one-line description.
    #[must_use]
    pub const fn description(self) -> &'static str {
        DEFINITIONS[self.index()].description
    }

    /// Returns the source of the default: a paper, another system or a short rationale.
    #[must_use]
    pub const fn source(self) -> &'static str {
        DEFINITIONS[self.index()].source
    }

    /// Returns the same setting as a variant of the frozen enum, if it has one.
    #[must_use]
    pub fn setting(self) -> Option<Setting> {
        TABLE.get(self.index()).map(|row| row.setting)
    }

    pub(crate) const fn of(setting: Setting) -> Self {
        Self(setting as u32)
    }

    /// Returns the same change in terms of parameters.
    #[doc(hidden)]
    #[must_use]
    pub fn from_settings(values: &[(Setting, u64)]) -> ConfigChange {
        values
            .iter()
            .map(|&(setting, value)| (Self::of(setting), value))
            .collect()
    }

    /// Returns the id, which is also the position in the table.
    pub(crate) const fn index(self) -> usize {
        self.0 as usize
    }

    pub(in crate::store::model) fn check(self, value: u64) -> Result<(), ConfigError> {
        let parameter = self;
        if !(self.min()..=self.max()).contains(&value) {
            return Err(ConfigError::OutOfRange { parameter, value });
        }
        if self == Self::BUCKET_COUNT && !value.is_power_of_two() {
            return Err(ConfigError::NotPowerOfTwo { parameter, value });
        }
        Ok(())
    }
}

impl From<Setting> for Parameter {
    fn from(setting: Setting) -> Self {
        Self::of(setting)
    }
}

impl fmt::Display for Parameter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Debug for Parameter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
