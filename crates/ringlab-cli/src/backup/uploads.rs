//! Keeps several batches of an import in flight, so that the server stores one while it receives and
//! parses the next.

use std::collections::{HashSet, VecDeque};
use std::thread::{Scope, ScopedJoinHandle};

use anyhow::Result;
use indicatif::ProgressBar;
use ringlab_client::{ApiError, Batch, ImportResponse};
use ringlab_core::internal::backup::{Record, Stored};

/// Enough to keep the server's nodes busy, but few enough to store well within `--timeout`.
const BATCH_LINES: usize = 4096;
const IN_FLIGHT_MAX: usize = 2;

/// Sends lines of a backup to the server, after deleting some keys.
type Sender<'a> = &'a (dyn Fn(Vec<u8>, &[Vec<u8>]) -> Result<ImportResponse, ApiError> + Sync);

/// A batch of records, one on each line.
#[derive(Default)]
pub(super) struct Lines {
    /// The line on which each starts in the file.
    numbers: Vec<u64>,
    bytes: Vec<u8>,
    pub(super) keys: HashSet<Vec<u8>>,
    /// The keys to delete first.
    pub(super) outdated: Vec<Vec<u8>>,
}

pub(super) struct Uploads<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    send: Sender<'env>,
    bar: &'env ProgressBar,
    /// Oldest first.
    in_flight: VecDeque<Upload<'scope>>,
    /// The sum of the confirmed batches.
    pub(super) total: ImportResponse,
    pub(super) stored: Stored,
}

struct Upload<'scope> {
    keys: HashSet<Vec<u8>>,
    last_line: u64,
    thread: ScopedJoinHandle<'scope, Result<ImportResponse, ApiError>>,
}

impl Lines {
    pub(super) const fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    pub(super) fn has_room_for(&self, line_bytes: usize) -> bool {
        let fits = self.bytes.len() + line_bytes < Batch::PROXY_BYTES_MAX;
        self.numbers.len() < BATCH_LINES && (fits || self.is_empty())
    }

    /// Adds a record. An invalid key is `None`, and is left for the server to report.
    pub(super) fn add(&mut self, number: u64, key: Option<Vec<u8>>, record: Record<'_>) {
        self.numbers.push(number);
        self.keys.extend(key);
        // The reader has verified the checksum, and a server that is still to be upgraded would refuse it.
        record.without_checksum().write_line(&mut self.bytes);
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
            total: ImportResponse::default(),
            stored: Stored::default(),
        }
    }

    /// Starts uploading a batch once there is room for it, and no earlier batch in flight has any of
    /// its keys. The last record of a repeated key therefore wins. Fails if an earlier batch has failed.
    pub(super) fn start(
        &mut self,
        Lines {
            numbers,
            bytes,
            keys,
            outdated,
        }: Lines,
    ) -> Result<()> {
        let must_join =
            |upload: &Upload<'_>| upload.thread.is_finished() || !upload.keys.is_disjoint(&keys);
        while self.in_flight.len() >= IN_FLIGHT_MAX || self.in_flight.iter().any(must_join) {
            self.join_oldest()?;
        }
        let (send, last_line) = (self.send, numbers.last().copied().unwrap_or_default());
        let upload = move || send(bytes, &outdated).map_err(|error| renumber(error, &numbers));
        let thread = self.scope.spawn(upload);
        self.in_flight.push_back(Upload {
            keys,
            last_line,
            thread,
        });
        Ok(())
    }

    /// Waits for all batches.
    pub(super) fn finish(&mut self) -> Result<()> {
        while !self.in_flight.is_empty() {
            self.join_oldest()?;
        }
        Ok(())
    }

    fn join_oldest(&mut self) -> Result<()> {
        if let Some(upload) = self.in_flight.pop_front() {
            let result = upload.thread.join().expect("an upload does not panic");
            let response = result.inspect_err(|error| {
                self.stored.may_have_more = error.may_be_stored || !self.in_flight.is_empty();
                // The error of a later batch must not replace this one.
                self.in_flight.clear();
            })?;
            self.stored.records += response.imported.keys;
            self.stored.line = upload.last_line;
            self.bar.inc(response.imported.keys + response.kept);
            self.total.imported.keys += response.imported.keys;
            self.total
                .imported
                .skipped
                .extend(response.imported.skipped);
            self.total.expired += response.expired;
            self.total.kept += response.kept;
        }
        Ok(())
    }
}

/// Replaces the line of a batch, which the server names, with that of the file. What it says about
/// the batch's other lines is dropped.
fn renumber(mut error: ApiError, numbers: &[u64]) -> ApiError {
    if let Some(index) = error.message.rfind(Stored::OF_REQUEST) {
        error.message.truncate(index);
    }
    let renumbered = error.message.strip_prefix("line ").and_then(|rest| {
        let (line, cause) = rest.split_once(':')?;
        let index = line.parse::<usize>().ok()?.checked_sub(1)?;
        Some(format!("line {}:{cause}", numbers.get(index)?))
    });
    if let Some(message) = renumbered {
        error.message = message;
    }
    error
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
        let send = |bytes: Vec<u8>, _: &[Vec<u8>]| {
            on_send(u8::from(bytes.ends_with(b"1\"}]}\n")), &bar);
            let mut response = ImportResponse::default();
            response.imported.keys = 1;
            Ok(response)
        };
        thread::scope(|scope| {
            let mut uploads = Uploads::new(scope, &send, &bar);
            for (index, key) in (0..).zip(keys) {
                let mut lines = Lines::default();
                let line = format!(r#"{{"key":"{key}","siblings":[{{"value":"{index}"}}]}}"#);
                let record: Record<'_> = serde_json::from_str(&line).unwrap();
                lines.add(1, record.decode_key().ok(), record);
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
