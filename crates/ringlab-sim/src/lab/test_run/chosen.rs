//! The faults that a test chooses by itself.

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::ring::{NodeId, NodeName};
use serde::Deserialize;

use super::TestError;
use crate::engine::Engine;
use crate::engine::protocol::{ClusterSpec, Command, Fault, NewNode};
use crate::lab::protocol::Action;
use crate::spec::numbered_name;

/// A fault that a test asks for, with the names of its nodes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChosenFault {
    /// Stops a node.
    Crash(String),
    /// Starts a crashed node from its disk.
    Restart(String),
    /// Cuts these nodes off from the others and the clients, in place of any earlier partition.
    Partition(Vec<String>),
    /// Drops the messages from the first node to the second.
    Cut(String, String),
    /// Begins to add the [next node](super::TestRun::next_node).
    Add,
    /// Begins to remove a node.
    Remove(String),
}

/// A fault that a test asks for in one of its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChosenClientFault {
    /// Stops the client. The seed decides whether its requests in flight still arrive.
    Crash,
    /// Breaks its open connections, and refuses new ones.
    Disconnect,
    /// Delays each further request and response by this many milliseconds.
    Delay(u32),
    /// Ends a disconnection and a delay.
    Reconnect,
}

/// What the test has chosen so far.
#[derive(Debug)]
pub(super) struct Choices {
    /// The nodes that the cluster has once its queued changes have ended.
    members: Vec<NodeName>,
    next_number: u32,
    crashed: SortedSet<NodeId>,
    is_partitioned: bool,
    needs_healing: bool,
}

impl Choices {
    pub(super) fn new(spec: &ClusterSpec) -> Self {
        Self {
            members: spec.nodes.iter().map(|node| node.name.clone()).collect(),
            next_number: spec.next_id,
            crashed: SortedSet::new(),
            is_partitioned: false,
            needs_healing: false,
        }
    }

    pub(super) fn next_node(&self) -> NodeName {
        numbered_name(self.next_number)
    }

    /// Validates a fault, notes it, and returns the action that injects it.
    pub(super) fn choose(
        &mut self,
        fault: &ChosenFault,
        engine: &Engine,
    ) -> Result<Action, TestError> {
        let action = match fault {
            ChosenFault::Crash(name) => {
                let node = self.find(name, engine)?;
                self.crashed.insert(node);
                Fault::Crash(node).into()
            }
            ChosenFault::Restart(name) => {
                let node = self.find(name, engine)?;
                self.crashed.remove(&node);
                Fault::Restart(node).into()
            }
            ChosenFault::Partition(names) => {
                let nodes = names.iter().map(|name| self.find(name, engine));
                let nodes: Vec<_> = nodes.collect::<Result<_, _>>()?;
                self.is_partitioned = !nodes.is_empty();
                Fault::Partition(nodes).into()
            }
            ChosenFault::Cut(from, to) if from == to => {
                let reason = format!("cannot cut {from} off from itself: name two different nodes");
                return Err(TestError::Invalid(reason));
            }
            ChosenFault::Cut(from, to) => {
                Action::Cut(self.find(from, engine)?, self.find(to, engine)?)
            }
            ChosenFault::Add => self.add(),
            ChosenFault::Remove(name) => self.remove(name, engine)?,
        };
        self.needs_healing = true;
        Ok(action)
    }

    /// Returns whether a random fault, or its end, would undo a chosen one.
    pub(super) fn overrides(&self, random: &Action) -> bool {
        match random {
            Action::Command(Command::Fault(Fault::Restart(node))) => self.crashed.contains(node),
            Action::Command(Command::Fault(Fault::Partition(_))) => self.is_partitioned,
            _ => false,
        }
    }

    /// Forgets the faults. Returns whether there were any.
    pub(super) fn heal(&mut self) -> bool {
        self.crashed.clear();
        self.is_partitioned = false;
        std::mem::take(&mut self.needs_healing)
    }

    fn add(&mut self) -> Action {
        let name = self.next_node();
        self.next_number += 1;
        self.members.push(name.clone());
        let node = NewNode {
            name: Some(name),
            ..NewNode::default()
        };
        Command::Add(vec![node]).into()
    }

    fn remove(&mut self, name: &str, engine: &Engine) -> Result<Action, TestError> {
        let node = self.find(name, engine)?;
        // The engine would check a queued removal only when its turn comes, too late for an error.
        if self.members.iter().all(|member| member.as_str() == name) {
            let reason = format!("cannot remove {name}, which is the last node: add another first");
            return Err(TestError::Invalid(reason));
        }
        self.members.retain(|member| member.as_str() != name);
        Ok(Command::Remove(vec![node]).into())
    }

    fn find(&self, name: &str, engine: &Engine) -> Result<NodeId, TestError> {
        if let Some(node) = engine.nodes().find(|node| node.name.as_str() == name) {
            return Ok(node.id);
        }
        let members = Vec::from_iter(self.members.iter().map(NodeName::as_str));
        Err(TestError::Invalid(if members.contains(&name) {
            format!("{name} starts only when the earlier changes have ended: sleep or heal first")
        } else {
            let members = members.join(", ");
            format!("there is no node named {name:?}; the nodes are {members}")
        }))
    }
}
