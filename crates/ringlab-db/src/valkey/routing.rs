//! Sends a key's commands to its primary, through redirects and failovers.
//!
//! A write is sent again only after Valkey has answered the previous attempt. An unanswered one may
//! still be on its way, for example in a proxy. If a second attempt were acknowledged, the first could
//! arrive afterwards and undo the client's next write. An error that is not one of Valkey's known
//! refusals may come from such a proxy, so it does not count as an answer.

use std::io::{self, ErrorKind};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::poll_immediate;
use redis::{Pipeline, RedisError, RedisResult, RetryMethod, Value};
use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep, timeout_at};

use super::address_check::check_not_left_behind;
use super::batches::Outcome;
use super::endpoint::{Address, NODE_TIMEOUT};
use super::failure::Failure;
use super::line::Ticket;
use super::pool::Lane;
use super::shards::POLL_INTERVAL;
use super::slot::slot_of;
use super::wait::{Copies, DEADLINE_MARGIN, Progress, reply_time};
use super::{Gateway, api_error};
use crate::api_error::{ApiResult, Code};

/// How long a gateway keeps trying a request, or waits for its copies. The default timeouts of clients,
/// batches and shutdown are longer, so that they get the gateway's answer.
pub const REQUEST_TIME_MAX: Duration = Duration::from_secs(9);
/// The same for a write to a cluster whose demoted primaries stay paused for 10 seconds.
const LONG_PAUSE_DEADLINE: Duration = Duration::from_secs(15);
/// How often the first write in line looks whether its shard has enough replicas again.
const HOLD_PAUSE: Duration = Duration::from_millis(50);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Redirects to follow without a pause. It is enough for a stale slot map, a slot in migration, and
/// that migration ending meanwhile.
const REDIRECTS_MAX: u32 = 3;

/// The commands of one request for one key. They share a deadline.
pub(super) struct Request<'a> {
    gateway: &'a Gateway,
    pub(super) key: &'a [u8],
    started: Instant,
    deadline: Instant,
    copies: Copies,
    /// Present for a write.
    ticket: Option<Ticket<'a>>,
    /// The end of the last write's wait for copies, if it had one.
    pub(super) progress: Option<Progress>,
    /// Whether a write has been sent and not refused.
    pub(super) may_have_written: bool,
    /// Whether a write that has run is repeated if a failover interrupts its wait for copies.
    pub(super) is_repeatable: bool,
    /// Whether a write has been sent and not answered, so that it may yet run.
    has_unanswered_write: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Access {
    Read,
    /// Reads between `MULTI` and `EXEC`.
    ReadTransaction,
    /// Commands that change nothing, but that Valkey pauses as if they were writes.
    PausableRead,
    Write,
}

/// Where a node has said to go instead.
struct Redirect {
    address: Address,
    /// The slot is in migration, so its target serves only a command that follows `ASKING`.
    is_ask: bool,
}

impl<'a> Request<'a> {
    pub(super) fn new(gateway: &'a Gateway, key: &'a [u8]) -> Self {
        let started = Instant::now();
        Self {
            gateway,
            key,
            started,
            deadline: started + REQUEST_TIME_MAX,
            copies: Copies::of(gateway.options.w),
            ticket: None,
            progress: None,
            may_have_written: false,
            is_repeatable: false,
            has_unanswered_write: false,
        }
    }

    /// Begins a write, once its shard has enough replicas. `w` is the request's own number of copies.
    pub(super) async fn for_write(
        gateway: &'a Gateway,
        key: &'a [u8],
        w: Option<u32>,
    ) -> ApiResult<Self> {
        let mut request = Self::new(gateway, key);
        request.copies = w.map_or(request.copies, Copies::of);
        let topology = gateway.topology();
        if topology.stays_paused_after_failover() {
            request.deadline = request.started + LONG_PAUSE_DEADLINE;
        }
        let slot = topology.clustered.then(|| slot_of(key));
        request.ticket = Some(gateway.lines.arrive((request.copies, slot)));
        request.await_replicas().await?;
        check_not_left_behind(&gateway.topology())?;
        Ok(request)
    }

    /// Returns whether a write would now wait for copies.
    pub(super) fn waits_for_copies(&self) -> bool {
        self.waits_at(&self.gateway.topology().route(self.key))
    }

    /// Runs some reads, one write or one transaction, and returns the replies. It calls `commands` once
    /// for each attempt.
    pub(super) async fn execute(
        &mut self,
        mut commands: impl FnMut() -> Pipeline,
        access: Access,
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
            if !(is_transient(&failure.error)
                || failure.is_demotion()
                || self.awaits_replica(&failure, &address))
                || self.has_unanswered_write
                || (self.may_have_written && !self.is_repeatable)
                || Instant::now() + 2 * RETRY_PAUSE >= self.deadline
            {
                return Err(failure);
            }
            if redirects < REDIRECTS_MAX {
                redirect = Box::pin(self.read_redirect(&failure, &address)).await;
            }
            redirects += 1;
            if redirect.is_none() {
                redirects = 0;
                if Box::pin(self.pause(RETRY_PAUSE)).await.is_err() {
                    return Err(failure);
                }
            }
        }
    }

    /// Holds a write back while its shard has too few replicas, so that it is neither stored in vain
    /// nor ties up a connection.
    async fn await_replicas(&mut self) -> ApiResult<()> {
        let (mut has_waited, mut turn) = (false, self.wait_for_turn().await);
        loop {
            let topology = self.gateway.topology();
            let primary = topology.primary_of(self.key).filter(|node| node.is_up());
            let counts = primary.map(|node| (node, self.gateway.monitor.counts(&node.address)));
            let lack = |(node, counts)| Some((self.copies.lack(node, counts)?, counts));
            let Some((lack, counts)) = counts
                .map(|(it, counts)| (&it.address, counts))
                .and_then(lack)
            else {
                return turn.map_err(|elapsed| api_error(RedisError::from(timed_out(elapsed))));
            };
            let is_late = Instant::now() + DEADLINE_MARGIN >= self.deadline;
            let remedy = match self.copies {
                Copies::Replicas(needed) if !has_waited && counts.expected() < needed => {
                    "lower w, or start or add a replica"
                }
                Copies::Replicas(_) if is_late => "start the replica that has gone, or lower w",
                Copies::All if is_late => {
                    "start the replicas that have gone, or restart this gateway if they have been removed"
                }
                _ => {
                    (has_waited, turn) = (true, Box::pin(self.pause(HOLD_PAUSE)).await);
                    continue;
                }
            };
            return Err(Code::QuorumUnreachable.error(format!("{lack}; {remedy}")));
        }
    }

    /// Waits before the next attempt. A write does that in line, so that no later one overtakes it.
    async fn pause(&mut self, time: Duration) -> Result<(), Elapsed> {
        if let Some(ticket) = &mut self.ticket {
            ticket.hold();
        }
        sleep(time).await;
        self.wait_for_turn().await
    }

    async fn wait_for_turn(&self) -> Result<(), Elapsed> {
        match self.ticket.as_ref().filter(|ticket| ticket.is_in_line()) {
            Some(ticket) => Box::pin(timeout_at(self.deadline, ticket.wait_for_turn())).await,
            None => Ok(()),
        }
    }

    /// Returns where to go next, if `failure` is a redirect from `sender` that can be followed at once.
    async fn read_redirect(&self, failure: &Failure, sender: &Address) -> Option<Redirect> {
        let (target, slot) = failure.error.redirect_node()?;
        let monitor = &self.gateway.monitor;
        let topology = monitor.topology();
        if topology.is_replaced(sender, &failure.error) {
            monitor.connections.discard(sender);
            return None;
        }
        let is_ask = failure.has_code("ASK");
        let address = match topology.resolve(target, sender) {
            Some(address) => address,
            // The next refresh finds the slot's new owner.
            None if !is_ask => return None,
            // Only the sender knows where the slot is going.
            None => {
                let migrations = monitor.migrations(sender).await.ok()?;
                let (_, id) = migrations.iter().find(|(moving, _)| *moving == slot)?;
                topology.node(id)?.address.clone()
            }
        };
        Some(Redirect { address, is_ask })
    }

    /// Returns whether `min-replicas-to-write` has refused a write because a replica has only just gone.
    fn awaits_replica(&self, failure: &Failure, address: &Address) -> bool {
        if !failure.has_code("NOREPLICAS") {
            return false;
        }
        let may_be_unnoticed = self.started.elapsed() < 2 * POLL_INTERVAL;
        let counts = self.gateway.monitor.counts(address);
        counts.returning > 0 || (may_be_unnoticed && counts.online > 0)
    }

    async fn attempt(
        &mut self,
        address: &Address,
        is_ask: bool,
        mut pipeline: Pipeline,
        access: Access,
    ) -> Result<Vec<Value>, Failure> {
        // `ASKING` covers the next command or transaction, so each read needs its own.
        let asks = match access {
            _ if !is_ask => 0,
            Access::Read | Access::PausableRead => pipeline.len(),
            Access::ReadTransaction | Access::Write => 1,
        };
        if is_ask {
            pipeline = with_asking(&pipeline, asks);
        }
        let had_written = self.may_have_written;
        let replies = match access {
            Access::Read | Access::ReadTransaction => {
                self.read(address, &pipeline, Lane::Reads).await?
            }
            Access::PausableRead => self.read(address, &pipeline, Lane::Writes).await?,
            Access::Write => self.write_in_turn(address, &pipeline).await?,
        };
        let (mut values, mut refused_asking) = (Vec::new(), None);
        for (index, (command, reply)) in pipeline.cmd_iter().zip(replies).enumerate() {
            let reply = reply.extract_error();
            let reply = reply.map_err(|error| Failure::new(command, error));
            match reply {
                _ if index < 2 * asks && index.is_multiple_of(2) => refused_asking = reply.err(),
                Ok(value) => values.push(value),
                Err(failure) if !failure.is_refusal() => {
                    self.has_unanswered_write = matches!(access, Access::Write);
                    return Err(failure);
                }
                Err(failure) => {
                    self.may_have_written = had_written;
                    // Without `ASKING`, the node redirects the command back to where it came from.
                    return Err(refused_asking.unwrap_or(failure));
                }
            }
        }
        // For other writes, a failed wait matters only if the script has written, which the caller can tell.
        if matches!(access, Access::Write)
            && self.is_repeatable
            && let Some(failure) = self.progress.as_ref().and_then(Progress::failure)
        {
            return Err(failure);
        }
        if let (Access::Write, Some(ticket)) = (access, &mut self.ticket) {
            ticket.note_success();
        }
        Ok(values)
    }

    async fn read(
        &self,
        address: &Address,
        commands: &Pipeline,
        lane: Lane,
    ) -> RedisResult<Vec<Value>> {
        let monitor = &self.gateway.monitor;
        let read = async {
            let connection = monitor.connections.lease(address, lane).await?;
            monitor.check_server(&connection).await?;
            // The other lane only prepares a write, or follows up a read.
            if lane == Lane::Reads {
                monitor.check_link(&connection)?;
            }
            connection.expect_blocking(lane, self.deadline);
            connection.send(commands, NODE_TIMEOUT).await
        };
        timeout_at(self.deadline, read).await.map_err(timed_out)?
    }

    /// Writes, and tells the line as soon as the commands are queued.
    async fn write_in_turn(
        &mut self,
        address: &Address,
        commands: &Pipeline,
    ) -> Result<Vec<Value>, Failure> {
        let mut ticket = self.ticket.take();
        let result = {
            let mut write = pin!(self.write(address, commands));
            match poll_immediate(&mut write).await {
                Some(result) => result,
                None => {
                    ticket.iter_mut().for_each(Ticket::note_sent);
                    write.await
                }
            }
        };
        self.ticket = ticket;
        result
    }

    async fn write(
        &mut self,
        address: &Address,
        commands: &Pipeline,
    ) -> Result<Vec<Value>, Failure> {
        debug_assert!(!self.has_unanswered_write);
        self.progress = None;
        let (batches, copies) = (&self.gateway.batches, self.copies);
        // Writes that were queued while the shard still required a replica must go first.
        if !self.waits_at(address) && !batches.has_unsent(address, copies) {
            return Ok(self.write_without_wait(address, commands).await?);
        }
        match batches.send(address, copies, commands, self.deadline).await {
            Outcome::Unsent(failure) => Err(failure),
            Outcome::Unanswered(error) => {
                (self.may_have_written, self.has_unanswered_write) = (true, true);
                Err(error.into())
            }
            Outcome::Answered(replies, progress) => {
                (self.may_have_written, self.progress) = (true, Some(progress));
                Ok(replies)
            }
        }
    }

    /// Returns whether a write to `address` must wait for copies. Each attempt can reach another shard.
    fn waits_at(&self, address: &Address) -> bool {
        self.copies.needed(self.gateway.monitor.counts(address)) > 0
    }

    async fn write_without_wait(
        &mut self,
        address: &Address,
        commands: &Pipeline,
    ) -> RedisResult<Vec<Value>> {
        let (monitor, deadline) = (&self.gateway.monitor, self.deadline);
        let connect = async {
            let mut connection = monitor.connections.lease(address, Lane::Writes).await?;
            monitor.check_server(&connection).await?;
            connection.prepare_write(Lane::Writes).await?;
            connection.expect_blocking(Lane::Writes, deadline);
            RedisResult::Ok(connection)
        };
        let connection = timeout_at(deadline, connect).await.map_err(timed_out)??;
        (self.may_have_written, self.has_unanswered_write) = (true, true);
        let replies = connection.send(commands, reply_time(deadline)).await?;
        self.has_unanswered_write = false;
        Ok(replies)
    }
}

fn timed_out(_: Elapsed) -> io::Error {
    ErrorKind::TimedOut.into()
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
    error.is_io_error() || !matches!(error.retry_method(), RetryMethod::NoRetry)
}
