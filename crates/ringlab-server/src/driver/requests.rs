//! Matches a coordinator's replies to waiting clients.
//!
//! A write without a context takes two legs, a read and then the write. Both start here, which
//! saves a round trip to the HTTP threads.

use std::collections::HashMap;

use ringlab::store::protocol::message::{
    Certainty, Command, Input, Options, Outcome, RequestId, RequestKind,
};
use tokio::sync::oneshot;

use super::Node;

#[derive(Clone)]
pub(crate) struct Operation {
    pub(crate) command: Command,
    /// Whether to read the key first, and write with that read's context.
    pub(crate) reads_first: bool,
    pub(crate) options: Options,
}

pub(crate) struct Completion {
    pub(crate) outcome: Outcome,
    pub(crate) certainty: Certainty,
}

/// The requests in flight, whose number the coordinator limits.
pub(super) struct Requests {
    last_number: u64,
    pending: HashMap<u64, Pending>,
    completed: Vec<(oneshot::Sender<Completion>, Completion)>,
}

struct Pending {
    /// The kind of the current leg.
    kind: RequestKind,
    next_leg: Option<Command>,
    options: Options,
    reply: oneshot::Sender<Completion>,
}

impl Operation {
    pub(super) fn bytes(&self) -> u64 {
        let value = match &self.command {
            Command::Put { value, .. } => value.bytes().len(),
            Command::Get { .. } | Command::Delete { .. } => 0,
        };
        (self.command.key().bytes().len() + value) as u64
    }
}

impl Requests {
    /// Counts from a random number, because peers remember the ids of this node's previous run.
    pub(super) fn new(random: u64) -> Self {
        Self {
            last_number: random / 2,
            pending: HashMap::new(),
            completed: Vec::new(),
        }
    }

    pub(super) fn begin(
        &mut self,
        operation: Operation,
        reply: oneshot::Sender<Completion>,
    ) -> Input {
        let Operation {
            command,
            reads_first,
            options,
        } = operation;
        let (command, next_leg) = if reads_first {
            let key = command.key().clone();
            (Command::Get { key }, Some(command))
        } else {
            (command, None)
        };
        self.last_number += 1;
        let id = RequestId {
            number: self.last_number,
            leg: 0,
        };
        let pending = Pending {
            kind: command.kind(),
            next_leg,
            options,
            reply,
        };
        self.pending.insert(id.number, pending);
        Input::Request {
            id,
            command,
            options,
        }
    }

    /// Handles the outcome of a leg, and returns the next leg if there is one.
    pub(super) fn advance(
        &mut self,
        id: RequestId,
        outcome: Outcome,
        node: &Node,
    ) -> Option<Input> {
        let mut pending = self.pending.remove(&id.number)?;
        let (Some(mut command), Outcome::Values(read)) = (pending.next_leg.take(), &outcome) else {
            let certainty = outcome.certainty(pending.kind);
            self.completed
                .push((pending.reply, Completion { outcome, certainty }));
            return None;
        };
        if let Command::Put { key, context, .. } | Command::Delete { key, context } = &mut command {
            *context = read.siblings.context();
            // Also replace what arrived here during the read. A key's writes share a coordinator,
            // so racing writers overwrite each other instead of piling up siblings.
            if let Some(local) = node.cell(key) {
                context.join(&local.context());
            }
        }
        pending.kind = command.kind();
        let options = pending.options;
        self.pending.insert(id.number, pending);
        Some(Input::Request {
            id: RequestId { leg: 1, ..id },
            command,
            options,
        })
    }

    pub(super) fn send_replies(&mut self) {
        for (reply, completion) in self.completed.drain(..) {
            // The client may have gone.
            let _ = reply.send(completion);
        }
    }
}
