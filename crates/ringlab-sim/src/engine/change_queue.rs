//! The layout changes that wait for the one in progress.

use std::collections::VecDeque;

use ringlab_core::ring::NodeId;

use crate::engine::protocol::{Command, CommandError, WAITING_MAX};

/// At most [`WAITING_MAX`] commands, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct ChangeQueue {
    commands: VecDeque<Command>,
}

impl ChangeQueue {
    pub(super) fn len(&self) -> usize {
        self.commands.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Command> {
        self.commands.iter()
    }

    pub(super) fn push(&mut self, command: Command) -> Result<(), CommandError> {
        if self.commands.len() == WAITING_MAX {
            return Err(CommandError::TooManyWaiting);
        }
        self.commands.push_back(command);
        Ok(())
    }

    pub(super) fn pop(&mut self) -> Option<Command> {
        self.commands.pop_front()
    }

    pub(super) fn clear(&mut self) {
        self.commands.clear();
    }

    /// Makes the commands that refer to node `old` refer to `new`.
    pub(super) fn renumber(&mut self, old: NodeId, new: NodeId) {
        let ids = self.commands.iter_mut().flat_map(targets);
        for id in ids.filter(|id| **id == old) {
            *id = new;
        }
    }
}

/// Returns the nodes that a queued command refers to.
fn targets(command: &mut Command) -> &mut [NodeId] {
    match command {
        Command::Remove(ids) | Command::Replace(ids) => ids,
        Command::Reweight(id, _) | Command::Rezone(id, _) => std::slice::from_mut(id),
        _ => &mut [],
    }
}
