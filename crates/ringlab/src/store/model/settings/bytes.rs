//! The journal encoding of settings: the epoch, the number of values, then each value in table
//! order.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::NodeId;

use super::{Epoch, SettingError, Settings, TABLE, VersionedSettings};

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
        write_varint(out, self.epoch.life);
        write_varint(out, TABLE.len() as u64);
        for row in &TABLE {
            write_varint(out, (row.get)(&self.settings));
        }
    }

    /// Decodes settings written by [`encode`](Self::encode).
    ///
    /// # Errors
    ///
    /// Returns a [`DecodeError`] if the input is malformed, has trailing bytes or contains invalid
    /// settings.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let reader = &mut Reader::new(bytes);
        let number = reader.varint()?;
        let by = NodeId(u32::try_from(reader.varint()?).map_err(|_| Malformed)?);
        let generation = reader.varint()?;
        if reader.length()? != TABLE.len() {
            return Err(DecodeError::Malformed);
        }
        let mut values = Vec::with_capacity(TABLE.len());
        for row in &TABLE {
            values.push((row.setting, reader.varint()?));
        }
        reader.end()?;
        let validated = Settings::DEFAULT.with(&values);
        let settings = validated.map_err(DecodeError::Setting)?;
        let epoch = Epoch {
            number,
            by,
            life: generation,
        };
        Ok(Self { epoch, settings })
    }
}

impl From<Malformed> for DecodeError {
    fn from(Malformed: Malformed) -> Self {
        Self::Malformed
    }
}
