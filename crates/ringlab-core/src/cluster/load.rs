//! Stores the records of a backup or of a saved store directly on their replicas.
//!
//! While every node runs and none holds a hint, the replicas have all versions of a key. A version that
//! supersedes those, and is stored on each of them, needs no coordinator.

use std::time::Duration;

use super::{Cluster, saved_versions};
use crate::kv::Result;
use crate::store::api::{ApiError, ApiResult, Object};
use crate::store::backup::Restored;
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::Merge;
use crate::store::model::version::{Fencing, Siblings};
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
            self.place(&key, &record);
        }
        if let Some(deadline) = record.next_expiry() {
            self.collector.expect_garbage_at(deadline);
            self.changes.add_first_deadline(&key, deadline);
        }
        Ok(())
    }

    /// Replaces whatever a key holds. Returns `false`, and does nothing, if a coordinator might decide
    /// otherwise, because a node is away or a limit is reached.
    pub(super) fn replace_directly(&mut self, key: &[u8], object: &Object) -> ApiResult<bool> {
        let (key, value) = (
            Key::new(key).map_err(ApiError::bad_request)?,
            object.encode()?,
        );
        let (settings, bytes) = (self.config.settings(), value.bytes().len());
        if !self.replicas_have_every_version() || bytes as u64 > settings.value_bytes_max {
            return Ok(false);
        }
        let mut record = Siblings::default();
        let replicas = self.placement.replicas(key.token());
        for id in replicas.iter() {
            let stored = self.driver.nodes()[id].storage().try_get(&key);
            record.join(&stored.expect("a disk in memory cannot fail"));
        }
        if record.context().len() >= settings.clock_pairs as usize {
            return Ok(false);
        }
        if settings.merge == Merge::LastWriterWins {
            // Counters are then timestamps, and must not get ahead of the clock.
            self.driver.run_for(Duration::from_micros(1));
        }
        self.apply_lineage();
        let mut context = record.context();
        context.fencing = self.fencing_of(&key, &value);
        let dot = self.driver.node_mut(replicas[0]).next_dot(&record);
        record.write(dot, context, Some(value));
        self.place(&key, &record);
        let record = self.forget_superseded(&key, record);
        self.changes.note(&key);
        self.collect_after_write(key.bytes().len() + bytes, Some(&record));
        Ok(true)
    }

    /// Returns whether no version is on a crashed node or in a hint.
    pub(super) fn replicas_have_every_version(&self) -> bool {
        self.crashed.is_empty() && self.driver.nodes().values().all(|node| node.hints() == 0)
    }

    /// Returns the fencing token that a put would get now.
    fn fencing_of(&mut self, key: &Key, value: &Value) -> Option<Fencing> {
        let put = Request::put(key.clone(), value.clone());
        let mut attempt = Attempt::new(put, self.placement.sizes.r);
        self.sequencer.start(&mut attempt).fencing
    }

    /// Stores `record` on each of its replicas.
    fn place(&mut self, key: &Key, record: &Siblings) {
        for &id in self.placement.replicas(key.token()).iter() {
            self.driver.node_mut(id).load_record(key, record);
        }
    }
}
