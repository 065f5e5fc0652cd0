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
use crate::lab::protocol::{Abandonment, Call, Disconnect, Operation, OperationKind};

/// How many of a key's latest writes are searched for those that a new one replaces.
const WRITES_SEARCHED: usize = 64;

/// All operations so far. Clones share the entries until one changes.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// Operation `n` is at index `n - 1`.
    entries: Vec<Rc<Entry>>,
    keys: BTreeMap<Rc<[u8]>, Rc<KeyHistory>>,
    /// The number of changes so far.
    revision: u32,
}

/// An operation and what has become of it.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) call: Rc<Call>,
    /// The operation's position in the call.
    pub(super) index: u32,
    /// The number of the key's first operation.
    pub(super) key_id: u32,
    pub(super) sent: Instant,
    /// When the client received the response, saw the connection fail, or stopped waiting.
    pub(super) ended: Option<Instant>,
    pub(super) disconnect: Option<Disconnect>,
    pub(super) abandonment: Option<Abandonment>,
    /// When the server had the outcome.
    pub(super) finished: Option<Instant>,
    pub(super) outcome: Option<ApiResult<Success>>,
    /// The last get of the key that the client had completed when it sent this operation.
    pub(super) last_read: Option<u32>,
    /// The key's newest write that any client had seen when this operation was sent.
    newest_seen: Option<Sighting>,
    /// If this read lacks that write: the operation that saw it, and the write.
    pub(super) missed: Option<(u32, u32)>,
    /// The write of each version that this read found.
    pub(super) writers: Vec<Option<u32>>,
    /// The first operation whose read found this write.
    pub(super) first_seen_by: Option<u32>,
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

/// A write that a client has made or read.
#[derive(Clone, Copy, Debug)]
struct Sighting {
    /// Its index in [`KeyHistory::writes`].
    position: usize,
    /// The operation whose response showed it.
    witness: u32,
}

#[derive(Clone, Debug, Default)]
struct KeyHistory {
    /// The number of its first operation.
    first: Option<u32>,
    /// The writes, in the order in which they got their dots.
    writes: Vec<(Dot, u32)>,
    last_reads: SortedMap<String, u32>,
    newest_seen: Option<Sighting>,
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
    fn position_of(&self, dot: Dot) -> Option<usize> {
        self.writes.iter().rposition(|(other, _)| *other == dot)
    }

    /// Returns the position of the latest write that `record` has a version of.
    fn newest_in(&self, record: &Siblings) -> Option<usize> {
        let versions = record.versions().iter();
        versions.filter_map(|it| self.position_of(it.dot)).max()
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

    pub(super) const fn revision(&self) -> u32 {
        self.revision
    }

    /// Returns the history of an operation's key.
    fn key_of(&self, number: u32) -> &KeyHistory {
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
            self.revision += 1;
            self.entries.push(Rc::new(Entry {
                call: call.clone(),
                index,
                key_id: *key.first.get_or_insert(number),
                sent: now,
                ended: None,
                disconnect: None,
                abandonment: None,
                finished: None,
                outcome: None,
                last_read: key.last_reads.get(&call.client).copied(),
                newest_seen: key.newest_seen,
                missed: None,
                writers: Vec::new(),
                first_seen_by: None,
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
        for &other in &replaced {
            self.entry_mut(other).replaced_at.get_or_insert(now);
        }
        let write = self.entry_mut(number);
        write.deadline = version.value.as_ref().and_then(Value::expires_at);
        (write.replaced, write.lost) = (replaced, lost);
    }

    /// Notes that an operation has read `record`, and returns the write of each version.
    pub(super) fn record_read(&mut self, number: u32, record: &Siblings) -> Vec<Option<u32>> {
        let key = self.key_of(number);
        let writer = |dot| Some(key.writes[key.position_of(dot)?].1);
        let writers = Vec::from_iter(record.versions().iter().map(|it| writer(it.dot)));
        for &writer in writers.iter().flatten() {
            if writer != number && self.entry(writer).first_seen_by.is_none() {
                self.entry_mut(writer).first_seen_by = Some(number);
            }
        }
        writers
    }

    pub(super) fn record_outcome(
        &mut self,
        number: u32,
        outcome: ApiResult<Success>,
        now: Instant,
    ) {
        if let Ok(Success::Record(record, _)) = &outcome
            && !self.entry(number).operation().op.is_write()
        {
            let found = (
                self.record_read(number, record),
                self.missed(number, record),
            );
            let entry = self.entry_mut(number);
            (entry.writers, entry.missed) = found;
        }
        let entry = self.entry_mut(number);
        (entry.outcome, entry.finished) = (Some(outcome), Some(now));
    }

    pub(super) fn record_ended(
        &mut self,
        number: u32,
        now: Instant,
        disconnect: Option<Disconnect>,
        abandonment: Option<Abandonment>,
    ) {
        let entry = self.entry_mut(number);
        (entry.ended, entry.disconnect, entry.abandonment) = (Some(now), disconnect, abandonment);
        let entry = self.entries[number as usize - 1].clone();
        let (Some(record), None, None) = (entry.record(), disconnect, abandonment) else {
            return;
        };
        let key = self.key_mut(number);
        if !entry.operation().op.is_write() {
            key.last_reads.insert(entry.call.client.clone(), number);
        }
        if let Some(position) = key.newest_in(record)
            && key.newest_seen.is_none_or(|seen| seen.position < position)
        {
            let witness = number;
            key.newest_seen = Some(Sighting { position, witness });
        }
    }

    /// Returns the witness and the write, if a read has found only older versions than a client had seen.
    fn missed(&self, read: u32, record: &Siblings) -> Option<(u32, u32)> {
        let (seen, key) = (self.entry(read).newest_seen?, self.key_of(read));
        let (dot, write) = key.writes[seen.position];
        // A deleted or expired value may have left no trace.
        let newer = self.entry(write);
        let may_be_gone = newer.deadline.is_some()
            || newer.replaced_at.is_some()
            || newer.operation().op == OperationKind::Delete;
        let is_purged = may_be_gone && record.values().next().is_none();
        let is_older = !record.knows(dot) && key.newest_in(record) < Some(seen.position);
        (is_older && !is_purged).then_some((seen.witness, write))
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
        self.revision += 1;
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
