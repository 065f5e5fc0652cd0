//! Formats a run as a readable trace.

use ringlab_core::internal::protocol::{ExchangeEnd, Message};
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Event, Outcome, Request};
use ringlab_core::time::Instant;

use super::START_TIME;
use crate::trial::TrialAction;
use crate::workload::api::CallRecord;
use ringlab_sim::internal::world::cluster::Observed;

/// Formats the start of a script step.
pub(super) fn step(now: Instant, index: usize, action: TrialAction) -> String {
    line(now, &format!("== step {index}: {action}"))
}

/// Formats the end of the fault that step `index` started.
pub(super) fn fault_ended(now: Instant, index: usize) -> String {
    line(now, &format!("== the fault of step {index} ends"))
}

/// Formats the start of the liveness phase.
pub(super) fn healed(now: Instant) -> String {
    line(now, "== all faults have ended")
}

/// Formats the trace line for a completed call to the key-value API.
pub(super) fn call_ended(now: Instant, index: usize, record: &CallRecord) -> String {
    let CallRecord { key, call, .. } = record;
    let result = match record.read() {
        Some(read) => format!("{:?}", read.versions.objects),
        None => format!("{:?}", record.result),
    };
    line(now, &format!("call {index}, {call:?} of {key}: {result}"))
}

/// Formats an observation, or returns `None` for routine activity.
pub(super) fn observation(now: Instant, observation: &Observed) -> Option<String> {
    let text = match observation {
        Observed::Event(_, Event::ExchangeBegan { .. }) => return None,
        Observed::Event(_, Event::ExchangeEnded { end, stats, .. })
            if *end == ExchangeEnd::Done && stats.differing == 0 =>
        {
            return None;
        }
        Observed::Event(NodeId(node), event) => format!("node {node}: {event:?}"),
        Observed::Requested(NodeId(node), id, request) => {
            format!(
                "request {} to node {node}: {}",
                id.number,
                describe(request)
            )
        }
        Observed::Received(id, outcome) => {
            format!("request {} returns {}", id.number, summarize(outcome))
        }
        Observed::Sent(NodeId(from), NodeId(to), message) => match message.contents() {
            Message::Gossip { .. } | Message::AntiEntropy(_) => return None,
            message => format!(
                "node {from} to node {to}: {}",
                truncate(&format!("{message:?}"))
            ),
        },
        Observed::ChangeRequested(change) => {
            format!("change requested: {}", truncate(&format!("{change:?}")))
        }
        Observed::LayoutReceived(NodeId(node), version) => {
            format!("node {node} receives layout {version}")
        }
        Observed::Resumed(NodeId(node), pause) => format!("node {node} resumes after {pause:?}"),
        Observed::Crashed(NodeId(node)) => format!("node {node} crashes"),
        Observed::Wiped(NodeId(node)) => format!("node {node} loses its data"),
        Observed::Stored(NodeId(node), append) => format!("node {node} has stored {}", append.0),
        Observed::Appended(NodeId(node), append, record) => {
            format!(
                "node {node} stores {}: {}",
                append.0,
                truncate(&format!("{record:?}"))
            )
        }
        Observed::ReadDirectly(key, _) => format!("a get of {key:?} calls its replicas directly"),
        Observed::Replied(..)
        | Observed::Transmitted(_)
        | Observed::Released(_)
        | Observed::Completed(..)
        | Observed::Answered(..) => return None,
    };
    Some(line(now, &text))
}

/// The most characters shown of a message or record.
const TEXT_MAX: usize = 400;

fn truncate(text: &str) -> String {
    let mut shortened: String = text.chars().take(TEXT_MAX).collect();
    if shortened.len() < text.len() {
        shortened.push_str(" ...");
    }
    shortened
}

fn describe(request: &Request) -> String {
    let mut text = truncate(&format!("{:?}", request.command()));
    if let Some(condition) = request.condition() {
        text += &format!(" if {condition:?}");
    }
    if let Some(ttl) = request.ttl() {
        text += &format!(" for {ttl:?}");
    }
    text
}

fn summarize(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Stored(answer) | Outcome::Values(answer) => {
            let dots: Vec<_> = answer.siblings.versions().iter().map(|v| v.dot).collect();
            format!("{:?} {dots:?}", outcome.summary())
        }
        other => format!("{:?}", other.summary()),
    }
}

fn line(now: Instant, text: &str) -> String {
    let micros = now.since(START_TIME).as_micros();
    format!("{:>4}.{:06} {text}", micros / 1_000_000, micros % 1_000_000)
}
