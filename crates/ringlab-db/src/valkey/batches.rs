//! Lets the writes that wait for the same copies share one `WAIT`, as a log's writers share one sync.
//!
//! `WAIT` blocks its connection, and covers only the writes that were made on it. So the writes that
//! arrive while a batch is in progress queue up, and then go out together on a connection of their own.
//! A task sends each batch, so that a request that is cancelled does not affect the others.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::mem;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use redis::{Cmd, Pipeline, RedisError, RedisResult, Value};
use tokio::sync::{Semaphore, oneshot};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::connections::Lease;
use super::endpoint::{Address, NODE_TIMEOUT};
use super::failure::Failure;
use super::monitor::Monitor;
use super::pool::{Lane, lock};
use super::wait::{CHECK_INTERVAL, Copies, DEADLINE_MARGIN, Progress, reply_time, test_command};

/// How many batches of a queue are usually in progress. With fewer, the batches are larger.
const TURNS: usize = 1;
/// How long a batch waits for a turn before it goes without one. Distant replicas and syncs would
/// otherwise cost each write two waits.
const LINGER_MAX: Duration = Duration::from_millis(5);
/// The most batches that a queue has in progress, each on its own connection.
const CONNECTIONS_MAX: usize = 32;
/// How often a batch that has no reply is followed by another command.
const NUDGE_INTERVAL: Duration = Duration::from_millis(500);

/// A queue for each node and each `w`.
pub(super) struct Batches {
    monitor: Arc<Monitor>,
    queues: Mutex<BTreeMap<(Address, Copies), Arc<Queue>>>,
}

pub(super) enum Outcome {
    Unsent(Failure),
    /// The write was sent but no reply came, so the server may have applied it, or may still do so.
    Unanswered(RedisError),
    /// The reply to each of its commands, and the end of its wait.
    Answered(Vec<Value>, Progress),
}

struct Queue {
    monitor: Arc<Monitor>,
    address: Address,
    copies: Copies,
    next: Mutex<NextBatch>,
    turns: Semaphore,
    connections: Semaphore,
}

#[derive(Default)]
struct NextBatch {
    /// How many batches have left the queue before it.
    number: u64,
    writes: Vec<Write>,
}

struct Write {
    commands: Vec<Cmd>,
    deadline: Instant,
    outcome: oneshot::Sender<Outcome>,
}

impl Batches {
    pub(super) fn new(monitor: Arc<Monitor>) -> Self {
        Self {
            monitor,
            queues: Mutex::default(),
        }
    }

    /// Sends one write's `commands` to `address` with the next batch.
    pub(super) async fn send(
        &self,
        address: &Address,
        copies: Copies,
        commands: &Pipeline,
        deadline: Instant,
    ) -> Outcome {
        let queue = self.queue(address, copies);
        let (sender, mut outcome) = oneshot::channel();
        let number = queue.push(Write {
            commands: commands.cmd_iter().cloned().collect(),
            deadline,
            outcome: sender,
        });
        let outcome = match timeout_at(deadline, &mut outcome).await {
            Ok(outcome) => outcome,
            Err(_) if queue.withdraw(number, &mut outcome) => {
                let error = RedisError::from(io::Error::from(ErrorKind::TimedOut));
                return Outcome::Unsent(error.into());
            }
            Err(_) => outcome.await,
        };
        // The task is dropped if its runtime shuts down.
        outcome.unwrap_or_else(|error| Outcome::Unanswered(io::Error::other(error).into()))
    }

    /// Returns whether any write has yet to be sent to `address`.
    pub(super) fn has_unsent(&self, address: &Address, copies: Copies) -> bool {
        let queues = lock(&self.queues);
        let mut queues = queues.values();
        let queue = queues.find(|it| it.copies == copies && it.address == *address);
        queue.is_some_and(|queue| !lock(&queue.next).writes.is_empty())
    }

    /// Forgets the queues that are not in use.
    pub(super) fn sweep(&self) {
        lock(&self.queues).retain(|_, queue| Arc::strong_count(queue) > 1);
    }

    fn queue(&self, address: &Address, copies: Copies) -> Arc<Queue> {
        let mut queues = lock(&self.queues);
        let queue = queues.entry((address.clone(), copies)).or_insert_with(|| {
            Arc::new(Queue {
                monitor: self.monitor.clone(),
                address: address.clone(),
                copies,
                next: Mutex::default(),
                turns: Semaphore::new(TURNS),
                connections: Semaphore::new(CONNECTIONS_MAX),
            })
        });
        queue.clone()
    }
}

impl Queue {
    /// Adds a write to the next batch, and returns that batch's number.
    fn push(self: &Arc<Self>, write: Write) -> u64 {
        let mut next = lock(&self.next);
        next.writes.push(write);
        let (number, is_first) = (next.number, next.writes.len() == 1);
        drop(next);
        if is_first {
            tokio::spawn(self.clone().send_next());
        }
        number
    }

    /// Takes a write out of the batch with this `number`. Returns false if that has already left.
    fn withdraw(&self, number: u64, outcome: &mut oneshot::Receiver<Outcome>) -> bool {
        let next = lock(&self.next);
        if next.number == number {
            outcome.close();
        }
        next.number == number
    }

    /// Returns the writes of the next batch, except those that have been withdrawn or cancelled.
    fn take(&self) -> Vec<Write> {
        let mut next = lock(&self.next);
        next.number += 1;
        let mut writes = mem::take(&mut next.writes);
        writes.retain(|write| !write.outcome.is_closed());
        writes
    }

    async fn send_next(self: Arc<Self>) {
        let _turn = timeout(LINGER_MAX, self.turns.acquire()).await;
        let _permit = self.connections.acquire().await;
        // The number falls when the address leads to a new primary, so it must not be newer than the
        // connection, which may lead to the former one.
        let needed = self.copies.needed(self.monitor.counts(&self.address));
        let (connection, writes) = (self.connect().await, self.take());
        match connection {
            Ok(connection) => {
                self.run(&connection, writes, needed).await;
                connection.release();
            }
            Err(failure) => {
                for write in writes {
                    write.finish(Outcome::Unsent(failure.clone()));
                }
            }
        }
    }

    async fn connect(&self) -> Result<Lease<'_>, Failure> {
        let connections = &self.monitor.connections;
        let mut connection = connections.lease(&self.address, Lane::Exclusive).await?;
        self.monitor.check_server(&connection).await?;
        connection.prepare_write(Lane::Exclusive).await?;
        // A wait that is forbidden or disabled must fail before the writes are stored.
        if !connection.may_wait() {
            let command = test_command();
            let reply = connection.send_one(command.clone(), NODE_TIMEOUT).await?;
            match reply.extract_error() {
                Ok(_) => connection.allow_waits(),
                Err(error) => {
                    // A replica refuses the wait, but the writes draw the more useful error.
                    let failure = Failure::new(&command, error);
                    if !failure.is_demotion() {
                        return Err(failure);
                    }
                }
            }
        }
        Ok(connection)
    }

    async fn run(&self, connection: &Lease<'_>, mut writes: Vec<Write>, needed: u32) {
        let Some(deadline) = writes.iter().map(|write| write.deadline).max() else {
            return;
        };
        let (mut commands, mut lengths) = (Pipeline::new(), Vec::with_capacity(writes.len()));
        for write in &mut writes {
            lengths.push(write.commands.len());
            for command in write.commands.drain(..) {
                commands.add_command(command);
            }
        }
        commands.add_command(self.copies.first_command(needed));
        connection.expect_blocking(Lane::Exclusive, deadline);
        let mut replies = match send_with_nudges(connection, &commands, deadline).await {
            Ok(replies) => replies.into_iter(),
            Err(error) => {
                for write in writes {
                    write.finish(Outcome::Unanswered(error.clone()));
                }
                return;
            }
        };
        let reply = replies.next_back().unwrap_or(Value::Nil);
        let progress = Progress::new(self.copies, needed, reply);
        let own_replies = |length| replies.by_ref().take(length).collect();
        let answered = writes.into_iter().zip(lengths.into_iter().map(own_replies));
        self.finish_wait(connection, answered.collect(), progress)
            .await;
    }

    /// Repeats the wait for as long as it should go on. Each write leaves it at its own deadline.
    async fn finish_wait(
        &self,
        connection: &Lease<'_>,
        mut writes: Vec<(Write, Vec<Value>)>,
        mut progress: Progress,
    ) {
        loop {
            let continues = progress
                .should_continue(&self.monitor, &self.address, connection)
                .await;
            let cutoff = Instant::now() + DEADLINE_MARGIN;
            let is_finished = |(write, replies): &mut (Write, Vec<Value>)| {
                let is_refused = replies.iter().any(|it| matches!(it, Value::ServerError(_)));
                !continues || is_refused || write.deadline <= cutoff
            };
            for (write, replies) in writes.extract_if(.., is_finished) {
                write.finish(Outcome::Answered(replies, progress.clone()));
            }
            let Some(deadline) = writes.iter().map(|(write, _)| write.deadline).min() else {
                return;
            };
            let timeout = CHECK_INTERVAL.min(deadline - cutoff);
            progress.wait_again(connection, timeout).await;
        }
    }
}

impl Write {
    fn finish(self, outcome: Outcome) {
        // This fails if the request has been cancelled.
        self.outcome.send(outcome).ok();
    }
}

/// Sends `commands`, and then an occasional ping until they are answered. After a pause, Valkey 9.1.0
/// may not resume a long pipeline until more arrives on its connection.
async fn send_with_nudges(
    connection: &Lease<'_>,
    commands: &Pipeline,
    deadline: Instant,
) -> RedisResult<Vec<Value>> {
    tokio::select! {
        biased;
        replies = connection.send(commands, reply_time(deadline)) => replies,
        never = nudge(connection) => match never {},
    }
}

async fn nudge(connection: &Lease<'_>) -> Infallible {
    loop {
        sleep(NUDGE_INTERVAL).await;
        timeout(NUDGE_INTERVAL, connection.ping()).await.ok();
    }
}
