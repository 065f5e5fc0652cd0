//! Waits for the copies of writes that have run, and tells whether they have got them.

use std::time::Duration;

use redis::{
    Cmd, FromRedisValue, InfoDict, RedisError, RedisResult, Value, cmd, make_extension_error,
};
use tokio::time::Instant;

use super::connections::Lease;
use super::endpoint::{Address, NODE_TIMEOUT, WAIT_TIME};
use super::failure::Failure;
use super::identity::is_replica;
use super::monitor::Monitor;
use super::replica::{Replica, count_online};
use super::shard::Counts;
use super::{Options, api_error, parse};
use crate::api_error::{ApiResult, Code};

/// A request stops waiting for a replica this long before its deadline, to have time for the rest.
pub(super) const DEADLINE_MARGIN: Duration = Duration::from_millis(500);
/// How often a wait that goes on checks whether it still should.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The copies that a write needs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Copies {
    /// As many as its shard [requires](super::required), which can fall while the write waits.
    All,
    /// This many replicas besides the primary.
    Replicas(u32),
}

/// How far a wait has got.
#[derive(Clone)]
pub(super) struct Progress {
    copies: Copies,
    needed: u32,
    /// The latest reply to `WAIT`.
    reply: RedisResult<Value>,
    /// Whether a wait with a given `w` has seen that its replicas have only just gone.
    expects_replicas: bool,
}

/// Returns how long to wait for the reply to a write. Only that reply tells whether the write has run,
/// so even one that is sent just before its request's `deadline` gets as long as a read.
pub(super) fn reply_time(deadline: Instant) -> Duration {
    NODE_TIMEOUT.max(deadline.saturating_duration_since(Instant::now()))
}

/// Returns a `WAIT` for no replicas, which only tests that the command is allowed.
pub(super) fn test_command() -> Cmd {
    wait_command(0, Duration::ZERO)
}

fn wait_command(replicas: u32, timeout: Duration) -> Cmd {
    // To Valkey, a timeout of 0 means no limit.
    let millis = timeout.as_millis().max(1) as u64;
    cmd("WAIT").arg((replicas, millis)).clone()
}

impl Copies {
    pub(super) const fn of(w: u32) -> Self {
        match w {
            Options::ALL_COPIES => Self::All,
            _ => Self::Replicas(w - 1),
        }
    }

    /// Returns how many replicas must confirm a write on a shard with these `counts`.
    pub(super) const fn needed(self, counts: Counts) -> u32 {
        match self {
            Self::All => counts.required,
            Self::Replicas(count) => count,
        }
    }

    /// Returns the command that follows the writes.
    pub(super) fn first_command(self, needed: u32) -> Cmd {
        match self {
            Self::All => wait_command(needed, CHECK_INTERVAL),
            Self::Replicas(_) => wait_command(needed, WAIT_TIME),
        }
    }

    /// Describes the lack of replicas on `primary`, if it has too few for a write.
    pub(super) fn lack(self, primary: &Address, counts: Counts) -> Option<String> {
        let (needed, online) = (self.needed(counts), counts.online);
        (online < needed).then(|| {
            format!(
                "a write needs {} copies, but {primary} and its connected replicas number {}",
                needed + 1,
                online + 1
            )
        })
    }
}

impl Progress {
    /// `reply` is the answer to [`Copies::first_command`].
    pub(super) fn new(copies: Copies, needed: u32, reply: Value) -> Self {
        Self {
            copies,
            needed,
            reply: reply.extract_error(),
            expects_replicas: false,
        }
    }

    /// Returns whether to send another `WAIT`, because too few replicas have acknowledged the writes.
    /// `connection` must be the one on which they were sent to the primary at `address`.
    ///
    /// If the server is no longer the primary, the reply becomes the error `UNBLOCKED`. Most servers end
    /// a wait with that themselves, but a demoted node of a Valkey 9 cluster lets it time out.
    pub(super) async fn should_continue(
        &mut self,
        monitor: &Monitor,
        address: &Address,
        connection: &Lease<'_>,
    ) -> bool {
        if !self.lacks_copies() {
            return false;
        }
        // The latest report may be too old to show a demotion, or that a replica has gone.
        let command = cmd("INFO").arg("replication").clone();
        let info = connection.send_one(command, NODE_TIMEOUT).await;
        match info.and_then(|info| Ok(InfoDict::from_redis_value(info.extract_error()?)?)) {
            Ok(info) if is_replica(&info) || connection.is_superseded() => {
                self.reply = Err(interruption("the server is no longer the primary"));
            }
            Ok(_) if self.copies == Copies::All => {
                let required = monitor.shards.required_on(address, connection.server());
                self.needed = self.needed.min(required.unwrap_or(u32::MAX));
            }
            Ok(info) => {
                let (counts, needed) = (monitor.counts(address), self.needed);
                let online = count_online(&Replica::all_in(&info));
                let has_just_gone = online < needed && counts.expected() >= needed;
                self.expects_replicas |= has_just_gone || counts.returning >= needed;
            }
            Err(error) => self.reply = Err(interruption(error)),
        }
        (self.copies == Copies::All || self.expects_replicas) && self.lacks_copies()
    }

    /// Waits again, for at most `timeout`.
    pub(super) async fn wait_again(&mut self, connection: &Lease<'_>, timeout: Duration) {
        let reply = connection.send_one(wait_command(self.needed, timeout), NODE_TIMEOUT);
        let reply = reply.await.map_err(interruption);
        self.reply = reply.and_then(Value::extract_error);
    }

    /// Returns the error that has ended the wait, if any.
    pub(super) fn failure(&self) -> Option<Failure> {
        let error = self.reply.as_ref().err()?;
        Some(Failure::new(&cmd("WAIT"), error.clone()))
    }

    /// Fails unless enough nodes have confirmed the writes.
    pub(super) fn check(&self) -> ApiResult<()> {
        let replicas = self.confirmations()?;
        if replicas >= self.needed {
            return Ok(());
        }
        let (confirmed, required) = (replicas + 1, self.needed + 1);
        Err(Code::QuorumUnreachable.error(format!(
            "{confirmed} of the {required} required nodes confirmed the write"
        )))
    }

    fn lacks_copies(&self) -> bool {
        self.confirmations().is_ok_and(|count| count < self.needed)
    }

    fn confirmations(&self) -> ApiResult<u32> {
        match self.failure() {
            Some(failure) => Err(api_error(failure)),
            None => parse(self.reply.clone().ok()),
        }
    }
}

/// Returns the error with which Valkey ends a wait on a demotion. It also serves for a connection that
/// fails after the writes have been answered, since no attempt at those can still be on its way.
fn interruption(cause: impl ToString) -> RedisError {
    make_extension_error("UNBLOCKED".to_owned(), Some(cause.to_string()))
}
