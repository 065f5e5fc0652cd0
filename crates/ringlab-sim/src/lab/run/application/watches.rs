//! Runs the long polls of watches. Like the server, it reads a key again when a replica has stored it
//! or a value has expired.

use std::time::Duration;

use ringlab_core::internal::api::{ApiResult, Watch};
use ringlab_core::internal::protocol::Record;
use ringlab_core::store::ApiError;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::time::Instant;

use super::history::Success;
use super::{Application, Arrival, Purpose};
use crate::engine::Engine;

/// A long poll in progress.
#[derive(Clone, Debug)]
pub(super) struct Poll {
    watch: Watch,
    until: Instant,
    /// When it is woken, or `None` during a read.
    wakes_at: Option<Instant>,
    /// Whether the last read may be outdated by the time that it wakes.
    needs_read: bool,
}

impl Application {
    pub(super) fn admit_watch(&mut self, number: u32, engine: &Engine) -> ApiResult<()> {
        let entry = self.history.entry(number);
        if entry.call.operations.len() > 1 {
            return Err(ApiError::bad_request("a watch must be alone in its call"));
        }
        let sent = entry.operation();
        let poll = Poll {
            watch: Watch::new(sent.key.clone(), sent.after.as_deref())?,
            until: engine.now() + Watch::wait(sent.wait_ms)?,
            wakes_at: None,
            needs_read: false,
        };
        self.read_watched(number, poll, engine);
        Ok(())
    }

    /// Handles the result of a poll's read. Returns the poll's outcome once it has one.
    pub(super) fn continue_watch(
        &mut self,
        number: u32,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> Option<ApiResult<Success>> {
        let mut poll = self.polls.remove(&number)?;
        let deployment = self.deployment(number);
        let read =
            record.and_then(|record| Ok((deployment.versions(poll.watch.key(), &record)?, record)));
        let (versions, record) = match read {
            Ok(read) => read,
            Err(error) => return Some(Err(error)),
        };
        if !poll.watch.has_seen(versions.state()) {
            return Some(Ok(Success::new(record, versions.into(), engine)));
        }
        let pause = match poll.needs_read {
            true => Some(Duration::ZERO),
            false => versions.time_to_expiry(engine.unix_millis()),
        };
        let next_read = pause.map(|pause| engine.now() + pause);
        poll.needs_read = next_read.is_some_and(|at| at < poll.until);
        let wakes_at = next_read
            .unwrap_or(poll.until)
            .min(poll.until)
            .max(engine.now());
        poll.wakes_at = Some(wakes_at);
        self.in_transit.insert((wakes_at, number), Arrival::Wakeup);
        self.polls.insert(number, poll);
        None
    }

    /// Has the polls of the keys in `record` read again.
    pub(super) fn notice_append(&mut self, record: &Record, now: Instant) {
        for (&number, poll) in self.polls.iter_mut() {
            if !Watch::keys_written(record).any(|key| key.bytes() == poll.watch.key()) {
                continue;
            }
            poll.needs_read = true;
            if let Some(wakes_at) = &mut poll.wakes_at {
                self.in_transit.remove(&(*wakes_at, number));
                self.in_transit.insert((now, number), Arrival::Wakeup);
                *wakes_at = now;
            }
        }
    }

    pub(super) fn wake_watch(&mut self, number: u32, engine: &Engine) {
        match self.polls.remove(&number) {
            Some(poll) if poll.needs_read => self.read_watched(number, poll, engine),
            _ => self.finish(number, Ok(Success::Unchanged), engine.now()),
        }
    }

    fn read_watched(&mut self, number: u32, mut poll: Poll, engine: &Engine) {
        let sizes = engine.layout().placement().sizes;
        let (deployment, key) = (self.deployment(number), poll.watch.key());
        let request = match self.history.entry(number).operation().wait_ms {
            Some(0) => deployment.confirm_request(key, sizes),
            _ => deployment.watch_request(key, sizes),
        };
        let request = request.expect("the key has been validated");
        (poll.wakes_at, poll.needs_read) = (None, false);
        self.polls.insert(number, poll);
        self.submit(number, request, Purpose::Watch, engine);
    }
}
