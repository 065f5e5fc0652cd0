//! Rules for the commands that a user gives a lab. They are applied before a command is recorded,
//! so the commands in a link replay as they are.

use ringlab_core::ring::NodeSpec;

use super::{Engine, membership};
use crate::engine::protocol::{ClusterSpec, Command, Condition, NewNode};

/// What a rebuild would hide.
pub(crate) enum Hidden {
    /// The change in progress, which it would complete.
    Change,
    /// The empty disk of the node with this name, which it would refill.
    WipedDisk(String),
    /// The absence of the node with this name, whose disk it would read and write.
    Unreachable(String),
}

impl Engine {
    /// Returns what `command` would hide by rebuilding the cluster, which moves all data at once.
    pub(crate) fn hidden_by(&self, command: &Command) -> Option<Hidden> {
        let wiped = || {
            let nodes = self.nodes();
            nodes.filter(|node| self.condition(node.id) == Condition::Wiped)
        };
        let is_changing = self.is_changing();
        let may_rebuild = matches!(
            command,
            Command::VirtualNodes(_) | Command::Undo | Command::Redo
        );
        let unreachable = || {
            let is_new_ring = matches!(*command, Command::VirtualNodes(count) if count != self.spec.settings.virtual_nodes);
            let node = is_new_ring
                .then(|| self.spec.nodes.iter().find(|it| !self.is_reachable(it.id)))??;
            Some(Hidden::Unreachable(node.name.to_string()))
        };
        if !may_rebuild || !(is_changing || wiped().next().is_some()) {
            return unreachable();
        }
        let mut trial = self.clone();
        if trial.execute(command.clone()).is_err() || trial.rebuilds == self.rebuilds {
            return None;
        }
        // Undoing the change itself is a way to cancel it, unless it includes an earlier one.
        let keeps_change = matches!(command, Command::VirtualNodes(_))
            || !self.last_change.merged().is_empty()
            || trial.spec.nodes == self.spec.nodes
                && trial.spec.settings.quorum_config() == self.spec.settings.quorum_config();
        if is_changing && keeps_change {
            return Some(Hidden::Change);
        }
        let refilled = wiped().find(|node| trial.condition(node.id) == Condition::Crashed);
        refilled
            .map(|node| Hidden::WipedDisk(node.name.to_string()))
            .or_else(unreachable)
    }

    /// Names new nodes like the existing ones, if those are all one prefix and a number.
    pub(crate) fn continue_names(&self, nodes: &mut [NewNode]) {
        let queued = self.queue.iter().flat_map(|command| match command {
            Command::Add(nodes) => nodes.as_slice(),
            _ => &[],
        });
        self.spec.continue_names(queued, nodes);
    }
}

impl ClusterSpec {
    /// Returns the node that a lab adds when it is given no name, weight or zone, unless it is full.
    #[must_use]
    pub fn next_node(&self) -> Option<NodeSpec> {
        let mut nodes = vec![NewNode::default()];
        self.continue_names([].iter(), &mut nodes);
        let mut plan = membership::plan(self, &Command::Add(nodes))?.ok()?;
        plan.next.nodes.pop()
    }

    fn continue_names<'a>(&self, queued: impl Iterator<Item = &'a NewNode>, nodes: &mut [NewNode]) {
        let mut prefixes = self.nodes.iter().map(|node| {
            let name = node.name.as_str();
            let prefix = name.trim_end_matches(|character: char| character.is_ascii_digit());
            (prefix != name).then_some(prefix)
        });
        let first = prefixes.next().flatten();
        // The engine gives `node-` names by itself, which keeps links short.
        let Some(prefix) = first.filter(|&prefix| prefix != "node-") else {
            return;
        };
        if !prefixes.all(|other| other == first) {
            return;
        }
        let queued = queued.filter_map(|node| node.name.clone());
        let chosen = queued.chain(nodes.iter().filter_map(|node| node.name.clone()));
        let existing = self.nodes.iter().map(|node| node.name.clone());
        let taken: Vec<_> = existing.chain(chosen).collect();
        let mut free = (self.next_id..)
            .map_while(|number| format!("{prefix}{number}").parse().ok())
            .filter(|name| !taken.contains(name));
        for node in nodes.iter_mut().filter(|node| node.name.is_none()) {
            node.name = free.next();
        }
    }
}
