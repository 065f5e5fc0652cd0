//! Decides how many copies a write waits for, and whether it has got them.

use std::time::Duration;

use redis::{
    Cmd, FromRedisValue, InfoDict, RedisError, RedisResult, Value, cmd, make_extension_error,
};
use tokio::time::{Instant, sleep};

use super::connections::Lease;
use super::endpoint::{Address, NODE_TIMEOUT, WAIT_TIME};
use super::failure::Failure;
use super::identity::is_replica;
use super::monitor::Monitor;
use super::replicas::{Replicas, count_online};
use super::topology::{Node, Topology};
use super::{Gateway, Options, api_error, parse};
use crate::api_error::{ApiError, ApiResult, Code};

/// A request stops waiting for a replica this long before its deadline, to have time for the rest.
pub(super) const DEADLINE_MARGIN: Duration = Duration::from_millis(500);
/// How often a wait that goes on checks whether it still should.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How often a write that has not been sent looks for its replicas in the topology.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The replicas that a write waits for, and whether each copy must be on disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Wait {
    replicas: u32,
    /// Whether those are all that the shard has or just had, so that the number can fall meanwhile.
    is_for_all: bool,
    fsync: bool,
}

/// How far a wait has got.
#[derive(Clone)]
pub(super) struct Progress {
    wait: Wait,
    /// The latest reply to the wait's command.
    reply: RedisResult<Value>,
    /// Whether a wait with a given `w` has seen that its replicas have only just gone.
    expects_replicas: bool,
}

/// Returns how long to wait for the reply to a write. Only that reply tells whether the write has run,
/// so even one that is sent just before its request's `deadline` gets as long as a read.
pub(super) fn reply_time(deadline: Instant) -> Duration {
    NODE_TIMEOUT.max(deadline.saturating_duration_since(Instant::now()))
}

impl Gateway {
    /// Returns what a write of `w` copies must wait for, on a shard with this `history`.
    pub(super) fn wait_for(&self, w: u32, history: Option<&Replicas>) -> Option<Wait> {
        let is_for_all = w == Options::ALL_COPIES;
        let replicas = match history {
            _ if !is_for_all => w - 1,
            Some(history) => history.in_sync.expected(),
            None => 0,
        };
        let fsync = self.options.fsync;
        (replicas > 0 || fsync).then_some(Wait {
            replicas,
            is_for_all,
            fsync,
        })
    }

    /// Returns the wait that `primary` has too few replicas for, if it is up.
    pub(super) fn unmet_wait(&self, w: u32, primary: &Node) -> Option<Wait> {
        let wait = self.wait_for(w, Some(&primary.history));
        wait.filter(|wait| primary.is_up() && primary.replicas < wait.replicas)
    }

    /// Holds a write back while its shard has too few replicas, so that it is neither stored in vain
    /// nor ties up a connection. Replicas that have only just gone get until `deadline` to return.
    pub(super) async fn await_replicas(
        &self,
        key: &[u8],
        w: u32,
        deadline: Instant,
    ) -> ApiResult<()> {
        let mut has_waited = false;
        loop {
            let topology = self.topology();
            let unmet = |primary| Some((primary, self.unmet_wait(w, primary)?));
            let Some((primary, wait)) = topology.primary_of(key).and_then(unmet) else {
                return Ok(());
            };
            if !wait.is_for_all && !has_waited && primary.history.online.expected() < wait.replicas
            {
                return Err(wait.refusal(primary, "lower w, or start or add a replica"));
            }
            if Instant::now() + DEADLINE_MARGIN >= deadline {
                return Err(wait.refusal(primary, "start the replica that has gone, or lower w"));
            }
            Box::pin(sleep(POLL_INTERVAL)).await;
            has_waited = true;
        }
    }
}

impl Wait {
    /// Returns the command that follows the writes.
    pub(super) fn first_command(self) -> Cmd {
        // Only a wait for all replicas is always repeated, and a primary's own sync gets one chance.
        let is_repeated = self.is_for_all && !self.fsync;
        self.command(if is_repeated {
            CHECK_INTERVAL
        } else {
            WAIT_TIME
        })
    }

    /// Returns the same command for no copies, which only tests that it is allowed.
    pub(super) fn test_command(self) -> Cmd {
        let mut command = cmd(self.name());
        command.arg((self.fsync.then_some(0), 0, 1));
        command
    }

    fn command(self, timeout: Duration) -> Cmd {
        let mut command = cmd(self.name());
        // To Valkey, a timeout of 0 means no limit.
        let millis = timeout.as_millis().max(1) as u64;
        command.arg((self.fsync.then_some(1), self.replicas, millis));
        command
    }

    const fn name(self) -> &'static str {
        if self.fsync { "WAITAOF" } else { "WAIT" }
    }

    pub(super) fn describe_lack(self, primary: &Node) -> String {
        format!(
            "a write needs {} copies, but {} and its connected replicas number {}",
            self.replicas + 1,
            primary.address,
            primary.replicas + 1
        )
    }

    fn refusal(self, primary: &Node, remedy: &str) -> ApiError {
        Code::QuorumUnreachable.error(format!("{}; {remedy}", self.describe_lack(primary)))
    }
}

impl Progress {
    /// `reply` is the answer to [`Wait::first_command`].
    pub(super) fn new(wait: Wait, reply: Value) -> Self {
        Self {
            wait,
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
        if self.shortfall().is_none() {
            return false;
        }
        // The topology may be too old to show a demotion, or that a replica has gone.
        let command = cmd("INFO").arg("replication").clone();
        let info = connection.send_one(command, NODE_TIMEOUT).await;
        match info.and_then(|info| Ok(InfoDict::from_redis_value(info.extract_error()?)?)) {
            Ok(info) if is_replica(&info) || connection.is_superseded() => {
                self.reply = Err(interruption("the server is no longer the primary"));
            }
            Ok(info) if !self.wait.is_for_all => {
                self.note_departures(monitor.topology().history_at(address), &info);
            }
            Ok(_) => self.drop_lost_replicas(&monitor.topology(), connection),
            Err(error) => self.reply = Err(interruption(error)),
        }
        let lacks_replicas = |(_, replicas)| replicas < self.wait.replicas;
        (self.wait.is_for_all || self.expects_replicas) && self.counts().is_ok_and(lacks_replicas)
    }

    /// Waits again, for at most `timeout`.
    pub(super) async fn wait_again(&mut self, connection: &Lease<'_>, timeout: Duration) {
        let reply = connection.send_one(self.wait.command(timeout), NODE_TIMEOUT);
        let reply = reply.await.map_err(interruption);
        self.reply = reply.and_then(Value::extract_error);
    }

    /// Returns the error that has ended the wait, if any.
    pub(super) fn failure(&self) -> Option<Failure> {
        let error = self.reply.as_ref().err()?;
        Some(Failure::new(&cmd(self.wait.name()), error.clone()))
    }

    /// Fails unless enough nodes have confirmed the writes.
    pub(super) fn check(&self) -> ApiResult<()> {
        self.counts()?;
        self.shortfall().map_or(
            Ok(()),
            |message| Err(Code::QuorumUnreachable.error(message)),
        )
    }

    /// Describes the copies that are missing, unless the wait has succeeded or ended with an error.
    fn shortfall(&self) -> Option<String> {
        let (primaries, replicas) = self.counts().ok()?;
        if primaries == 0 {
            return Some(
                "the primary did not sync the write; check its appendfsync setting".into(),
            );
        }
        let remedy = if self.wait.fsync {
            "; check that each replica has `appendonly yes`"
        } else {
            ""
        };
        (replicas < self.wait.replicas).then(|| {
            let (confirmed, required) = (replicas + 1, self.wait.replicas + 1);
            format!("{confirmed} of the {required} required nodes confirmed the write{remedy}")
        })
    }

    /// Returns how many primaries and how many replicas have confirmed the writes.
    fn counts(&self) -> ApiResult<(u32, u32)> {
        if let Some(failure) = self.failure() {
            return Err(api_error(failure));
        }
        let reply = self.reply.clone().ok();
        if self.wait.fsync {
            parse(reply)
        } else {
            Ok((1, parse(reply)?))
        }
    }

    /// Notes whether replicas have only just gone, or are still catching up after a failover.
    fn note_departures(&mut self, history: Option<&Replicas>, info: &InfoDict) {
        let needed = self.wait.replicas;
        self.expects_replicas |= history.is_some_and(|history| {
            let has_just_gone = count_online(info) < needed && history.online.expected() >= needed;
            has_just_gone || history.online.before_disruption() >= needed
        });
    }

    /// Stops waiting for the replicas that the shard no longer expects. That counts only if the topology
    /// still has the server of `connection` as a working primary.
    fn drop_lost_replicas(&mut self, topology: &Topology, connection: &Lease<'_>) {
        let is_same = |node: &&Node| node.run_id == connection.server().run_id();
        if let Some(node) = topology.nodes.iter().find(is_same)
            && node.is_up()
            && node.replica_of.is_none()
        {
            self.wait.replicas = self.wait.replicas.min(node.history.in_sync.expected());
        }
    }
}

/// Returns the error with which Valkey ends a wait on a demotion. It also serves for a connection that
/// fails after the writes have been answered, since no attempt at those can still be on its way.
fn interruption(cause: impl ToString) -> RedisError {
    make_extension_error("UNBLOCKED".to_owned(), Some(cause.to_string()))
}
