//! The encoding of settings, in the journal and on the wire.
//!
//! It has the epoch, the number 30, and the first 30 values in id order. Later settings that differ
//! from their defaults follow as (id, value) pairs in id order, so their defaults must never change.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::NodeId;

use super::{Epoch, Setting, SettingError, Settings, VersionedSettings};

/// The number of settings that are encoded without their ids.
const POSITIONAL: usize = 30;

/// An error from decoding settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// The encoding is invalid.
    Malformed,
    /// The encoding is valid, but a setting is not.
    Setting(SettingError),
}

impl VersionedSettings {
    /// Appends the epoch and every setting to `out`. O(settings).
    pub fn encode(&self, out: &mut Vec<u8>) {
        write_varint(out, self.epoch.number);
        write_varint(out, self.epoch.by.0.into());
        write_varint(out, self.epoch.generation);
        write_varint(out, POSITIONAL as u64);
        for setting in Setting::ALL {
            let value = self.settings.get(setting);
            if (setting as usize) < POSITIONAL {
                write_varint(out, value);
            } else if value != setting.default() {
                write_varint(out, setting as u64);
                write_varint(out, value);
            }
        }
    }

    /// Decodes settings written by [`encode`](Self::encode).
    ///
    /// # Errors
    ///
    /// Returns a [`DecodeError`] if the input is malformed, has trailing bytes or contains invalid
    /// settings.
    #[doc(hidden)]
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let reader = &mut Reader::new(bytes);
        let epoch = Epoch {
            number: reader.varint()?,
            by: NodeId(u32::try_from(reader.varint()?).map_err(|_| Malformed)?),
            generation: reader.varint()?,
        };
        if reader.length()? != POSITIONAL {
            return Err(DecodeError::Malformed);
        }
        let mut remaining = Setting::ALL.into_iter();
        let mut values = Vec::new();
        for setting in remaining.by_ref().take(POSITIONAL) {
            values.push((setting, reader.varint()?));
        }
        while !reader.rest().is_empty() {
            let id = reader.varint()?;
            let setting = remaining.find(|&setting| setting as u64 == id);
            values.push((setting.ok_or(Malformed)?, reader.varint()?));
        }
        let settings = Settings::DEFAULT
            .with(&values)
            .map_err(DecodeError::Setting)?;
        Ok(Self { epoch, settings })
    }
}

impl From<Malformed> for DecodeError {
    fn from(Malformed: Malformed) -> Self {
        Self::Malformed
    }
}
