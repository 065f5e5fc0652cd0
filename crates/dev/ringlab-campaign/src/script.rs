//! Scripts: the inputs of a campaign run, generated from a seed before the run starts.

mod choice;
mod generate;
mod keep;
mod membership;

use std::fmt;
use std::time::Duration;

use ringlab_core::store::model::settings::Settings;

use crate::fault::{ScriptedFault, Swarm};
use crate::workload::{Mix, Operation};

pub use choice::{Choice, Choices};
pub use keep::{Keep, KeepError};
pub use membership::MembershipAction;

/// The initial configuration and timed steps of one run.
#[derive(Clone, Debug)]
pub struct Script {
    /// The seed that generated the script. It also seeds the simulation.
    pub seed: u64,
    /// The initial configuration.
    pub setup: Setup,
    /// The steps in chronological order. Their indices stay the same when others are skipped.
    pub steps: Vec<Step>,
}

/// The cluster, workload and fault configuration of a run.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Initial number of nodes.
    pub nodes: u32,
    /// Virtual nodes per node.
    pub virtual_nodes: u32,
    /// Number of preloaded keys, named `key-0` and so on.
    pub rows: u32,
    /// The initial settings of every node.
    pub settings: Settings,
    /// The settings changes that the operator may request.
    pub choices: Choices,
    /// Number of simulated users.
    pub users: usize,
    /// Number of retries per operation.
    pub tries: u32,
    /// Whether the last user delegates supported operations to the library's client.
    pub has_patron: bool,
    /// The operation mix.
    pub mix: Mix,
    /// The enabled fault kinds.
    pub swarm: Swarm,
    /// The duration over which the steps are spread.
    pub span: Duration,
}

/// An action scheduled at a given time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    /// The time since the start of the run.
    pub at: Duration,
    /// The action to perform.
    pub act: Action,
}

/// An action in a script.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Queues an operation for the user with this index.
    Operate(usize, Operation),
    /// Injects a fault for the given duration.
    Fault(ScriptedFault, Duration),
    /// Requests a membership change.
    Move(MembershipAction),
    /// Changes settings.
    Choose(Choice, Recipients),
}

/// The nodes that initially receive a settings change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recipients {
    /// The first half of the nodes receive it before the rest.
    First,
    /// The operator submits it normally, for all nodes.
    All,
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Operate(user, operation) => write!(f, "user {user}: {operation}"),
            Self::Fault(fault, duration) => write!(f, "fault, for {duration:?}: {fault}"),
            Self::Move(change) => write!(f, "operator: {change}"),
            Self::Choose(choice, Recipients::All) => write!(f, "operator: {choice}"),
            Self::Choose(choice, Recipients::First) => {
                write!(f, "half of the nodes receive: {choice}")
            }
        }
    }
}

impl fmt::Display for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Settings {
            replication,
            r,
            w,
            strictness,
            read_repair,
            ..
        } = self.settings;
        write!(
            f,
            "{} nodes of {} virtual nodes, n={} r={r} w={w} {strictness:?}, {read_repair:?} repair, \
             {} users, {} rows, faults: {:?}",
            self.nodes,
            self.virtual_nodes,
            replication.n,
            self.users,
            self.rows,
            self.swarm.kinds()
        )
    }
}

#[cfg(test)]
mod tests;
