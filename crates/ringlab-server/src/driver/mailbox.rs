//! A node's queue of jobs, bounded in bytes.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::protocol::Command;
use ringlab::store::{AdminCommand, Input, PeerMessage, Request};
use tokio::sync::oneshot;

use super::Node;
use super::requests::{AdminReply, Outcomes};
use crate::api_error::{ApiResult, Code};

/// The backlog at which new requests are refused.
const REQUEST_BACKLOG_MAX: u64 = 32 << 20;
/// The backlog at which messages are dropped. It is higher, so that accepted requests can finish.
const MESSAGE_BACKLOG_MAX: u64 = 128 << 20;
/// What a job counts for besides its keys and values.
const JOB_BYTES: u64 = 256;

pub(crate) enum Job {
    Messages {
        from: NodeId,
        messages: Vec<PeerMessage>,
    },
    Requests(Vec<Request>, oneshot::Sender<Outcomes>),
    Admin(AdminCommand, AdminReply),
    /// A rare input that needs no reply.
    Input(Input),
    /// The background sync has completed.
    Synced,
    Inspect(Box<dyn FnOnce(&Node) + Send>),
    Stop,
}

#[derive(Clone)]
pub(crate) struct Mailbox {
    sender: mpsc::Sender<Queued>,
    backlog: Arc<AtomicU64>,
}

pub(super) struct Inbox {
    receiver: mpsc::Receiver<Queued>,
    backlog: Arc<AtomicU64>,
}

struct Queued {
    job: Job,
    bytes: u64,
}

pub(super) fn channel() -> (Mailbox, Inbox) {
    let (sender, receiver) = mpsc::channel();
    let backlog = Arc::<AtomicU64>::default();
    (
        Mailbox {
            sender,
            backlog: backlog.clone(),
        },
        Inbox { receiver, backlog },
    )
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
        if self.backlog.load(Ordering::Relaxed) >= limit {
            return Err(Code::Overloaded.error("a node's queue is full; try again later"));
        }
        let bytes = JOB_BYTES + payload;
        self.backlog.fetch_add(bytes, Ordering::Relaxed);
        self.sender
            .send(Queued { job, bytes })
            .map_err(|_| Code::Unavailable.error("the node has stopped; see /v1/admin/status"))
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
    pub(super) fn receive(&self, timeout: Duration) -> Option<Job> {
        Some(self.release(self.receiver.recv_timeout(timeout).ok()?))
    }

    pub(super) fn try_receive(&self) -> Option<Job> {
        Some(self.release(self.receiver.try_recv().ok()?))
    }

    fn release(&self, queued: Queued) -> Job {
        self.backlog.fetch_sub(queued.bytes, Ordering::Relaxed);
        queued.job
    }
}
