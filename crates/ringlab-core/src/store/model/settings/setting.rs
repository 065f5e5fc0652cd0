//! Looks up a setting's entry in the table, and parses and validates its values.

use std::fmt;

use super::error::excerpt;
use super::table::DEFINITIONS;
use super::{Setting, SettingError, Unit};

impl Setting {
    /// Looks up a setting by name.
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::Unknown`] if there is no such setting.
    pub fn from_name(name: &str) -> Result<Self, SettingError> {
        let setting = Self::ALL.into_iter().find(|setting| setting.name() == name);
        setting.ok_or_else(|| SettingError::Unknown {
            name: excerpt(name),
        })
    }

    /// Parses and validates a value. See [`Unit::parse`] for the syntax.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::store::model::settings::Setting;
    /// assert_eq!(Setting::HintLifetime.parse("3 h"), Ok(10_800_000));
    /// assert!(Setting::HintLifetime.parse("0 h").is_err());
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::Spelling`] if `text` cannot be parsed, or any error from
    /// [`Setting::check`].
    pub fn parse(self, text: &str) -> Result<u64, SettingError> {
        let value = self
            .unit()
            .parse(text)
            .ok_or_else(|| SettingError::Spelling {
                setting: self,
                text: excerpt(text),
            })?;
        self.check(value)?;
        Ok(value)
    }

    /// Checks that `value` is valid for this setting, ignoring other settings.
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::OutOfBounds`] if the value is out of range, or
    /// [`SettingError::PowerOfTwo`] if it must be a power of two and is not.
    pub fn check(self, value: u64) -> Result<(), SettingError> {
        let (setting, asked) = (self, value);
        if !(self.minimum()..=self.maximum()).contains(&value) {
            return Err(SettingError::OutOfBounds { setting, asked });
        }
        if self == Self::BucketCount && !value.is_power_of_two() {
            return Err(SettingError::PowerOfTwo { setting, asked });
        }
        Ok(())
    }

    /// Returns the name that operators use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        DEFINITIONS[self as usize].name
    }

    /// Returns the unit of the value.
    #[must_use]
    #[doc(hidden)]
    pub const fn unit(self) -> Unit {
        DEFINITIONS[self as usize].unit
    }

    /// Returns the minimum value.
    #[must_use]
    pub const fn minimum(self) -> u64 {
        DEFINITIONS[self as usize].min
    }

    /// Returns the maximum value. Another setting may impose a lower limit.
    #[must_use]
    pub const fn maximum(self) -> u64 {
        DEFINITIONS[self as usize].max
    }

    /// Returns the default value.
    #[must_use]
    pub const fn default(self) -> u64 {
        DEFINITIONS[self as usize].default
    }

    /// Returns a one-line description.
    #[must_use]
    pub const fn description(self) -> &'static str {
        DEFINITIONS[self as usize].description
    }

    /// Returns the source of the default: a paper, another system or a short rationale.
    #[must_use]
    pub const fn source(self) -> &'static str {
        DEFINITIONS[self as usize].source
    }

    /// Returns whether the setting is part of the layout, and so changes in stages as membership
    /// does.
    #[must_use]
    pub const fn is_layout_setting(self) -> bool {
        matches!(self, Self::N | Self::R | Self::W | Self::Spread)
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
