//! The encoding of a configuration, in the journal and on the wire.
//!
//! It has the epoch, the number 30, and the first 30 values in id order. Later settings that differ
//! from their defaults follow as (id, value) pairs in id order, so their defaults must never change.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::NodeId;
use crate::store::model::settings::{DecodeError, Epoch, SettingError};

use super::{Config, FIELDS, Parameter, VersionedConfig};

impl VersionedConfig {
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        write_varint(out, self.epoch.number);
        write_varint(out, self.epoch.by.0.into());
        write_varint(out, self.epoch.life);
        write_varint(out, FIELDS as u64);
        for parameter in Parameter::all() {
            let value = self.config.get(parameter);
            if parameter.index() < FIELDS {
                write_varint(out, value);
            } else if value != parameter.default() {
                write_varint(out, parameter.index() as u64);
                write_varint(out, value);
            }
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let reader = &mut Reader::new(bytes);
        let epoch = Epoch {
            number: reader.varint()?,
            by: NodeId(u32::try_from(reader.varint()?).map_err(|_| Malformed)?),
            life: reader.varint()?,
        };
        if reader.length()? != FIELDS {
            return Err(DecodeError::Malformed);
        }
        let mut parameters = Parameter::all();
        let mut values = Vec::new();
        for parameter in parameters.by_ref().take(FIELDS) {
            values.push((parameter, reader.varint()?));
        }
        while !reader.rest().is_empty() {
            let id = reader.varint()?;
            let parameter = parameters.find(|parameter| parameter.index() as u64 == id);
            values.push((parameter.ok_or(Malformed)?, reader.varint()?));
        }
        let config = Config::default().with(&values);
        let config =
            config.map_err(|error| DecodeError::Setting(SettingError::from_config(error)))?;
        Ok(Self { epoch, config })
    }
}
