//! Reads from a run what has happened since a step began.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    Answer, ChangeReport, Condition, NodeTable, Request,
};
use ringlab_sim::internal::lab::protocol::{ReplicaVersions, UserRequest};
use serde::{Deserialize, Serialize};

use crate::engine::nodes::{name_of, row_of};
use crate::engine::state::EngineState;
use crate::format::text::{brief, list, plural};

/// How long after its reply a request may still reach a replica or a fallback.
const STRAGGLERS: Duration = Duration::from_millis(250);

pub(crate) struct Facts<'a> {
    pub state: &'a EngineState,
    pub table: &'a NodeTable,
    /// The number of actions before the step.
    pub since: u32,
    pub is_comparing: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Finding {
    /// The index of the choice that came true. It is beyond them if none did.
    pub choice: usize,
    /// In the past tense, because it stays in view while the student goes on.
    pub text: String,
    /// Whether the run did something other than the task, and so says nothing about a prediction.
    pub is_off_task: bool,
}

/// The choice of a finding that no prediction offered.
pub(super) const NO_CHOICE: usize = usize::MAX;

impl Finding {
    pub(super) fn new(choice: impl Into<usize>, text: String) -> Option<Self> {
        Some(Self {
            choice: choice.into(),
            text,
            is_off_task: false,
        })
    }

    pub(super) const fn off_task(text: String) -> Option<Self> {
        Some(Self {
            choice: NO_CHOICE,
            text,
            is_off_task: true,
        })
    }
}

impl Facts<'_> {
    pub(super) fn has_acted(&self) -> bool {
        self.state.frame.actions > self.since
    }

    /// Iterates over the step's requests, oldest first.
    pub(super) fn requests(&self) -> impl Iterator<Item = &UserRequest> {
        let requests = self.state.frame.user_requests.iter();
        requests.filter(|request| request.action >= self.since)
    }

    /// Iterates over the step's answered gets of `key`.
    pub(super) fn gets(&self, key: &str) -> impl Iterator<Item = &UserRequest> {
        self.answered(key)
            .filter(|it| matches!(it.request, Request::Get { .. }))
    }

    pub(super) fn puts(&self, key: &str) -> impl Iterator<Item = &UserRequest> {
        self.answered(key)
            .filter(|it| matches!(it.request, Request::Put { .. }))
    }

    fn answered(&self, key: &str) -> impl Iterator<Item = &UserRequest> {
        self.requests()
            .filter(move |it| it.request.key() == key.as_bytes() && it.answer.is_some())
    }

    /// Returns the first of `requests` that did without `node`, provided that it cannot be reached.
    pub(super) fn without<'r>(
        &self,
        node: u32,
        mut requests: impl Iterator<Item = &'r UserRequest>,
    ) -> Option<&'r UserRequest> {
        let request = requests.find(|it| !it.counted.contains(&NodeId(node)));
        request.filter(|_| self.condition(node) != Condition::Well)
    }

    pub(super) fn condition(&self, node: u32) -> Condition {
        row_of(self.table, NodeId(node)).map_or(Condition::Crashed, |row| row.condition)
    }

    /// Returns the copies of `key`, if it is the followed key and its last request has run its course.
    pub(super) fn copies(&self, key: &str) -> Option<&[ReplicaVersions]> {
        let frame = &self.state.frame;
        let last_step = self.state.trace.get()?.steps.last()?.at;
        let is_over = frame.held.is_empty() && self.state.now.since(last_step) >= STRAGGLERS;
        let followed = frame.followed.as_ref().filter(|_| is_over)?;
        (followed.key == key.as_bytes()).then_some(&followed.replicas)
    }

    /// Returns the last membership change, once it is over.
    pub(super) fn change(&self) -> Option<&ChangeReport> {
        (self.state.change.get()).filter(|change| change.ended.is_some())
    }

    pub(super) fn names(&self, nodes: impl IntoIterator<Item = NodeId>) -> String {
        let names = list(nodes.into_iter().map(|node| name_of(self.state, node)));
        if names.is_empty() {
            "no node".to_owned()
        } else {
            names
        }
    }

    /// Says how a request ended, and whose answers decided that.
    pub(super) fn report(&self, request: &UserRequest) -> String {
        let from = self.names(request.counted.iter().copied());
        let verb = if matches!(request.request, Request::Get { .. }) {
            "get"
        } else {
            "put"
        };
        match &request.answer {
            Some(Answer::Stored { .. }) => format!("The put was confirmed by {from}."),
            Some(Answer::Values(values)) if values.is_empty() => {
                format!("The get found nothing on {from}.")
            }
            Some(Answer::Values(values)) => format!(
                "The get heard from {from}, and returned {}.",
                quoted(values)
            ),
            Some(Answer::QuorumUnreachable { needed, answered }) => {
                let needed = plural((*needed).into(), "answer", "answers");
                format!("The {verb} needed {needed} and got {answered}, so it failed.")
            }
            Some(Answer::Refused(_)) => format!("The coordinator refused the {verb}."),
            Some(Answer::NoAnswer) | None => format!("No reply to the {verb} reached the client."),
        }
    }

    /// Reports a request whose prediction was whether it would succeed.
    pub(super) fn success(&self, request: &UserRequest) -> Option<Finding> {
        Finding::new(!has_succeeded(request), self.report(request))
    }

    /// Reports a get whose prediction was among `values`, and then failure.
    pub(super) fn value(&self, get: &UserRequest, values: [&str; 2]) -> Option<Finding> {
        let choice = match &get.answer {
            Some(Answer::Values(got)) => values.iter().position(|value| *got == [value.as_bytes()]),
            _ => Some(values.len()),
        };
        Finding::new(choice.unwrap_or(NO_CHOICE), self.report(get))
    }
}

pub(super) const fn has_succeeded(request: &UserRequest) -> bool {
    matches!(
        request.answer,
        Some(Answer::Stored { .. } | Answer::Values(_))
    )
}

/// Returns the nodes whose copy has the value of `put`.
pub(super) fn holders(copies: &[ReplicaVersions], put: &UserRequest) -> Vec<NodeId> {
    let Request::Put { value, .. } = &put.request else {
        return Vec::new();
    };
    let has_value = |copy: &&ReplicaVersions| {
        copy.versions
            .iter()
            .any(|it| it.value.as_ref() == Some(value))
    };
    copies
        .iter()
        .filter(has_value)
        .map(|copy| copy.node)
        .collect()
}

/// Returns the values of the most complete copy.
pub(super) fn latest(copies: &[ReplicaVersions]) -> Vec<Vec<u8>> {
    let copy = copies
        .iter()
        .max_by_key(|copy| (!copy.is_stale, copy.versions.len()));
    let versions = copy.into_iter().flat_map(|copy| &copy.versions);
    versions
        .filter_map(|version| version.value.clone())
        .collect()
}

pub(super) fn quoted(values: &[Vec<u8>]) -> String {
    match values {
        [] => "nothing".to_owned(),
        _ => list(values.iter().map(|value| format!("“{}”", brief(value)))),
    }
}
