//! What a step of the course asks, does and explains.
//!
//! A step's finding reports the run, whatever the student did. Its lesson holds for any run.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, Fault, NewNode, Request, User};
use ringlab_sim::internal::lab::protocol::Action as LabAction;

use super::findings::{Facts, Finding};
use crate::state::Action;
use crate::views::cluster::Feature;

pub(crate) struct Text {
    pub title: &'static str,
    pub summary: &'static str,
    /// What the chapter has shown.
    pub recap: &'static [&'static str],
    /// The key and the value that the request form starts with.
    pub example: [&'static str; 2],
    /// The controls and pictures that the challenge needs.
    pub challenge_shows: &'static [Feature],
    pub steps: &'static [Step],
}

pub(crate) struct Step {
    /// Whether it goes on with the run of the step before. Otherwise it opens a run of its own.
    pub continues: bool,
    /// The controls and pictures that it needs.
    pub shows: &'static [Feature],
    pub situation: &'static str,
    /// What to predict. Empty if there are no `choices`.
    pub question: &'static str,
    pub choices: &'static [&'static str],
    /// What to do, by hand or with the button.
    pub task: &'static str,
    /// Empty if the task is a button of the page.
    pub button: &'static str,
    pub subtasks: fn(&Facts<'_>) -> Vec<Subtask>,
    /// Returns what happened, once the task is done.
    pub finding: fn(&Facts<'_>) -> Option<Finding>,
    pub lesson: &'static str,
}

/// One part of a step's task, which its button does.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Subtask {
    Act(LabAction),
    Show(Action),
    /// A part of the task that the button leaves to the student.
    ByHand(LabAction),
}

pub(super) const YES_OR_NO: &[&str] = &["Yes", "No"];

pub(super) fn act(action: impl Into<LabAction>) -> Subtask {
    Subtask::Act(action.into())
}

pub(super) fn crash(node: u32) -> Subtask {
    act(Fault::Crash(NodeId(node)))
}

pub(super) fn get(user: User, key: &str) -> Subtask {
    act(Command::Request(user, Request::Get { key: key.into() }))
}

pub(super) fn add_node() -> Subtask {
    act(Command::Add(vec![NewNode::default()]))
}

pub(super) fn held_put(user: User, key: &str, value: &str) -> Subtask {
    let (key, value) = (key.into(), value.into());
    act(LabAction::Hold(user, Request::Put { key, value }))
}
