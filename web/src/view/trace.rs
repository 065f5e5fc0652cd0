//! What is to be said of a request's way: whether it still holds for the ring as it is, and whether
//! its value was loaded.

use ringlab_sim::engine::protocol::{Answer, ChangeReport, Request, Situation, StepKind, Trace};

#[cfg(test)]
mod tests;

/// Whether a request got a loaded key's value: a number of requests, while nobody writes over it. Any
/// other text came from a write that failed.
#[must_use]
pub fn is_loaded(trace: &Trace, situation: &Situation) -> bool {
    let Request::Get { key } = &trace.request else {
        return false;
    };
    let Some(Answer::Values(values)) = &trace.answer else {
        return false;
    };
    let is_number = |value: &Vec<u8>| value.iter().all(u8::is_ascii_digit);
    !values.is_empty()
        && values.iter().all(is_number)
        && situation
            .writes
            .iter()
            .all(|(written, _)| **written != **key)
}

/// Whether the nodes that a request asked are still those that hold its key: no membership change
/// has begun since, and one that was under way then still is.
#[must_use]
pub fn is_current(trace: &Trace, last_change: Option<&ChangeReport>) -> bool {
    let is_ask = |what: &StepKind| matches!(what, StepKind::Ask { .. });
    let asked = trace.steps.iter().rfind(|step| is_ask(&step.what));
    match (asked, last_change) {
        (Some(asked), Some(change)) => asked.at >= change.ended.unwrap_or(change.began),
        _ => true,
    }
}
