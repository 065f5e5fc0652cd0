//! View model of a request trace: whether it is outdated, and where its value came from.

use ringlab_sim::internal::engine::protocol::{
    Answer, ChangeReport, ClusterSpec, Request, StepKind, Trace,
};

#[cfg(test)]
mod tests;

/// Returns whether a get returned a preloaded value, which is the key's request count until it is
/// overwritten. A non-numeric value without a recorded write comes from a failed put.
#[must_use]
pub fn is_preloaded(trace: &Trace, spec: &ClusterSpec) -> bool {
    let Request::Get { key } = &trace.request else {
        return false;
    };
    let Some(Answer::Values(values)) = &trace.answer else {
        return false;
    };
    let is_number = |value: &Vec<u8>| value.iter().all(u8::is_ascii_digit);
    !values.is_empty()
        && values.iter().all(is_number)
        && spec.writes.iter().all(|(written, _)| **written != **key)
}

/// Returns whether the contacted replicas are known to still own the key, which holds if no layout
/// change has started or finished since they were contacted.
#[must_use]
pub fn is_current(trace: &Trace, last_change: Option<&ChangeReport>) -> bool {
    let is_ask = |kind: &StepKind| matches!(kind, StepKind::Ask { .. });
    let last_ask = trace.steps.iter().rfind(|step| is_ask(&step.what));
    match (last_ask, last_change) {
        (Some(last_ask), Some(change)) => last_ask.at >= change.ended.unwrap_or(change.began),
        _ => true,
    }
}
