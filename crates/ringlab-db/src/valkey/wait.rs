//! Waits for a write to reach replicas or disks.

use std::time::Duration;

use redis::{Cmd, FromRedisValue, InfoDict, RedisResult, Value, cmd, make_extension_error, pipe};
use tokio::time::{Instant, timeout_at};

use super::connections::Lease;
use super::endpoint::{NODE_TIMEOUT, WAIT_TIME};
use super::failure::Failure;
use super::replicas::{count_online, is_replica};
use super::topology::{Node, Topology};
use super::{Gateway, api_error, parse};
use crate::api_error::{ApiError, ApiResult, Code};

/// A request stops waiting for a replica this long before its deadline, to have time for the rest.
const DEADLINE_MARGIN: Duration = Duration::from_millis(500);

/// The replicas that a write waits for, and whether each copy must be on disk.
#[derive(Clone, Copy)]
pub(super) struct Wait {
    replicas: u32,
    fsync: bool,
}

/// Returns how long to wait for the reply to a write. Only that reply tells whether the write has run,
/// so even one that is sent just before its request's `deadline` gets as long as a read.
pub(super) fn reply_time(deadline: Instant) -> Duration {
    NODE_TIMEOUT.max(deadline.saturating_duration_since(Instant::now()))
}

impl Gateway {
    /// Returns what a write must wait for. If the key's shard has too few replicas, the write is
    /// refused before it is stored or ties up a connection. Replicas that have only just gone get
    /// until `deadline` to return.
    pub(super) async fn wait_for(
        &self,
        key: &[u8],
        copies: u32,
        deadline: Instant,
    ) -> ApiResult<Option<Wait>> {
        let wait = Wait {
            replicas: copies - 1,
            fsync: self.options.fsync,
        };
        if wait.replicas == 0 {
            return Ok(wait.fsync.then_some(wait));
        }
        let topology = self.topology();
        let Some(node) = wait.short_primary(&topology, key) else {
            return Ok(Some(wait));
        };
        if node.history.expected() < wait.replicas {
            return Err(wait.refusal(node, "lower w, or start or add a replica"));
        }
        let has_returned = |topology: &Topology| wait.short_primary(topology, key).is_none();
        let returned = Box::pin(self.monitor.wait_until(has_returned));
        match timeout_at(deadline - DEADLINE_MARGIN, returned).await {
            Ok(()) => Ok(Some(wait)),
            Err(_) => Err(wait.refusal(node, "start the replica that has gone, or lower w")),
        }
    }

    /// Follows up a wait whose `reply` counts too few copies. `connection` has carried the write.
    ///
    /// The wait is repeated if replicas have only just gone, or are still catching up after a failover.
    /// If the server is no longer the primary, `reply` becomes the error `UNBLOCKED`. Most servers end
    /// a wait with that themselves, but a demoted node of a Valkey 9 cluster lets it time out.
    pub(super) async fn extend_wait(
        &self,
        key: &[u8],
        wait: Wait,
        connection: &Lease<'_>,
        reply: &mut Value,
        deadline: Instant,
    ) -> RedisResult<()> {
        let send = async |command| {
            let commands = pipe().add_command(command).clone();
            let replies = connection.send(&commands, reply_time(deadline)).await;
            replies.map(|mut replies| replies.remove(0))
        };
        let mut expects_replicas = false;
        while wait.lacks_copies(reply) {
            // The topology may be too old to show a demotion, or that a replica has gone.
            let info = send(cmd("INFO").arg("replication").clone()).await?;
            let info = InfoDict::from_redis_value(info.extract_error()?)?;
            if is_replica(&info) || connection.is_superseded() {
                let detail = "the server is no longer the primary".to_owned();
                let error = make_extension_error("UNBLOCKED".to_owned(), Some(detail));
                *reply = Value::ServerError(error.try_into()?);
                break;
            }
            expects_replicas |= self.topology().history_of(key).is_some_and(|history| {
                let has_just_gone =
                    count_online(&info) < wait.replicas && history.expected() >= wait.replicas;
                has_just_gone || history.before_disruption() >= wait.replicas
            });
            let time_left = (deadline - DEADLINE_MARGIN).saturating_duration_since(Instant::now());
            // To Valkey, a timeout of 0 means no limit.
            if !(expects_replicas && wait.lacks_replicas(reply)) || time_left.as_millis() == 0 {
                break;
            }
            *reply = send(wait.command_with_timeout(time_left.min(WAIT_TIME))).await?;
        }
        Ok(())
    }
}

impl Wait {
    pub(super) fn command(self) -> Cmd {
        self.command_with_timeout(WAIT_TIME)
    }

    fn command_with_timeout(self, timeout: Duration) -> Cmd {
        let mut command = cmd(if self.fsync { "WAITAOF" } else { "WAIT" });
        let millis = timeout.as_millis() as u64;
        command.arg((self.fsync.then_some(1), self.replicas, millis));
        command
    }

    /// Returns whether `reply` counts too few replicas, or lacks the primary's own sync.
    pub(super) fn lacks_copies(self, reply: &Value) -> bool {
        let counts = self.counts(Some(reply.clone()));
        counts.is_ok_and(|(primaries, replicas)| primaries == 0 || replicas < self.replicas)
    }

    fn lacks_replicas(self, reply: &Value) -> bool {
        let counts = self.counts(Some(reply.clone()));
        counts.is_ok_and(|(_, replicas)| replicas < self.replicas)
    }

    pub(super) fn check(self, reply: Option<Value>) -> ApiResult<()> {
        let message = match self.counts(reply)? {
            (0, _) => "the primary did not sync the write; check its appendfsync setting".into(),
            (_, replicas) if replicas < self.replicas => format!(
                "{} of the {} required nodes confirmed the write",
                replicas + 1,
                self.replicas + 1
            ),
            _ => return Ok(()),
        };
        Err(Code::QuorumUnreachable.error(message))
    }

    /// Returns how many primaries and how many replicas have confirmed the write.
    fn counts(self, reply: Option<Value>) -> ApiResult<(u32, u32)> {
        match reply {
            Some(Value::ServerError(error)) => {
                Err(api_error(Failure::new(&self.command(), error.into())))
            }
            _ if self.fsync => parse(reply),
            _ => Ok((1, parse(reply)?)),
        }
    }

    /// Returns the key's primary, if it is up and has too few replicas.
    fn short_primary<'a>(self, topology: &'a Topology, key: &[u8]) -> Option<&'a Node> {
        let primary = topology.primary_of(key);
        primary.filter(|node| node.is_up() && node.replicas < self.replicas)
    }

    fn refusal(self, primary: &Node, remedy: &str) -> ApiError {
        Code::QuorumUnreachable.error(format!(
            "w is {}, but {} and its connected replicas number {}; {remedy}",
            self.replicas + 1,
            primary.address,
            primary.replicas + 1
        ))
    }
}
