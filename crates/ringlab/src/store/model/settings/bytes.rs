//! The journal encoding of settings: the epoch, the number of values, then each value in table
//! order.

use crate::codec::{Malformed, Reader, write_number};
use crate::ring::NodeId;

use super::{Adopted, Epoch, SettingError, Settings, TABLE};

/// An error from decoding settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// The encoding is invalid.
    Malformed,
    /// The encoding is valid, but a setting is not.
    Setting(SettingError),
}

impl Adopted {
    /// Appends the epoch and every setting to `out`. O(settings).
    pub fn encode(&self, out: &mut Vec<u8>) {
        write_number(out, self.epoch.number);
        write_number(out, self.epoch.by.0.into());
        write_number(out, self.epoch.life);
        write_number(out, TABLE.len() as u64);
        for row in &TABLE {
            write_number(out, (row.get)(&self.settings));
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
        let number = reader.number()?;
        let by = NodeId(u32::try_from(reader.number()?).map_err(|_| Malformed)?);
        let generation = reader.number()?;
        if reader.length()? != TABLE.len() {
            return Err(DecodeError::Malformed);
        }
        let mut values = Vec::with_capacity(TABLE.len());
        for row in &TABLE {
            values.push((row.setting, reader.number()?));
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
