//! Chooses the next step from what the user has seen and from the state of the cluster.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{NodeRow, UndoAction};

use crate::engine::state::EngineState;
use crate::views::cluster::faults::{can_heal, is_stopped};
use crate::views::cluster::nodes::model::present;
use crate::views::cluster::ring::compared_shares;

/// The number of virtual nodes that the guide suggests.
pub(super) const VIRTUAL_NODES: u32 = 64;

pub(super) enum Step {
    /// A change is in progress. Has the node that joins, if it is the only one.
    Watch(Option<String>),
    Add,
    Compare,
    /// Raises the number of virtual nodes.
    Spread,
    Crash(NodeId, String),
    Heal {
        /// The only faulty node, if it is stopped.
        stopped: Option<String>,
        has_hints: bool,
    },
    Learn,
}

/// What the user has seen, whether through the guide or not.
#[derive(Default)]
pub(super) struct Progress {
    change: bool,
    comparison: bool,
    virtual_nodes: bool,
    fault: bool,
}

impl Progress {
    /// Records what `state` shows, and returns the next step. Returns `None` without a cluster.
    pub(super) fn next(&mut self, state: &EngineState, is_comparing: bool) -> Option<Step> {
        let (table, spec) = (state.nodes.get()?, state.spec.get()?);
        let (health, is_faulty) = (&state.frame.health, can_heal(&state.frame));
        self.change |= state.change.get().is_some();
        self.comparison |= is_comparing;
        self.virtual_nodes |= spec.settings.virtual_nodes >= VIRTUAL_NODES;
        self.fault |= is_faulty;
        let name = |row: &NodeRow| row.name.to_string();
        let (replicas, reads, writes) = table.effective;
        let victim = present(table).find(|row| row.fair > 0.0);
        Some(match victim {
            _ if state.transfer.is_some() => match state.change.get().map(|change| &change.deed) {
                Some(UndoAction::Add(_, name)) => {
                    Step::Watch(name.as_ref().map(|name| name.to_string()))
                }
                _ => Step::Watch(None),
            },
            _ if is_faulty => {
                let stopped = present(table).find(|row| is_stopped(row));
                Step::Heal {
                    stopped: stopped.filter(|_| health.down.len() == 1).map(name),
                    has_hints: health.hints > 0,
                }
            }
            _ if !self.change => Step::Add,
            _ if !self.comparison && compared_shares(state).is_some() => Step::Compare,
            _ if !self.virtual_nodes => Step::Spread,
            Some(row) if !self.fault && replicas > reads.max(writes) => {
                Step::Crash(row.id, name(row))
            }
            _ => Step::Learn,
        })
    }
}

impl Step {
    /// Says what the step teaches.
    pub(super) fn lesson(&self) -> String {
        match self {
            Self::Watch(Some(name)) => return format!(
                "{name} takes over the highlighted part of the ring. Only the keys there move to its column."
            ),
            Self::Watch(None) => "Only the keys whose replicas change are being copied.",
            Self::Add => "The dots are keys. See how few of them move when the cluster grows.",
            Self::Compare => {
                "All other keys stayed where they were. Without a ring, a key would go to node hash mod n. How many would move then?"
            }
            Self::Spread => {
                "A few points cut the ring unevenly. Give each node many points, called virtual nodes, and the columns level out."
            }
            Self::Crash(..) => "Each key also has copies on other nodes, so it survives when one of them fails.",
            Self::Heal { has_hints: true, .. } => {
                "Each ◆ is a hint: a write that a node keeps for an unreachable replica. It is handed over when that one returns."
            }
            Self::Heal { .. } => "Requests go on wherever enough replicas can answer them.",
            Self::Learn => "Select any node to break it in other ways. The lessons explain quorums, gossip and repair.",
        }
        .to_owned()
    }

    /// Returns the text of the step's button.
    pub(super) fn label(&self) -> String {
        match self {
            Self::Watch(_) => String::new(),
            Self::Add => "Add a node".to_owned(),
            Self::Compare => "Compare with hash mod n".to_owned(),
            Self::Spread => format!("Use {VIRTUAL_NODES} virtual nodes"),
            Self::Crash(_, name) => format!("Crash {name}"),
            Self::Heal {
                stopped: Some(name),
                ..
            } => format!("Restart {name}"),
            Self::Heal { .. } => "Heal all".to_owned(),
            Self::Learn => "Open the lessons".to_owned(),
        }
    }
}
