//! Carries messages between nodes.

use std::collections::BTreeMap;
use std::sync::{PoisonError, RwLock};

use ringlab::ring::NodeId;
use ringlab::store::protocol::message::{Message, RequestId};

use crate::driver::{Job, Mailbox};

/// Delivers messages to the [`Mailbox`] of another node.
pub(crate) trait Transport: Send + Sync {
    /// Sends without blocking. Messages may be dropped, but must never arrive twice: a write that
    /// is repeated across a restart can bring a deleted value back.
    fn send(&self, from: NodeId, to: NodeId, messages: Vec<Message>);

    /// Starts delivering the messages for a node of this process.
    fn attach(&self, node: NodeId, mailbox: Mailbox);

    fn detach(&self, node: NodeId);
}

/// Connects the nodes of one process, without serializing their messages.
#[derive(Default)]
pub(crate) struct InProcess {
    mailboxes: RwLock<BTreeMap<NodeId, Mailbox>>,
}

impl Transport for InProcess {
    fn send(&self, from: NodeId, to: NodeId, messages: Vec<Message>) {
        let mailboxes = self
            .mailboxes
            .read()
            .unwrap_or_else(PoisonError::into_inner);
        let deliver = |from: NodeId, to: NodeId, messages| {
            let sent = mailboxes
                .get(&to)
                .map(|mailbox| mailbox.send(Job::Messages { from, messages }));
            matches!(sent, Some(Ok(())))
        };
        let requests: Vec<_> = messages.iter().filter_map(awaited_request).collect();
        if !deliver(from, to, messages) && !requests.is_empty() {
            // These certainly did not arrive, so their coordinator need not wait for its deadline.
            let declines = requests
                .into_iter()
                .map(|request| Message::Declined { request });
            deliver(to, from, declines.collect());
        }
    }

    fn attach(&self, node: NodeId, mailbox: Mailbox) {
        let mut mailboxes = self
            .mailboxes
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        mailboxes.insert(node, mailbox);
    }

    fn detach(&self, node: NodeId) {
        let mut mailboxes = self
            .mailboxes
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        mailboxes.remove(&node);
    }
}

/// Returns the request that waits for a reply to `message`, if any.
fn awaited_request(message: &Message) -> Option<RequestId> {
    match message {
        Message::Read { request, .. }
        | Message::Write { request, .. }
        | Message::Replicate { request, .. } => Some(*request),
        _ => None,
    }
}
