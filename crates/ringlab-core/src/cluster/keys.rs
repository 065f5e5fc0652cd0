//! Reads, writes and lists keys, by the rules in [`api`].

use std::time::{Duration, SystemTime};

use super::driver::CLUSTER_ID;
use super::record::Record;
use super::{Cluster, Route};
use crate::kv::{
    Bytes, Code, Count, Entry, IncrementOptions, ListOptions, Page, ReadOptions, Result,
    TouchOptions, Versions, WriteOptions, Written, system_time, unix_millis,
};
use crate::ring::NodeId;
use crate::store::api::{
    self, ApiError, ApiResult, Deployment, Operation, Presentation, Quorum, Scan, Update,
    suggest_quorum,
};
use crate::store::model::envelope;
use crate::store::model::settings::Merge;
use crate::store::model::version::Siblings;
use crate::store::protocol::{Command, Request};

pub(super) const DEPLOYMENT: Deployment = Deployment::new(CLUSTER_ID, true);

/// # Keys
impl Cluster {
    /// Returns a key's value, or `None` if it is missing or has expired.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::read`], or with [`Code::Siblings`] if the key has siblings. Those arise
    /// only from writes with a context, and from quorums that need not overlap.
    pub fn get(&mut self, key: impl AsRef<[u8]>) -> Result<Option<Bytes>> {
        self.read_record(key.as_ref(), &ReadOptions::new())?.value()
    }

    /// Returns all of a key's values with their metadata, and what a later write needs to replace
    /// them [safely](crate::kv#concurrent-writers).
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid, or fewer than R of its replicas are running.
    pub fn read(&mut self, key: impl AsRef<[u8]>) -> Result<Versions> {
        self.read_with(key, ReadOptions::new())
    }

    /// Like [`Self::read`], with another R or other [options](ReadOptions).
    ///
    /// # Errors
    ///
    /// Fails like [`Self::read`], or if R is out of range.
    pub fn read_with(&mut self, key: impl AsRef<[u8]>, options: ReadOptions) -> Result<Versions> {
        let key = key.as_ref();
        if options.is_confirmed() {
            options.into_operation(key)?;
            return self.read_confirmed(key)?.to_versions();
        }
        self.read_record(key, &options)?.to_versions()
    }

    /// Stores a value in place of whatever the key holds.
    ///
    /// # Errors
    ///
    /// Fails if the key or the value exceeds a [limit](crate::kv), or too few replicas are running.
    /// In the second case, check [`may_be_stored`](crate::kv::Error::may_be_stored).
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<Written> {
        self.put_with(key, value, WriteOptions::new())
    }

    /// Like [`Self::put`], with an expiry, a condition, a context or other [options](WriteOptions).
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`], if an option is invalid, or if the condition does not hold.
    pub fn put_with(
        &mut self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        options: WriteOptions,
    ) -> Result<Written> {
        self.write_record(key.as_ref(), Some(value.as_ref()), options)
            .map(written)
    }

    /// Deletes a key. It is no error if the key is missing.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`].
    pub fn delete(&mut self, key: impl AsRef<[u8]>) -> Result<Written> {
        self.delete_with(key, WriteOptions::new())
    }

    /// Like [`Self::delete`], with a condition, a context or other quorums.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put_with`]. An expiry or a content type is invalid here.
    pub fn delete_with(&mut self, key: impl AsRef<[u8]>, options: WriteOptions) -> Result<Written> {
        self.write_record(key.as_ref(), None, options).map(written)
    }

    /// Returns all keys that start with `prefix`, in byte order.
    ///
    /// # Errors
    ///
    /// Fails if some part of the ring has fewer than R running replicas.
    pub fn list(&self, prefix: impl AsRef<[u8]>) -> Result<Vec<Bytes>> {
        let mut keys = Vec::new();
        let scan = Scan::new(prefix.as_ref().to_vec(), Quorum::default());
        self.visit_listing(&scan, &mut |key, _| {
            keys.push(Bytes::copy_from_slice(key));
            // No number of bytes ends this listing.
            Ok(0)
        })?;
        Ok(keys)
    }

    /// Returns one page of keys with their values. [`ListOptions`] has an example.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::list`], or if an option is invalid.
    pub fn list_page(&self, options: ListOptions) -> Result<Page> {
        let mut entries = Vec::new();
        let cursor = self.visit_page(options, &mut |key, record| {
            let (key, versions) = (Bytes::copy_from_slice(key), record.to_versions()?);
            let bytes = key.len() + versions.context.len() + record.siblings.bytes() as usize;
            entries.push(Entry { key, versions });
            Ok(bytes)
        })?;
        Ok(Page { entries, cursor })
    }

    /// Adds `by` to a counter, and returns the sum. A counter is stored as a decimal integer, a
    /// missing key counts as 0, and the value keeps its deadline.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`], with [`Code::NotAnInteger`] if the key holds something else, and with
    /// [`Code::Overflow`] if the sum's magnitude would reach 2<sup>53</sup>.
    pub fn increment(&mut self, key: impl AsRef<[u8]>, by: i64) -> Result<i64> {
        Ok(self.increment_with(key, by, IncrementOptions::new())?.value)
    }

    /// Like [`Self::increment`], but can make a new counter expire, and also returns the deadline.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::increment`], or if an option is invalid.
    pub fn increment_with(
        &mut self,
        key: impl AsRef<[u8]>,
        by: i64,
        options: IncrementOptions,
    ) -> Result<Count> {
        self.route.clear();
        let increment = options.into_increment(key.as_ref(), by)?;
        let update = self.run_update(Update::increments(vec![increment]))?;
        Ok(update.into_counts().remove(0)?.into())
    }

    /// Makes a key's value expire after `ttl`, rounded up to whole seconds, without changing the value.
    /// Returns the new deadline, or `None` if the key is missing.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`], if `ttl` is out of range, or with [`Code::Conflict`] if the key has
    /// siblings.
    pub fn touch(&mut self, key: impl AsRef<[u8]>, ttl: Duration) -> Result<Option<SystemTime>> {
        self.touch_with(key, ttl, TouchOptions::new())
    }

    /// Like [`Self::touch`], with other quorums.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::touch`], or if an option is invalid.
    pub fn touch_with(
        &mut self,
        key: impl AsRef<[u8]>,
        ttl: Duration,
        options: TouchOptions,
    ) -> Result<Option<SystemTime>> {
        self.route.clear();
        let touch = options.into_touch(key.as_ref(), ttl)?;
        let update = self.run_update(Update::touch(touch))?;
        Ok(update.expires_at().and_then(system_time))
    }

    /// Returns the nodes that served the latest read or write of a key, even if that failed. Returns
    /// `None` if it reached no coordinator.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
    /// cluster.crash("a")?;
    /// cluster.put("user:42", "ada")?;
    /// let route = cluster.last_route().expect("the put reached a node");
    /// assert_ne!(route.coordinator, "a");
    /// assert_eq!(route.replicas.len(), 2);
    /// # Ok::<(), ringlab::kv::Error>(())
    /// ```
    #[must_use]
    pub fn last_route(&self) -> Option<&Route> {
        self.route.name_with(&self.ring)
    }

    /// Adds the options with which a failed `operation` would find its quorum.
    pub(super) fn advise(&self, error: ApiError, operation: &Operation) -> ApiError {
        let is_running = |id| self.driver.nodes().contains_key(&id);
        suggest_quorum(error, operation, &self.placement, is_running)
    }

    /// Even without other writers this can take several rounds, because the check of the condition
    /// can find a failed write that the read has missed.
    fn run_update(&mut self, mut update: Update) -> ApiResult<Update> {
        while let Some(operation) = update.operation() {
            // An update uses no contexts, which take long to encode.
            match operation {
                Operation::Read(key, quorum) => {
                    let record = self.request(DEPLOYMENT.read_request(key, *quorum)?)?;
                    update.on_read(&api::Versions::without_context(&record)?)?;
                }
                Operation::Write(write) => {
                    let request = DEPLOYMENT.write_request(write);
                    let record = request.and_then(|request| self.write(request));
                    let written = record.map(|record| api::Written::deadline_only(write, &record));
                    update.on_write(written)?;
                }
            }
        }
        Ok(update)
    }

    #[cfg(feature = "serde")]
    pub(super) fn fetch(&mut self, key: &[u8], quorum: Quorum) -> ApiResult<api::Versions> {
        let record = self.request(DEPLOYMENT.read_request(key, quorum)?)?;
        DEPLOYMENT.versions(key, &record)
    }

    /// Carries out a put or a delete, and returns the key's record.
    pub(super) fn write(&mut self, request: Request) -> ApiResult<Siblings> {
        if self.settings.merge == Merge::LastWriterWins {
            // The clock decides which write is the last, so no two may share an instant.
            self.driver.run_for(Duration::from_millis(1));
        }
        let key = request.command().key().clone();
        let mut bytes = key.bytes().len();
        match request.command() {
            Command::Put { value, .. } => {
                if request.ttl().is_some() || value.expires_at().is_some() {
                    self.clock.check_lifetime()?;
                }
                bytes += envelope::decode(value.bytes()).map_or(0, |(_, bytes)| bytes.len());
            }
            Command::Delete { context, .. } => self.check_delete(&key, context)?,
            Command::Get { .. } => {}
        }
        let record = self.request(request);
        #[cfg(feature = "serde")]
        let record = record.map(|record| self.forget_superseded(&key, record));
        self.collect_after_write(bytes, record.as_ref().ok());
        record
    }

    /// Reads the next page of a scan, in the order of the ring.
    #[cfg(feature = "serde")]
    pub(super) fn scan_stored(&self, scan: &Scan) -> ApiResult<api::Page> {
        let plan = api::ScanPlan::new(scan, &self.placement)?;
        let mut slices = Vec::new();
        for (id, tokens) in plan.sources() {
            if let Some(node) = self.driver.nodes().get(&id) {
                slices.extend(api::Slice::read(
                    node,
                    self.version,
                    &self.placement,
                    &tokens,
                    &scan.prefix,
                )?);
            }
        }
        plan.merge(slices, self.presentation())
    }

    pub(super) fn presentation(&self) -> Presentation {
        Presentation {
            deployment: DEPLOYMENT,
            merge: self.settings.merge,
            unix_millis: unix_millis(self.now()),
        }
    }

    /// Replaces the error of a lost quorum with one that names the nodes among `replicas` that it lacks.
    pub(super) fn explain(&self, error: ApiError, replicas: &[NodeId]) -> ApiError {
        if error.code != Code::QuorumUnreachable {
            return error;
        }
        let mut crashed = replicas.to_vec();
        crashed.retain(|id| self.crashed.contains_key(id));
        let message = if crashed.is_empty() {
            "too few replicas are ready for a quorum; let them catch up with `advance`".into()
        } else {
            let remedy = self.restart_advice(&crashed);
            format!("too few replicas are running for a quorum: {remedy}")
        };
        error.code.error(message).uncertain_if(error.may_be_stored)
    }
}

/// Converts the result of [`Cluster::write_record`].
fn written(record: Option<Record>) -> Written {
    let (context, etag) = (None, None);
    record.map_or(Written { context, etag }, |record| record.to_written())
}
