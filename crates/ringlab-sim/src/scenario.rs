//! Data-driven cluster tests in the style of etcd's `rafttest`. A scenario is a text file of
//! commands and their expected output, which can be regenerated from a run.
//!
//! ```text
//! # A write waits for two of three.
//! nodes 3
//! quorum 3 2 2
//!
//! > put a 1 via 0
//! stored by 0 1
//! ```
//!
//! Lines before the first step configure the cluster. A step starts with `> ` and is followed by
//! its expected output, up to the next step, blank line or comment. Comment lines start with `#`.

#[cfg(test)]
mod diagram;

mod parse;
mod refusals;
mod runner;

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{Setting, Settings};

use crate::world::fault::Fault;

/// A parsed scenario.
#[derive(Clone, Debug)]
pub struct Scenario {
    setup: Setup,
    steps: Vec<Step>,
}

#[derive(Clone, Debug)]
struct Setup {
    nodes: u32,
    virtual_nodes: u32,
    settings: Settings,
}

#[derive(Clone, Debug)]
struct Step {
    /// The one-based line number of the command.
    line: usize,
    action: Action,
    expected: Vec<String>,
}

/// The command of a step. For client and operator requests, the last `NodeId` field is the node
/// that receives the request.
#[derive(Clone, Debug)]
enum Action {
    /// Reads a key and saves its context.
    Get(User, String, NodeId),
    /// Writes a value with the user's saved context.
    Put(User, String, String, NodeId),
    /// Writes a value with an empty context.
    Blind(User, String, String, NodeId),
    /// Deletes a key with the user's saved context.
    Delete(User, String, NodeId),
    /// Writes this many numbered keys sequentially.
    Fill(u32, NodeId),
    /// Writes this many numbered keys concurrently.
    Flood(u32, NodeId),
    /// Advances simulated time.
    Run(Duration),
    /// Injects or ends a fault.
    Fault(Fault),
    /// Adds a node.
    Add(NodeId, NodeId),
    /// Removes a node.
    Remove(NodeId, NodeId),
    /// Declares the first node lost and replaces it with the second, under the same name.
    Replace(NodeId, NodeId, NodeId),
    /// Aborts the change in progress, declaring the listed nodes lost.
    Withdraw(NodeId, Vec<NodeId>),
    /// Makes a node lead the change in progress, declaring the listed nodes lost.
    TakeOver(NodeId, Vec<NodeId>),
    /// Changes a setting on the running cluster.
    Set(Setting, u64, NodeId),
    /// Prints each node's record for a key.
    Show(String),
    /// Prints each node's hint count.
    Hints,
    /// Prints a node's files and the number of disk reads since they were last printed.
    Disk(NodeId),
    /// Prints the peers that each node considers suspect or down.
    PeerStates,
    /// Prints the members of each node's read ring.
    Ring,
}

/// The index of a user. Each user has separate causal contexts.
type User = usize;

/// An error parsing a scenario.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: expected {expected}")]
pub struct ScenarioError {
    /// The one-based line number.
    pub line: usize,
    /// The one-based column, in characters.
    pub column: usize,
    /// A description of the expected input.
    pub expected: String,
}

/// The result of running a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioResult {
    /// The steps whose output differed, as (line, expected output, actual output).
    pub differences: Vec<(usize, Vec<String>, Vec<String>)>,
    /// The scenario text with the actual output in place of the expected output.
    pub rewritten: String,
}

impl Scenario {
    /// Parses a scenario.
    ///
    /// # Errors
    ///
    /// Returns the position of the first invalid token.
    pub fn parse(text: &str) -> Result<Self, ScenarioError> {
        parse::scenario(text)
    }

    /// Returns the one-based line number of each step.
    pub fn lines(&self) -> impl Iterator<Item = usize> {
        self.steps.iter().map(|step| step.line)
    }

    /// Runs the scenario on a new cluster. `text` must be the source it was parsed from.
    #[must_use]
    pub fn run(&self, text: &str) -> ScenarioResult {
        let mut runner = runner::Runner::new(&self.setup);
        let mut differences = Vec::new();
        let mut outputs = Vec::new();
        for step in &self.steps {
            let actual = runner.execute(&step.action);
            if actual != step.expected {
                differences.push((step.line, step.expected.clone(), actual.clone()));
            }
            outputs.push(actual);
        }
        ScenarioResult {
            differences,
            rewritten: rewritten(text, &outputs),
        }
    }
}

/// Returns `text` with each step's expected output replaced by its entry in `outputs`.
fn rewritten(text: &str, outputs: &[Vec<String>]) -> String {
    let mut out = String::new();
    let mut outputs = outputs.iter();
    let mut in_expected = false;
    for line in text.lines() {
        let is_step = line.starts_with(parse::STEP_PREFIX);
        let ends = line.trim().is_empty() || line.starts_with('#') || is_step;
        in_expected &= !ends;
        if !in_expected {
            out.push_str(line);
            out.push('\n');
        }
        if is_step {
            for actual in outputs.next().into_iter().flatten() {
                out.push_str(actual);
                out.push('\n');
            }
            in_expected = true;
        }
    }
    out
}

#[cfg(test)]
mod tests;
