//! Builds a request trace from node events.

use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::store::{Event, Outcome};
use ringlab_core::time::Instant;

use super::inbox::NodeEvent;
use crate::engine::protocol::{Answer, Request, Step, StepKind, Trace};

/// Appends a step if the event belongs to the traced request, and returns whether it did.
pub(super) fn record_event(trace: &mut Trace, observed: &NodeEvent) -> bool {
    let (request, step_kind) = match &observed.event {
        Event::RequestBegan { request, kind, .. } => (
            request,
            StepKind::Coordinate {
                read: *kind == RequestKind::Get,
            },
        ),
        Event::Asked {
            request,
            replicas,
            needed,
        } => (
            request,
            StepKind::Ask {
                replicas: replicas.clone(),
                needed: *needed,
            },
        ),
        Event::Replied {
            request,
            from,
            counted,
            needed,
        } => (
            request,
            StepKind::Reply {
                from: *from,
                counted: *counted,
                needed: *needed,
            },
        ),
        Event::FallbacksAsked { request, fallbacks } => {
            (request, StepKind::Fallbacks(fallbacks.clone()))
        }
        Event::Repaired { request, replicas } => (request, StepKind::Repaired(replicas.clone())),
        Event::Dropped { request, versions } => (request, StepKind::Dropped(versions.len())),
        Event::Hedged { request } => (request, StepKind::Hedge),
        Event::QuorumReached { request } => (request, StepKind::Quorum),
        Event::RepliedLate { request, from } => (request, StepKind::Late { from: *from }),
        _ => return false,
    };
    if request.number != trace.id {
        return false;
    }
    if matches!(step_kind, StepKind::Coordinate { .. }) {
        trace.coordinator = observed.node;
    }
    trace.steps.push(Step {
        at: observed.at,
        what: step_kind,
    });
    true
}

/// Closes a trace with the client's answer.
pub(super) fn record_answer(trace: &mut Trace, at: Instant, outcome: Option<&Outcome>) {
    trace.steps.push(Step {
        at,
        what: StepKind::Answer,
    });
    if let Some(Outcome::Stored(answer) | Outcome::Values(answer)) = outcome {
        trace.fallbacks.clone_from(&answer.fallbacks);
    }
    trace.answer = Some(answer_to(&trace.request, outcome));
}

/// Describes an outcome as the sender of `request` sees it. `None` is a timeout.
pub(crate) fn answer_to(request: &Request, outcome: Option<&Outcome>) -> Answer {
    let own_values = u32::from(matches!(request, Request::Put { .. }));
    match outcome {
        Some(Outcome::Stored(answer)) => Answer::Stored {
            beside: (answer.siblings.values().count() as u32).saturating_sub(own_values),
        },
        Some(Outcome::Values(answer)) => Answer::Values(
            answer
                .siblings
                .values()
                .map(|value| value.bytes().to_vec())
                .collect(),
        ),
        Some(Outcome::QuorumUnreachable {
            needed, answered, ..
        }) => Answer::QuorumUnreachable {
            needed: *needed,
            answered: *answered,
        },
        Some(Outcome::Refused(refusal)) => Answer::Refused(*refusal),
        _ => Answer::NoAnswer,
    }
}
