//! Records an application's operations, and works out which write replaced which.

use std::collections::BTreeMap;
use std::rc::Rc;

use ringlab_core::internal::api::{ApiResult, Reply};
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::internal::{api, sorted};
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::version::{Dot, Siblings};
use ringlab_core::time::Instant;

use super::encoding::to_simulated_time;
use crate::engine::Engine;
use crate::lab::protocol::{Call, Operation};

/// How many of a key's latest writes are searched for those that a new one replaces.
const WRITES_SEARCHED: usize = 64;

/// All operations so far. Clones share the entries until one changes.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// Operation `n` is at index `n - 1`.
    entries: Vec<Rc<Entry>>,
    keys: BTreeMap<Rc<[u8]>, Rc<KeyHistory>>,
}

/// An operation and what has become of it.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) call: Rc<Call>,
    /// The operation's position in the call.
    pub(super) index: u32,
    pub(super) sent: Instant,
    /// When the client received the response, or saw the connection fail.
    pub(super) ended: Option<Instant>,
    pub(super) outcome: Option<ApiResult<Success>>,
    /// The last get of the key that the client had completed when it sent this operation.
    pub(super) last_read: Option<u32>,
    /// The dot that a replica gave to this write.
    dot: Option<Dot>,
    /// The writes that this one superseded directly.
    pub(super) replaced: Vec<u32>,
    /// The superseded writes that the client did not know of.
    pub(super) lost: Vec<u32>,
    /// The deadline of the value that this write stored, in milliseconds since the Unix epoch.
    pub(super) deadline: Option<u64>,
    /// When a replica first stored a write that superseded this one.
    pub(super) replaced_at: Option<Instant>,
}

/// What a successful operation found or stored.
#[derive(Clone, Debug)]
pub(crate) enum Success {
    Record(Siblings, Reply),
    /// Keys, and the cursor of the next page.
    Page(Vec<api::Entry>, Option<String>),
    /// A watch ended without a change.
    Unchanged,
}

#[derive(Clone, Debug, Default)]
pub(super) struct KeyHistory {
    pub(super) operations: Vec<u32>,
    /// The writes, in the order in which they got their dots.
    writes: Vec<(Dot, u32)>,
    last_reads: SortedMap<String, u32>,
    /// The writes whose [`Entry::lost`] is not empty.
    pub(super) overwrites: Vec<u32>,
}

impl Entry {
    pub(super) fn operation(&self) -> &Operation {
        &self.call.operations[self.index as usize]
    }

    /// Returns the record in the server's response, if the operation succeeded.
    pub(super) const fn record(&self) -> Option<&Siblings> {
        match &self.outcome {
            Some(Ok(Success::Record(record, _))) => Some(record),
            _ => None,
        }
    }
}

impl Success {
    /// Converts the deadlines in `reply` to simulated time.
    pub(super) fn new(record: Siblings, mut reply: Reply, engine: &Engine) -> Self {
        to_simulated_time(&mut reply.objects, engine);
        Self::Record(record, reply)
    }
}

impl KeyHistory {
    pub(super) fn writer_of(&self, dot: Dot) -> Option<u32> {
        let write = self.writes.iter().rfind(|(other, _)| *other == dot);
        write.map(|&(_, number)| number)
    }
}

impl History {
    /// Returns the number of the latest operation, or 0.
    pub(super) const fn latest(&self) -> u32 {
        self.entries.len() as u32
    }

    pub(super) fn entry(&self, number: u32) -> &Entry {
        &self.entries[number as usize - 1]
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = (&[u8], &KeyHistory)> {
        self.keys.iter().map(|(key, history)| (&**key, &**history))
    }

    /// Returns the history of an operation's key.
    pub(super) fn key_of(&self, number: u32) -> &KeyHistory {
        &self.keys[&self.entry(number).operation().key[..]]
    }

    /// Estimates the memory that dropping this copy would free.
    pub(super) fn memory_bytes(&self) -> u64 {
        (self.entries.len() * size_of::<Rc<Entry>>() + self.keys.len() * size_of::<KeyHistory>())
            as u64
    }

    pub(super) fn record_sent(&mut self, call: &Rc<Call>, now: Instant) {
        for (index, operation) in (0..).zip(&call.operations) {
            let number = self.latest() + 1;
            let key = Rc::make_mut(self.keys.entry(operation.key[..].into()).or_default());
            key.operations.push(number);
            self.entries.push(Rc::new(Entry {
                call: call.clone(),
                index,
                sent: now,
                ended: None,
                outcome: None,
                last_read: key.last_reads.get(&call.client).copied(),
                dot: None,
                replaced: Vec::new(),
                lost: Vec::new(),
                deadline: None,
                replaced_at: None,
            }));
        }
    }

    pub(super) fn record_dot(&mut self, number: u32, dot: Dot) {
        self.entry_mut(number).dot = Some(dot);
        self.key_mut(number).writes.push((dot, number));
    }

    /// Notes what a write superseded, given the record that a replica holds after storing it.
    pub(super) fn record_stored(&mut self, number: u32, record: &Siblings, now: Instant) {
        let write = self.entry(number);
        let mut versions = record.versions().iter();
        let Some(version) = versions.find(|version| Some(version.dot) == write.dot) else {
            return;
        };
        let recent = self
            .key_of(number)
            .writes
            .iter()
            .rev()
            .take(WRITES_SEARCHED);
        let mut replaced: Vec<u32> = recent
            .filter(|&&(dot, other)| other != number && version.context.includes(dot))
            .map(|&(_, other)| other)
            .collect();
        let earlier: Vec<u32> = replaced
            .iter()
            .flat_map(|&other| self.entry(other).replaced.iter().copied())
            .collect();
        replaced.retain(|other| !earlier.contains(other));
        sorted::sort(&mut replaced);
        replaced.dedup();
        let mut lost = replaced.clone();
        lost.retain(|&other| self.is_lost_update(self.entry(other), write));
        if !lost.is_empty() && write.lost.is_empty() {
            self.key_mut(number).overwrites.push(number);
        }
        for &other in &replaced {
            self.entry_mut(other).replaced_at.get_or_insert(now);
        }
        let write = self.entry_mut(number);
        write.deadline = version.value.as_ref().and_then(Value::expires_at);
        (write.replaced, write.lost) = (replaced, lost);
    }

    pub(super) fn record_outcome(&mut self, number: u32, outcome: ApiResult<Success>) {
        self.entry_mut(number).outcome = Some(outcome);
    }

    pub(super) fn record_ended(&mut self, number: u32, now: Instant) {
        let entry = self.entry_mut(number);
        entry.ended = Some(now);
        let was_received = entry.call.transit.disconnect.is_none() && entry.record().is_some();
        if !entry.operation().op.is_write() && was_received {
            let client = entry.call.client.clone();
            self.key_mut(number).last_reads.insert(client, number);
        }
    }

    /// Returns whether `write` is a plain write by a client that had read the key, but had neither
    /// read `replaced` nor written it since.
    fn is_lost_update(&self, replaced: &Entry, write: &Entry) -> bool {
        let Some(read) = write.last_read.map(|number| self.entry(number)) else {
            return false;
        };
        let operation = write.operation();
        let is_plain = operation.context.is_none() && !operation.is_conditional();
        let was_read = read
            .record()
            .zip(replaced.dot)
            .is_some_and(|(record, dot)| record.knows(dot));
        let is_own = replaced.call.client == write.call.client
            && (Rc::ptr_eq(&replaced.call, &write.call)
                || replaced
                    .ended
                    .is_some_and(|at| Some(replaced.sent) >= read.ended && at <= write.sent));
        is_plain && !was_read && !is_own
    }

    fn entry_mut(&mut self, number: u32) -> &mut Entry {
        Rc::make_mut(&mut self.entries[number as usize - 1])
    }

    fn key_mut(&mut self, number: u32) -> &mut KeyHistory {
        let key = &self.entries[number as usize - 1].operation().key[..];
        Rc::make_mut(
            self.keys
                .get_mut(key)
                .expect("every operation's key has a history"),
        )
    }
}
