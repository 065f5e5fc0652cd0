//! Keeps several batches of an import in flight, so that the server stores one while it receives and
//! parses the next.

use std::collections::{HashSet, VecDeque};
use std::thread::{Scope, ScopedJoinHandle};

use anyhow::{Context, Result};
use indicatif::ProgressBar;
use ringlab_client::Imported;
use ringlab_client::http::decode_key;
use serde_json::Value;

const IN_FLIGHT_MAX: usize = 2;

/// Sends lines of a backup to the server.
type Sender<'a> = &'a (dyn Fn(Vec<u8>) -> Result<Imported> + Sync);

/// A batch of consecutive lines.
pub(super) struct Lines {
    /// The number of the first line.
    pub(super) first: u64,
    pub(super) bytes: Vec<u8>,
    keys: HashSet<Vec<u8>>,
}

pub(super) struct Uploads<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    send: Sender<'env>,
    bar: &'env ProgressBar,
    /// Oldest first.
    in_flight: VecDeque<Upload<'scope>>,
    /// The keys that the server has skipped.
    skipped: Vec<String>,
}

struct Upload<'scope> {
    keys: HashSet<Vec<u8>>,
    thread: ScopedJoinHandle<'scope, Result<Imported>>,
}

impl Lines {
    pub(super) fn starting_at(first: u64) -> Self {
        Self {
            first,
            bytes: Vec::new(),
            keys: HashSet::new(),
        }
    }

    /// Records the `key` field of a line. An invalid one is left for the server to report.
    pub(super) fn add_key(&mut self, key: &Value) {
        let key = key.as_str().and_then(|key| decode_key(key.as_bytes()).ok());
        self.keys.extend(key);
    }
}

impl<'scope, 'env> Uploads<'scope, 'env> {
    pub(super) fn new(
        scope: &'scope Scope<'scope, 'env>,
        send: Sender<'env>,
        bar: &'env ProgressBar,
    ) -> Self {
        Self {
            scope,
            send,
            bar,
            in_flight: VecDeque::new(),
            skipped: Vec::new(),
        }
    }

    /// Starts uploading a batch once there is room for it, and no earlier batch in flight has any of
    /// its keys. The last record of a repeated key therefore wins. Fails if an earlier batch has failed.
    pub(super) fn start(&mut self, Lines { first, bytes, keys }: Lines) -> Result<()> {
        let must_join =
            |upload: &Upload<'_>| upload.thread.is_finished() || !upload.keys.is_disjoint(&keys);
        while self.in_flight.len() >= IN_FLIGHT_MAX || self.in_flight.iter().any(must_join) {
            self.join_oldest()?;
        }
        let send = self.send;
        let upload = move || send(bytes).with_context(|| format!("batch starting at line {first}"));
        let thread = self.scope.spawn(upload);
        self.in_flight.push_back(Upload { keys, thread });
        Ok(())
    }

    /// Waits for all batches, and returns the keys that the server skipped.
    pub(super) fn finish(mut self) -> Result<Vec<String>> {
        while !self.in_flight.is_empty() {
            self.join_oldest()?;
        }
        Ok(self.skipped)
    }

    fn join_oldest(&mut self) -> Result<()> {
        if let Some(upload) = self.in_flight.pop_front() {
            let imported = upload.thread.join().expect("an upload does not panic")?;
            self.bar.inc(imported.keys);
            self.skipped.extend(imported.skipped);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Barrier, Mutex};
    use std::thread;

    use super::*;

    /// Uploads two batches of one key each to a fake server, which calls `on_send` with the batch's
    /// number (0 or 1) and the progress bar.
    fn upload(keys: [&str; 2], on_send: impl Fn(u8, &ProgressBar) + Sync) {
        let bar = ProgressBar::hidden();
        let send = |bytes: Vec<u8>| {
            on_send(bytes[0], &bar);
            Ok(Imported {
                keys: 1,
                skipped: Vec::new(),
            })
        };
        thread::scope(|scope| {
            let mut uploads = Uploads::new(scope, &send, &bar);
            for (index, key) in (0..).zip(keys) {
                let mut lines = Lines::starting_at(1);
                lines.bytes.push(index);
                lines.add_key(&key.into());
                uploads.start(lines).unwrap();
            }
            uploads.finish().unwrap();
        });
        assert_eq!(bar.position(), 2);
    }

    #[test]
    fn batches_with_different_keys_are_in_flight_together() {
        let both_sending = Barrier::new(2);
        upload(["A", "B"], |_, _| {
            both_sending.wait();
        });
    }

    #[test]
    fn a_repeated_key_waits_until_its_earlier_batch_is_confirmed() {
        let confirmed = Mutex::new(Vec::new());
        upload(["A", "%41"], |index, bar| {
            confirmed.lock().unwrap().push((index, bar.position()))
        });
        assert_eq!(confirmed.into_inner().unwrap(), [(0, 0), (1, 1)]);
    }
}
