//! Bindings for [`ringlab_core::Cluster`], which the npm package's `src/store/` wraps. The crate
//! `ringlab-browser` links them into an application, so their JavaScript names have a prefix.
//!
//! The package has checked the arguments' types. Reading or building a JavaScript object from here is
//! slow, so each option is a parameter, and the strings and bytes of keys and values pass through the
//! module's memory.

mod arguments;
mod backup;
mod headroom;
mod reply;
mod results;

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use js_sys::{Array, Map};
use ringlab_core::cluster::Moved;
use ringlab_core::internal::api::Surface;
use ringlab_core::kv::{
    Condition, IncrementOptions, ListOptions, ReadOptions, TouchOptions, WriteOptions,
};
use ringlab_core::{Cluster, Node, kv};
use wasm_bindgen::prelude::*;

pub use self::arguments::reserve_arguments;
pub use self::backup::{Export, Import};
pub use self::reply::Reply;
use self::reply::{failure, object, unix_millis};

/// A cluster in memory. Its methods throw an object with `code`, `status`, `message` and `mayBeStored`.
#[wasm_bindgen(js_name = RinglabStore)]
#[derive(Debug)]
pub struct Store(Cluster);

#[wasm_bindgen(js_class = RinglabStore)]
#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails like that of `Cluster`"
)]
#[allow(
    clippy::too_many_arguments,
    reason = "options are faster as parameters"
)]
impl Store {
    /// Starts a cluster from parallel lists that describe its nodes and its settings.
    #[wasm_bindgen(constructor)]
    pub fn new(
        names: Vec<String>,
        weights: Vec<f64>,
        zones: Vec<String>,
        setting_names: Vec<String>,
        setting_values: Vec<String>,
        virtual_nodes: Option<u32>,
        start_millis: Option<f64>,
    ) -> Result<Self, JsValue> {
        let mut builder = Cluster::builder();
        for ((name, weight), zone) in names.into_iter().zip(weights).zip(zones) {
            builder = builder.node(Node::named(name).weight(weight).zone(zone));
        }
        for (name, value) in setting_names.iter().zip(setting_values) {
            builder = builder.setting(name, value);
        }
        if let Some(virtual_nodes) = virtual_nodes {
            builder = builder.virtual_nodes(virtual_nodes);
        }
        // The package moves the clock itself. By default, a virtual one starts in the year 2000.
        builder = builder.start_time(system_time(start_millis.unwrap_or(946_684_800_000.0)));
        builder.build().map(Self).map_err(failure)
    }

    /// Returns an independent copy that tracks no changes, with its clock at `unix_millis` if given.
    #[must_use]
    pub fn copy(&self, unix_millis: Option<f64>) -> Self {
        let mut copy = self.0.clone();
        copy.track_changes(false);
        if let Some(millis) = unix_millis {
            copy.jump_to(system_time(millis));
        }
        Self(copy)
    }

    /// Frees some records of a store that will not be used again. Returns `false` if none were left.
    #[wasm_bindgen(js_name = freeSome)]
    pub fn free_some(&mut self) -> bool {
        self.0.free_some()
    }

    /// Makes later ETags and contexts depend on `seed`.
    pub fn reseed(&mut self, seed: f64) {
        self.0.reseed(seed.to_bits());
    }

    /// Restores saved records. `text` has each key and then its record, with one byte between any two, and
    /// `lengths` has their lengths. The key of a record that cannot be loaded is set in `damage`, to the reason.
    ///
    /// If a record was saved without its versions, its ETag depends on `seed`.
    pub fn load(&mut self, text: &[u8], lengths: &[u32], seed: u32, damage: &Map) {
        let mut start = 0;
        let mut parts = lengths.iter().map(|&length| {
            let part = &text[start..][..length as usize];
            start += part.len() + 1;
            part
        });
        while let (Some(key), Some(record)) = (parts.next(), parts.next()) {
            headroom::reserve();
            let key = String::from_utf8_lossy(key);
            if let Err(error) = self.0.load_record(&key, record, seed) {
                let reason = error.describe(Surface::JavaScript);
                damage.set(&(&*key).into(), &reason.into());
            }
        }
    }

    /// Starts to track changes for [`Self::take_changes`].
    #[wasm_bindgen(js_name = trackChanges)]
    pub fn track_changes(&mut self) {
        self.0.track_changes(true);
    }

    /// Sets each changed key in `changes` to its record, or to `undefined` if it is missing.
    #[wasm_bindgen(js_name = takeChanges)]
    pub fn take_changes(&mut self, changes: &Map) -> Result<(), JsValue> {
        backup::set_records(changes, self.0.take_changes().map_err(failure)?);
        Ok(())
    }

    /// Reads a key. Returns the address of its record.
    ///
    /// In this method and the next five, the parameters of the type `usize` are the lengths of arguments
    /// in the [buffer](reserve_arguments).
    pub fn read(&mut self, key: usize, r: Option<f64>) -> Result<usize, JsValue> {
        let options = ReadOptions::new().set(r.map(count), ReadOptions::r);
        let found = arguments::with([key], |[key]| self.0.read_record(key, &options));
        results::write(|out| out.found(&found?))
    }

    /// Like [`Self::read`], for a watch.
    #[wasm_bindgen(js_name = readWatched)]
    pub fn read_watched(&mut self, key: usize) -> Result<usize, JsValue> {
        let found = arguments::with([key], |[key]| self.0.read_watched(key));
        results::write(|out| out.found(&found?))
    }

    /// Like [`Self::read`], but the state is then as safe as an acknowledged write.
    #[wasm_bindgen(js_name = readConfirmed)]
    pub fn read_confirmed(&mut self, key: usize) -> Result<usize, JsValue> {
        let found = arguments::with([key], |[key]| self.0.read_confirmed(key));
        results::write(|out| out.found(&found?))
    }

    /// Stores a value, or without a content type deletes the key. Returns the address of its record.
    pub fn write(
        &mut self,
        key: usize,
        value: usize,
        content_type: usize,
        context: usize,
        if_match: usize,
        if_absent: bool,
        ttl: Option<u32>,
        expires_at: Option<f64>,
        r: Option<f64>,
        w: Option<f64>,
    ) -> Result<usize, JsValue> {
        headroom::reserve();
        let lengths = [key, value, content_type, context, if_match];
        let written = arguments::with(lengths, |[key, value, content_type, context, if_match]| {
            let condition = match if_match {
                b"" => if_absent.then_some(Condition::Absent),
                b"*" => Some(Condition::Exists),
                etag => arguments::text(etag).map(Condition::Matches),
            };
            let options = WriteOptions::new()
                .set(arguments::text(content_type), WriteOptions::content_type)
                .set(ttl.map(seconds), WriteOptions::ttl)
                .set(expires_at.map(system_time), WriteOptions::expires_at)
                .set(arguments::text(context), WriteOptions::context)
                .set(condition, WriteOptions::condition)
                .set(r.map(count), WriteOptions::r)
                .set(w.map(count), WriteOptions::w);
            let value = (!content_type.is_empty()).then_some(value);
            self.0.write_record(key, value, options)
        });
        results::write(|out| written.map(|record| out.written(record.as_ref())))
    }

    /// Adds to a counter. Returns the address of the count.
    pub fn increment(
        &mut self,
        key: usize,
        by: f64,
        ttl: Option<u32>,
        r: Option<f64>,
        w: Option<f64>,
    ) -> Result<usize, JsValue> {
        let options = IncrementOptions::new()
            .set(ttl.map(seconds), IncrementOptions::ttl)
            .set(r.map(count), IncrementOptions::r)
            .set(w.map(count), IncrementOptions::w);
        headroom::reserve();
        let sum = arguments::with([key], |[key]| {
            self.0.increment_with(key, by as i64, options)
        });
        results::write(|out| sum.map(|sum| out.count(sum)))
    }

    /// Gives a value a new lifetime, and returns its deadline unless the key is missing.
    pub fn touch(
        &mut self,
        key: usize,
        ttl: u32,
        r: Option<f64>,
        w: Option<f64>,
    ) -> Result<Option<f64>, JsValue> {
        let options = TouchOptions::new()
            .set(r.map(count), TouchOptions::r)
            .set(w.map(count), TouchOptions::w);
        let deadline =
            arguments::with([key], |[key]| self.0.touch_with(key, seconds(ttl), options));
        Ok(deadline.map_err(failure)?.map(unix_millis))
    }

    /// Lists one page. Returns the address of its keys, each followed by its record if `with_values`. The
    /// last key is the cursor of the next page, and is empty if there is none.
    pub fn page(
        &self,
        prefix: &[u8],
        start: Option<Vec<u8>>,
        end: Option<Vec<u8>>,
        reverse: bool,
        limit: u32,
        cursor: Option<String>,
        r: Option<f64>,
        with_values: bool,
    ) -> Result<usize, JsValue> {
        let options = ListOptions::new()
            .prefix(prefix)
            .limit(limit)
            .set(start, ListOptions::start)
            .set(end, ListOptions::end)
            .set(reverse.then_some(()), |options, ()| options.reverse())
            .set(cursor, ListOptions::cursor)
            .set(r.map(count), ListOptions::r);
        results::write(|out| {
            let cursor = self.0.visit_page(options, &mut |key, record| {
                let before = out.len();
                out.key(key);
                if with_values {
                    out.found(record)?;
                }
                Ok(out.len() - before)
            })?;
            out.key(cursor.unwrap_or_default().as_bytes());
            Ok(())
        })
    }

    /// Adds a node, and returns `{ keys, copies }`.
    pub fn add(&mut self, name: String, weight: f64, zone: String) -> Result<JsValue, JsValue> {
        counts(self.0.add(Node::named(name).weight(weight).zone(zone)))
    }

    /// Removes a node, and returns `{ keys, copies }`.
    pub fn remove(&mut self, name: &str) -> Result<JsValue, JsValue> {
        counts(self.0.remove(name))
    }

    /// Lists up to `limit` of the latest change's moves.
    #[wasm_bindgen(js_name = lastMoves)]
    pub fn last_moves(&self, limit: f64, reply: &Reply) {
        for step in self.0.last_moves().take(limit as usize) {
            reply.moved(&step.key, step.from, step.to, step.changes_primary);
        }
    }

    /// Stops nodes.
    pub fn crash(&mut self, names: Vec<String>) -> Result<(), JsValue> {
        let names = Vec::from_iter(names.iter().map(String::as_str));
        self.0.crash_all(&names).map_err(failure)
    }

    /// Starts nodes from their disks.
    pub fn restart(&mut self, names: Vec<String>) -> Result<(), JsValue> {
        let names = Vec::from_iter(names.iter().map(String::as_str));
        self.0.restart_all(&names).map_err(failure)
    }

    /// Returns `{ name, weight, zone, isRunning }` for each node.
    #[must_use]
    pub fn nodes(&self) -> Array {
        let nodes = self.0.ring().ring().nodes().map(|node| {
            let weight = f64::from(node.weight.thousandths()) / 1_000.0;
            object([
                ("name", node.name.as_str().into()),
                ("weight", weight.into()),
                ("zone", node.zone.as_str().into()),
                ("isRunning", self.0.is_running(node.name.as_str()).into()),
            ])
        });
        nodes.collect()
    }

    /// Returns the number of virtual nodes per unit of weight.
    #[must_use]
    #[wasm_bindgen(js_name = virtualNodes)]
    pub fn virtual_nodes(&self) -> u32 {
        self.0.ring().ring().virtual_nodes()
    }

    /// Returns the names of a key's replicas, primary first.
    #[must_use]
    pub fn replicas(&self, key: &[u8]) -> Array {
        strings(&self.0.replicas(key))
    }

    /// Lists the keys in one node's storage. Returns their address.
    #[wasm_bindgen(js_name = keysOn)]
    pub fn keys_on(&self, name: &str) -> Result<usize, JsValue> {
        let keys = self.0.keys_on(name);
        results::write(|out| keys.map(|keys| keys.iter().for_each(|key| out.key(key))))
    }

    /// Returns `{ coordinator, replicas, fallbacks }` for the latest request, or `undefined`.
    #[must_use]
    #[wasm_bindgen(js_name = lastRoute)]
    pub fn last_route(&self) -> JsValue {
        self.0.last_route().map_or(JsValue::UNDEFINED, |route| {
            object([
                ("coordinator", route.coordinator.as_str().into()),
                ("replicas", strings(&route.replicas).into()),
                ("fallbacks", strings(&route.fallbacks).into()),
            ])
        })
    }

    /// Returns the virtual time in Unix milliseconds.
    #[must_use]
    pub fn now(&self) -> f64 {
        unix_millis(self.0.now())
    }

    /// Sets the clock, and returns whether there are changes to take.
    #[wasm_bindgen(js_name = setTime)]
    pub fn set_time(&mut self, unix_millis: f64) -> bool {
        self.0.set_time(system_time(unix_millis));
        self.0.has_changes()
    }

    /// Lets virtual time pass.
    pub fn advance(&mut self, millis: f64) {
        let micros = (millis * 1_000.0).round() as u64;
        self.0.advance(Duration::from_micros(micros));
    }
}

/// Lets a builder take an option that may be absent.
trait Builder: Sized {
    fn set<T>(self, value: Option<T>, setter: impl FnOnce(Self, T) -> Self) -> Self {
        match value {
            Some(value) => setter(self, value),
            None => self,
        }
    }
}

impl<T> Builder for T {}

/// Saturates, so that a quorum beyond 32 bits is out of range instead of wrapping around.
const fn count(number: f64) -> u32 {
    number as u32
}

fn seconds(number: u32) -> Duration {
    Duration::from_secs(number.into())
}

fn system_time(unix_millis: f64) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(unix_millis as u64)
}

fn counts(moved: kv::Result<Moved>) -> Result<JsValue, JsValue> {
    let moved = moved.map_err(failure)?;
    Ok(object([
        ("keys", (moved.keys as f64).into()),
        ("copies", (moved.copies as f64).into()),
    ]))
}

fn strings(names: &[impl AsRef<str>]) -> Array {
    let names = names.iter().map(|name| JsValue::from(name.as_ref()));
    names.collect()
}
