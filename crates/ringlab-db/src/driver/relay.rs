//! Batches the wake-ups between an HTTP thread and the nodes, each of which takes a system call.
//!
//! A request or a peer's message is queued for its node at once, but the node is woken only after the thread has polled
//! the other tasks that are ready. A node hands all of a turn's replies for one thread to that thread's
//! relay task, which passes them on locally. Each request still gets its reply as soon as that is known.

use std::cell::OnceCell;

use tokio::sync::{mpsc, oneshot};

use super::Outcomes;
use super::mailbox::Mailbox;

thread_local! {
    static RELAY: OnceCell<Relay> = const { OnceCell::new() };
}

/// The queue of a thread's relay task. The limit on requests in flight bounds it.
#[derive(Clone)]
pub(super) struct Relay(mpsc::UnboundedSender<Message>);

enum Message {
    Wake(Mailbox),
    Replies(Vec<Reply>),
}

type Reply = (oneshot::Sender<Outcomes>, Outcomes);

/// Where the outcomes of a job go.
pub(crate) struct ReplyTo {
    sender: oneshot::Sender<Outcomes>,
    relay: Option<Relay>,
}

/// The unsent replies of a node, grouped by receiving thread. Dropping this sends them.
#[derive(Default)]
pub(super) struct Replies(Vec<(Option<Relay>, Vec<Reply>)>);

/// Gives the calling thread a relay, and returns the task that the thread must run for it.
pub fn install() -> impl Future<Output = ()> {
    let (sender, mut messages) = mpsc::unbounded_channel();
    RELAY.with(|relay| drop(relay.set(Relay(sender))));
    async move {
        while let Some(message) = messages.recv().await {
            match message {
                Message::Wake(mailbox) => mailbox.wake(),
                Message::Replies(replies) => deliver(replies),
            }
        }
    }
}

fn deliver(replies: Vec<Reply>) {
    for (sender, outcomes) in replies {
        // The client may have gone.
        let _ = sender.send(outcomes);
    }
}

impl Relay {
    /// Returns the calling thread's relay, if it has one.
    pub(super) fn current() -> Option<Self> {
        RELAY.with(|relay| relay.get().cloned())
    }

    /// Wakes a node once the tasks that are ready on the relay's thread have run.
    pub(super) fn wake_later(&self, mailbox: &Mailbox) {
        if self.0.send(Message::Wake(mailbox.clone())).is_err() {
            mailbox.wake();
        }
    }
}

impl ReplyTo {
    /// Creates a channel whose reply passes through the calling thread's relay, if it has one.
    pub(crate) fn channel() -> (Self, oneshot::Receiver<Outcomes>) {
        let (sender, receiver) = oneshot::channel();
        let relay = Relay::current();
        (Self { sender, relay }, receiver)
    }

    pub(super) fn is_closed(&self) -> bool {
        self.sender.is_closed()
    }
}

impl Replies {
    pub(super) fn push(&mut self, to: ReplyTo, outcomes: Outcomes) {
        let is_same = |relay: &Option<Relay>| match (relay, &to.relay) {
            (Some(one), Some(other)) => one.0.same_channel(&other.0),
            (one, other) => one.is_none() && other.is_none(),
        };
        match self.0.iter_mut().find(|(relay, _)| is_same(relay)) {
            Some((_, replies)) => replies.push((to.sender, outcomes)),
            None => self.0.push((to.relay, vec![(to.sender, outcomes)])),
        }
    }

    pub(super) fn send(&mut self) {
        for (relay, replies) in self.0.drain(..) {
            match relay {
                // This fails only if the thread has stopped, and its clients with it.
                Some(relay) => drop(relay.0.send(Message::Replies(replies))),
                None => deliver(replies),
            }
        }
    }
}

impl Drop for Replies {
    fn drop(&mut self) {
        self.send();
    }
}
