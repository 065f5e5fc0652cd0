//! Loads the records of a saved store, with the versions that they were saved with.

use super::{Cluster, saved_versions};
use crate::kv::Result;
use crate::store::api::ApiError;
use crate::store::backup::Restored;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::Fencing;
use crate::store::{Attempt, Request};

impl Cluster {
    /// Adds a key to a new cluster, from a record of [`Self::take_changes`]. The settings' limits do not
    /// apply, because the record was written within those of its time. An expired value counts as a change.
    ///
    /// If the record has no versions, its ETag depends on its contents and on `seed`.
    #[doc(hidden)]
    pub fn load_record(&mut self, encoded_key: &str, saved: &[u8], seed: u32) -> Result<()> {
        let (line, digits) = saved_versions::split(saved);
        let Restored { key, objects } = Restored::from_line(encoded_key, line)?;
        let key = Key::new(&key).map_err(ApiError::bad_request)?;
        let mut values = Vec::with_capacity(objects.len());
        for object in &objects {
            values.push(object.encode()?);
        }
        let fencing = values
            .first()
            .and_then(|value| self.fencing_of(&key, value));
        let mut record = saved_versions::decode(digits, &values, fencing)
            .unwrap_or_else(|| saved_versions::derive(line, seed, &values, fencing));
        if record.expire(self.unix_millis()) {
            self.changes.note(&key);
        }
        if record.values().next().is_some() {
            for &id in self.placement.replicas(key.token()).iter() {
                self.driver.node_mut(id).store_record(&key, &record);
            }
        }
        if let Some(deadline) = record.next_expiry() {
            self.collector.expect_garbage_at(deadline);
            self.changes.add_first_deadline(&key, deadline);
        }
        Ok(())
    }

    /// Returns the fencing token that a put would get now.
    fn fencing_of(&mut self, key: &Key, value: &Value) -> Option<Fencing> {
        let put = Request::put(key.clone(), value.clone());
        let mut attempt = Attempt::new(put, self.placement.sizes.r);
        self.sequencer.start(&mut attempt).fencing
    }
}
