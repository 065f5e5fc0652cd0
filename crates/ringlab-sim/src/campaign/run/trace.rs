//! Formats a run as a readable trace.

use ringlab::ring::NodeId;
use ringlab::store::protocol::message::{Event, ExchangeEnd, Message, Outcome};
use ringlab::time::Instant;

use super::START_TIME;
use crate::campaign::trial::TrialAction;
use crate::world::cluster::Observation;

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

/// Formats an observation, or returns `None` for routine activity.
pub(super) fn observation(now: Instant, observation: &Observation) -> Option<String> {
    let text = match observation {
        Observation::Event(_, Event::ExchangeBegan { .. }) => return None,
        Observation::Event(_, Event::ExchangeEnded { end, tally, .. })
            if *end == ExchangeEnd::Done && tally.differing == 0 =>
        {
            return None;
        }
        Observation::Event(NodeId(node), event) => format!("node {node}: {event:?}"),
        Observation::Asked(NodeId(node), id, command) => {
            format!("request {} to node {node}: {command:?}", id.number)
        }
        Observation::Told(id, outcome) => {
            format!("request {} returns {}", id.number, summarize(outcome))
        }
        Observation::Sent(NodeId(from), NodeId(to), message) => match message {
            Message::Gossip { .. } | Message::AntiEntropy(_) => return None,
            message => format!(
                "node {from} to node {to}: {}",
                truncate(&format!("{message:?}"))
            ),
        },
        Observation::Wished(change) => {
            format!("change requested: {}", truncate(&format!("{change:?}")))
        }
        Observation::Resumed(NodeId(node), pause) => format!("node {node} resumes after {pause:?}"),
        Observation::Crashed(NodeId(node)) => format!("node {node} crashes"),
        Observation::Wiped(NodeId(node)) => format!("node {node} loses its data"),
        Observation::Stored(NodeId(node), append) => format!("node {node} has stored {}", append.0),
        Observation::Appended(NodeId(node), append, record) => {
            format!(
                "node {node} stores {}: {}",
                append.0,
                truncate(&format!("{record:?}"))
            )
        }
        Observation::Replied(..) => return None,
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
