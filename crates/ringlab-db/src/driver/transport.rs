//! Carries messages between nodes.

use std::collections::BTreeMap;
use std::sync::{PoisonError, RwLock};

use ringlab_core::ring::NodeId;
use ringlab_core::store::PeerMessage;

use super::{Job, Mailbox};

/// Delivers messages to the [`Mailbox`] of another node.
pub(crate) trait Transport: Send + Sync {
    /// Sends without blocking. Messages may be dropped, but must never arrive twice: a write that
    /// is repeated across a restart can bring a deleted value back.
    ///
    /// Returns `false` only if none of them can arrive.
    fn send(&self, from: NodeId, to: NodeId, messages: Vec<PeerMessage>) -> bool;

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
    fn send(&self, from: NodeId, to: NodeId, messages: Vec<PeerMessage>) -> bool {
        let mailboxes = self
            .mailboxes
            .read()
            .unwrap_or_else(PoisonError::into_inner);
        mailboxes
            .get(&to)
            .is_some_and(|mailbox| mailbox.send(Job::Messages { from, messages }).is_ok())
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
