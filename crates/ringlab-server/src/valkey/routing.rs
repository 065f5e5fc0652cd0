//! Sends a key's commands to its primary, through redirects and failovers.

use std::io::{self, ErrorKind};
use std::time::Duration;

use redis::{Cmd, Pipeline, RedisError, RetryMethod, Value};
use tokio::time::{Instant, sleep, timeout_at};

use super::Gateway;
use super::endpoint::Address;
use super::failure::Failure;

/// How long a request keeps trying.
const DEADLINE: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Redirects to follow without a pause. It is enough for a stale slot map, a slot in migration, and
/// that migration ending meanwhile.
const REDIRECTS_MAX: u32 = 3;

/// The commands of one request for one key. They share a deadline.
pub(super) struct Request<'a> {
    gateway: &'a Gateway,
    pub(super) key: &'a [u8],
    deadline: Instant,
    /// Whether a write has been sent and not refused.
    pub(super) may_have_written: bool,
    /// Whether a write that may have run is sent again. One that was refused always is.
    pub(super) may_resend: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Access<'a> {
    Read,
    /// Reads between `MULTI` and `EXEC`.
    ReadTransaction,
    Write,
    /// A write, followed on the same connection by this `WAIT` or `WAITAOF`.
    WriteAndWait(&'a Cmd),
}

/// Where a node has said to go instead.
struct Redirect {
    address: Address,
    /// The slot is in migration, so its target serves only a command that follows `ASKING`.
    is_ask: bool,
}

impl<'a> Request<'a> {
    pub(super) fn new(gateway: &'a Gateway, key: &'a [u8]) -> Self {
        Self {
            gateway,
            key,
            deadline: Instant::now() + DEADLINE,
            may_have_written: false,
            may_resend: true,
        }
    }

    /// Runs some reads, one write or one transaction, and returns the replies, including any to a
    /// wait. It calls `commands` once for each attempt.
    pub(super) async fn execute(
        &mut self,
        commands: impl FnMut() -> Pipeline,
        access: Access<'_>,
    ) -> Result<Vec<Value>, Failure> {
        let result = timeout_at(self.deadline, self.retry(commands, access)).await;
        result.map_err(|_| RedisError::from(io::Error::from(ErrorKind::TimedOut)))?
    }

    async fn retry(
        &mut self,
        mut commands: impl FnMut() -> Pipeline,
        access: Access<'_>,
    ) -> Result<Vec<Value>, Failure> {
        let (mut redirect, mut redirects) = (None, 0);
        loop {
            let (address, is_ask) = match redirect.take() {
                Some(Redirect { address, is_ask }) => (address, is_ask),
                None => (self.gateway.topology().route(self.key), false),
            };
            let failure = match self.attempt(&address, is_ask, commands(), access).await {
                Ok(replies) => return Ok(replies),
                Err(failure) => failure,
            };
            if !is_transient(&failure.error)
                || (self.may_have_written && !self.may_resend)
                || Instant::now() + 2 * RETRY_PAUSE >= self.deadline
            {
                return Err(failure);
            }
            if redirects < REDIRECTS_MAX
                && let Some((target, _)) = failure.error.redirect_node()
            {
                let address = self.gateway.topology().resolve(target, &address);
                let is_ask = failure.has_code("ASK");
                redirect = address.map(|address| Redirect { address, is_ask });
            }
            redirects += 1;
            if redirect.is_none() {
                redirects = 0;
                sleep(RETRY_PAUSE).await;
            }
        }
    }

    async fn attempt(
        &mut self,
        address: &Address,
        is_ask: bool,
        mut pipeline: Pipeline,
        access: Access<'_>,
    ) -> Result<Vec<Value>, Failure> {
        // `ASKING` covers the next command or transaction, so each read needs its own.
        let asks = match access {
            _ if !is_ask => 0,
            Access::Read => pipeline.len(),
            Access::ReadTransaction | Access::Write | Access::WriteAndWait(_) => 1,
        };
        if is_ask {
            pipeline = with_asking(&pipeline, asks);
        }
        let (connections, before_wait) = (&self.gateway.monitor.connections, pipeline.len());
        let connection = if let Access::WriteAndWait(wait) = access {
            pipeline.add_command(wait.clone());
            connections.exclusive(address).await?
        } else {
            connections.shared(address).await?
        };
        let had_written = self.may_have_written;
        self.may_have_written |= matches!(access, Access::Write | Access::WriteAndWait(_));
        let replies = connection.send(&pipeline).await?;
        let (mut values, mut refused_asking) = (Vec::new(), None);
        for (index, (command, reply)) in pipeline.cmd_iter().zip(replies).enumerate() {
            let reply = reply.extract_error();
            let reply = reply.map_err(|error| Failure::new(command, error));
            match reply {
                _ if index < 2 * asks && index.is_multiple_of(2) => refused_asking = reply.err(),
                Ok(value) => values.push(value),
                Err(failure) if index < before_wait => {
                    self.may_have_written = had_written;
                    // Without `ASKING`, the node redirects the command back to where it came from.
                    return Err(refused_asking.unwrap_or(failure));
                }
                Err(failure) => return Err(failure),
            }
        }
        Ok(values)
    }
}

/// Puts `ASKING` before each of the first `count` commands.
fn with_asking(commands: &Pipeline, count: usize) -> Pipeline {
    let mut pipeline = Pipeline::new();
    for (index, command) in commands.cmd_iter().enumerate() {
        if index < count {
            pipeline.cmd("ASKING");
        }
        pipeline.add_command(command.clone());
    }
    pipeline
}

fn is_transient(error: &RedisError) -> bool {
    // UNBLOCKED ends a WAIT on a primary that has just been demoted.
    error.is_io_error()
        || error.code() == Some("UNBLOCKED")
        || !matches!(error.retry_method(), RetryMethod::NoRetry)
}
