//! A client that records its reads and writes. Every put has a value of its own.

use std::sync::atomic::Ordering::SeqCst;

use fastrand::Rng;
use ringlab_client::http::{Client, Options};
use ringlab_client::kv::{Code, Condition, Result, Versions, WriteOptions};

use super::history::{Action, Expected, History, Outcome, Record, Values};

/// All users work on one key for this many updates, so that they conflict.
const UPDATES_PER_VISIT: u64 = 6;
/// They visit this many keys in turn, so that a key's history spans kills and transfers.
const KEYS_IN_USE: u64 = 4;
/// Then they move on to new keys, which keeps each history short enough to check.
const VISITS_PER_KEY: u64 = 5;

pub(crate) struct User<'a> {
    id: usize,
    client: Client,
    history: &'a History,
}

impl<'a> User<'a> {
    pub(crate) fn new(id: usize, url: &str, history: &'a History) -> Self {
        Self::with_options(id, Options::new(url.parse().unwrap()), history)
    }

    pub(crate) fn with_options(id: usize, options: Options, history: &'a History) -> Self {
        let client = Client::new(options).unwrap();
        Self {
            id,
            client,
            history,
        }
    }

    /// Reads the current key, and then writes it, usually on condition that it has not changed.
    pub(crate) fn update(&self, rng: &mut Rng) -> Result<()> {
        let visit = self.history.updates.fetch_add(1, SeqCst) / UPDATES_PER_VISIT;
        let generation = visit / (KEYS_IN_USE * VISITS_PER_KEY);
        let key = format!("key-{generation}-{}", visit % KEYS_IN_USE);
        let (read, deletes) = (self.read(&key)?, rng.u8(..8) == 0);
        match rng.u8(..4) {
            0 => self.overwrite(&key, deletes),
            _ => self.replace(&key, &read, deletes, true),
        }
    }

    pub(crate) fn read(&self, key: &str) -> Result<Expected> {
        let called = self.history.tick();
        let Versions { values, etag, .. } = self.client.read(key)?;
        let parse = |bytes| str::from_utf8(bytes).unwrap().parse().unwrap();
        let values: Values = values.iter().map(|value| parse(&value.bytes)).collect();
        self.record(key, called, Action::Read, Outcome::Values(values.clone()));
        Ok(Expected { values, etag })
    }

    pub(crate) fn overwrite(&self, key: &str, deletes: bool) -> Result<()> {
        self.write(key, deletes, None, None)
    }

    /// Replaces the values in `read`. Unless `is_conditional`, it only hopes that they are current.
    pub(crate) fn replace(
        &self,
        key: &str,
        read: &Expected,
        deletes: bool,
        is_conditional: bool,
    ) -> Result<()> {
        let etag = read.etag.clone();
        let condition = is_conditional.then(|| etag.map_or(Condition::Absent, Condition::Matches));
        self.write(key, deletes, Some(read.clone()), condition)
    }

    fn write(
        &self,
        key: &str,
        deletes: bool,
        expected: Option<Expected>,
        condition: Option<Condition>,
    ) -> Result<()> {
        let options = condition
            .into_iter()
            .fold(WriteOptions::new(), WriteOptions::condition);
        let called = self.history.tick();
        let value = (!deletes).then_some(called);
        let result = match value {
            Some(value) => self.client.put_with(key, value.to_string(), options),
            None => self.client.delete_with(key, options),
        };
        let (outcome, result) = match result {
            Ok(_) => (Outcome::Stored, Ok(())),
            Err(error) if error.may_be_stored() => (Outcome::Unknown, Err(error)),
            Err(error) if error.code() == Code::PreconditionFailed => {
                (Outcome::ConditionFailed, Ok(()))
            }
            // The history omits a refused write, so the check fails if its value is ever read.
            Err(error) => return Err(error),
        };
        self.record(key, called, Action::Write { value, expected }, outcome);
        result
    }

    fn record(&self, key: &str, called: u64, action: Action, outcome: Outcome) {
        let record = Record {
            user: self.id,
            called,
            returned: self.history.tick(),
            action,
            outcome,
        };
        self.history.add(key, record);
    }
}
