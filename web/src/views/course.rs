//! The course: what each step asks, does and explains. The Cluster view shows it, and `worker/course`
//! builds the run that each step starts with.
//!
//! A step's finding reports the run, whatever the student did. Its lesson holds for any run.

mod findings;
mod membership;
pub(crate) mod progress;
mod repair;
mod replication;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Command, Fault, Request, Setting, User};
use ringlab_sim::lab::protocol::Action as LabAction;

pub(crate) use self::findings::{Facts, Finding};
use crate::state::Action;
use crate::wire::course::{Chapter, Place};

pub(crate) struct Text {
    pub title: &'static str,
    pub summary: &'static str,
    pub steps: &'static [Step],
}

pub(crate) struct Step {
    /// Whether it goes on with the run of the step before. Otherwise it opens a run of its own.
    pub continues: bool,
    pub situation: &'static str,
    /// What to predict. Empty if there are no `choices`.
    pub question: &'static str,
    pub choices: &'static [&'static str],
    /// What to do, by hand or with the button.
    pub task: &'static str,
    /// Empty if the task is a button of the page.
    pub button: &'static str,
    pub deeds: fn(&Facts<'_>) -> Vec<Deed>,
    /// Returns what happened, once the task is done.
    pub finding: fn(&Facts<'_>) -> Option<Finding>,
    pub lesson: &'static str,
}

/// One thing that a step's button does.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Deed {
    Act(LabAction),
    Show(Action),
}

pub(crate) const fn text(chapter: Chapter) -> Text {
    match chapter {
        Chapter::Ring => membership::RING,
        Chapter::VirtualNodes => membership::VIRTUAL_NODES,
        Chapter::Quorums => replication::QUORUMS,
        Chapter::LostWrites => replication::LOST_WRITES,
        Chapter::Siblings => replication::SIBLINGS,
        Chapter::Repair => repair::REPAIR,
        Chapter::Zones => membership::ZONES,
        Chapter::Replacement => membership::REPLACEMENT,
    }
}

pub(crate) fn step(place: Place) -> Option<&'static Step> {
    text(place.chapter).steps.get(place.step)
}

/// Returns the command that keeps `copies` copies of each key, with majority quorums.
pub(crate) fn keep_copies(copies: u32) -> Command {
    let (n, majority) = (u64::from(copies), u64::from(copies / 2 + 1));
    Command::Set(vec![
        (Setting::N, n),
        (Setting::R, majority),
        (Setting::W, majority),
    ])
}

const YES_OR_NO: &[&str] = &["Yes", "No"];

fn act(action: impl Into<LabAction>) -> Deed {
    Deed::Act(action.into())
}

fn crash(node: u32) -> Deed {
    act(Fault::Crash(NodeId(node)))
}

fn get(user: User, key: &str) -> Deed {
    act(Command::Request(user, Request::Get { key: key.into() }))
}

fn put(user: User, key: &str, value: &str) -> Deed {
    let (key, value) = (key.into(), value.into());
    act(Command::Request(user, Request::Put { key, value }))
}

fn held_put(user: User, key: &str, value: &str) -> Deed {
    let (key, value) = (key.into(), value.into());
    act(LabAction::Hold(user, Request::Put { key, value }))
}
