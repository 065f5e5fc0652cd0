//! Stores the records of a backup or of a saved store directly on their replicas.
//!
//! While every node runs and none holds a hint, the replicas have all versions of a key. A version that
//! supersedes those, and is stored on each of them, needs no coordinator.

use std::time::Duration;

use super::Cluster;
use crate::kv::Result;
use crate::store::api::{ApiError, ApiResult, Object};
use crate::store::backup::Restored;
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::Merge;
use crate::store::model::version::Siblings;
use crate::store::storage::Work;
use crate::store::{Attempt, Node, Request};

impl Cluster {
    /// Adds a key to a new cluster, from a line of [`Self::take_changes`]. The settings' limits do not
    /// apply, because the line was written within those of its time. An expired value counts as a change.
    #[doc(hidden)]
    pub fn load_record(&mut self, encoded_key: &str, line: &[u8]) -> Result<()> {
        let Restored { key, objects } = Restored::from_line(encoded_key, line)?;
        let (key, now) = (
            Key::new(&key).map_err(ApiError::bad_request)?,
            self.unix_millis(),
        );
        let mut values = Vec::new();
        for object in &objects {
            if object.expires_at.is_none_or(|at| at > now) {
                values.push(object.encode()?);
            }
        }
        if values.len() < objects.len() {
            self.changes.note(&key);
        }
        if !values.is_empty()
            && let Some(deadline) = self.place(&key, Siblings::default(), &values).next_expiry()
        {
            self.collector.expect_garbage_at(deadline);
            self.changes.add_first_deadline(&key, deadline);
        }
        Ok(())
    }

    /// Does a slice of the flushes and compactions that loading has left. Returns whether all are done.
    #[doc(hidden)]
    pub fn finish_load(&mut self) -> bool {
        self.driver
            .nodes_mut()
            .all(|node| node.work_after_load() == Work::Idle)
    }

    /// Replaces whatever a key holds. Returns `false`, and does nothing, if a coordinator might decide
    /// otherwise, because a node is away or a limit is reached.
    pub(super) fn replace_directly(&mut self, key: &[u8], object: &Object) -> ApiResult<bool> {
        let (key, value) = (
            Key::new(key).map_err(ApiError::bad_request)?,
            object.encode()?,
        );
        let (settings, bytes) = (self.config.settings(), value.bytes().len());
        if !self.crashed.is_empty()
            || self.driver.nodes().values().any(|node| node.hints() > 0)
            || bytes as u64 > settings.value_bytes_max
        {
            return Ok(false);
        }
        let mut record = Siblings::default();
        for id in self.placement.replicas(key.token()).iter() {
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
        let is_overwrite = !record.is_empty();
        let record = self.place(&key, record, &[value]);
        if is_overwrite {
            self.driver.nodes_mut().for_each(Node::reclaim);
        }
        self.changes.note(&key);
        self.collect_after_write(key.bytes().len() + bytes, Some(&record));
        Ok(true)
    }

    /// Stores `values` as siblings that supersede `record`, and returns the new record.
    fn place(&mut self, key: &Key, mut record: Siblings, values: &[Value]) -> Siblings {
        self.apply_lineage();
        let (replicas, mut context) = (self.placement.replicas(key.token()), record.context());
        for value in values {
            let put = Request::put(key.clone(), value.clone());
            let mut attempt = Attempt::new(put, self.placement.sizes.r);
            context.fencing = self.sequencer.start(&mut attempt).fencing;
            let dot = self.driver.node_mut(replicas[0]).next_dot(&record);
            record.write(dot, context.clone(), Some(value.clone()));
        }
        for &id in replicas.iter() {
            self.driver.node_mut(id).load_record(key, &record);
        }
        record
    }
}
