//! A node's queue of jobs, bounded in bytes.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ringlab_core::internal::protocol::Command;
use ringlab_core::ring::NodeId;
use ringlab_core::store::{AdminCommand, Input, PeerMessage, Request};

use super::Node;
use super::relay::{Relay, ReplyTo};
use super::requests::{AdminReply, Batch};
use crate::api_error::{ApiResult, Code, Remedy};

/// The backlog at which new requests are refused.
pub(crate) const REQUEST_BACKLOG_MAX: u64 = 32 << 20;
/// The backlog at which messages are dropped. It is higher, so that accepted requests can finish.
const MESSAGE_BACKLOG_MAX: u64 = 128 << 20;
/// What a job counts for besides its keys and values.
const JOB_BYTES: u64 = 256;

pub(crate) enum Job {
    Messages {
        from: NodeId,
        messages: Vec<PeerMessage>,
    },
    Requests(Batch, ReplyTo),
    Admin(AdminCommand, AdminReply),
    /// A rare input that needs no reply.
    Input(Input),
    /// The background sync has completed.
    Synced,
    Inspect(Box<dyn FnOnce(&Node) + Send>),
    Stop,
}

#[derive(Clone)]
pub(crate) struct Mailbox(Arc<Shared>);

/// The node's side. Dropping it closes the mailbox.
pub(super) struct Inbox(Arc<Shared>);

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    wakeup: Condvar,
}

#[derive(Default)]
struct Queue {
    /// Each job with the bytes that it counts for.
    jobs: VecDeque<(Job, u64)>,
    backlog: u64,
    receiver: Receiver,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Receiver {
    #[default]
    Running,
    Waiting,
    /// It still waits, but a [relay](super::relay) is about to wake it.
    WakeScheduled,
    Stopped,
}

pub(super) fn channel() -> (Mailbox, Inbox) {
    let shared = Arc::<Shared>::default();
    (Mailbox(shared.clone()), Inbox(shared))
}

impl Shared {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wake(&self, mut queue: MutexGuard<'_, Queue>) {
        if matches!(queue.receiver, Receiver::Waiting | Receiver::WakeScheduled) {
            queue.receiver = Receiver::Running;
            drop(queue);
            self.wakeup.notify_one();
        }
    }
}

impl Mailbox {
    /// Queues a job without blocking. A job of any size is accepted while the backlog is under its
    /// limit.
    pub(crate) fn send(&self, job: Job) -> ApiResult<()> {
        let (payload, limit) = match &job {
            Job::Messages { messages, .. } => (
                messages.iter().map(PeerMessage::bytes).sum(),
                MESSAGE_BACKLOG_MAX,
            ),
            Job::Requests(requests, _) => (
                requests.iter().map(request_bytes).sum(),
                REQUEST_BACKLOG_MAX,
            ),
            Job::Admin(..) | Job::Inspect(_) => (0, MESSAGE_BACKLOG_MAX),
            Job::Input(_) | Job::Synced | Job::Stop => (0, u64::MAX),
        };
        let mut queue = self.0.queue();
        if queue.receiver == Receiver::Stopped {
            return Err(Code::Unavailable
                .error("the node has stopped")
                .advise(Remedy::SeeStatus));
        }
        if queue.backlog >= limit {
            return Err(Code::Overloaded.error("a node's queue is full; try again later"));
        }
        let relay = match &job {
            _ if queue.receiver == Receiver::Running => None,
            Job::Requests(..) | Job::Messages { .. } => Relay::current(),
            _ => None,
        };
        let bytes = JOB_BYTES + payload;
        queue.backlog += bytes;
        queue.jobs.push_back((job, bytes));
        match relay {
            None => self.0.wake(queue),
            Some(relay) if queue.receiver == Receiver::Waiting => {
                queue.receiver = Receiver::WakeScheduled;
                drop(queue);
                relay.wake_later(self);
            }
            Some(_) => {}
        }
        Ok(())
    }

    /// Returns the size of the queued jobs, as counted against the limit.
    pub(crate) fn backlog(&self) -> u64 {
        self.0.queue().backlog
    }

    /// Wakes the node if it has left a job waiting.
    pub(super) fn wake(&self) {
        let queue = self.0.queue();
        if !queue.jobs.is_empty() {
            self.0.wake(queue);
        }
    }
}

fn request_bytes(request: &Request) -> u64 {
    let value = match request.command() {
        Command::Put { value, .. } => value.bytes().len(),
        Command::Get { .. } | Command::Delete { .. } => 0,
    };
    (request.command().key().bytes().len() + value) as u64
}

impl Inbox {
    /// Waits for a job until `timeout` has passed, or for less.
    pub(super) fn receive(&self, timeout: Duration) -> Option<Job> {
        let mut queue = self.0.queue();
        if queue.jobs.is_empty() && !timeout.is_zero() {
            queue.receiver = Receiver::Waiting;
            let woken = self.0.wakeup.wait_timeout(queue, timeout);
            (queue, _) = woken.unwrap_or_else(PoisonError::into_inner);
            queue.receiver = Receiver::Running;
        }
        let (job, bytes) = queue.jobs.pop_front()?;
        queue.backlog -= bytes;
        Some(job)
    }

    pub(super) fn try_receive(&self) -> Option<Job> {
        self.receive(Duration::ZERO)
    }
}

impl Drop for Inbox {
    fn drop(&mut self) {
        let mut queue = self.0.queue();
        queue.receiver = Receiver::Stopped;
        // Dropping a job tells its sender, which may then use the mailbox.
        let _jobs = std::mem::take(&mut queue.jobs);
        drop(queue);
    }
}
