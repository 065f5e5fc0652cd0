//! Describes a test's operations in words.

use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{
    Disconnect, LostUpdate, OperationKind, OperationSummary, WriteCondition,
};

use crate::format::text::plural;
use crate::ui::widgets::Tone;

/// Formats a time in milliseconds.
pub(super) fn millis(at: Instant) -> String {
    format!("{:.1}", at.0 as f64 / 1e3)
}

/// Gives the time from the request to its response, in milliseconds.
pub(super) fn period(operation: &OperationSummary) -> String {
    let ended = operation.ended.map(millis).unwrap_or_default();
    format!("{}–{ended}", millis(operation.sent))
}

/// Describes a request, with its options under the names that the client gives them.
pub(super) fn request(operation: &OperationSummary) -> String {
    let request = match operation.kind {
        OperationKind::Put => format!("put {}", value(&operation.value)),
        OperationKind::Delete => "delete".to_owned(),
        OperationKind::List => "list".to_owned(),
        OperationKind::Increment => format!("increment by {}", operation.value),
        OperationKind::Touch => "touch".to_owned(),
        OperationKind::Watch => "watch".to_owned(),
        _ => "get".to_owned(),
    };
    let condition = match operation.condition {
        Some(WriteCondition::Absent) => Some("ifAbsent"),
        Some(WriteCondition::Present) => Some("ifMatch *"),
        Some(_) => Some("ifMatch"),
        None => operation.has_context.then_some("a context"),
    };
    let ttl = operation
        .ttl
        .map(|seconds| format!("ttl {seconds}\u{202f}s"));
    let options: Vec<_> = condition
        .map(str::to_owned)
        .into_iter()
        .chain(ttl)
        .collect();
    if options.is_empty() {
        return request;
    }
    format!("{request} with {}", options.join(" and "))
}

/// Describes the expiry of the value that `put` stored.
pub(super) fn expiry(put: &OperationSummary) -> String {
    format!("{} from #{} expired.", value(&put.value), put.number)
}

/// Says what the server did, and what the client learned of it.
pub(super) fn result(operation: &OperationSummary) -> (String, Tone) {
    let (outcome, tone) = outcome(operation);
    match operation.disconnect {
        None => (outcome, tone),
        Some(Disconnect::Refused) => ("The connection was refused.".to_owned(), Tone::Warn),
        Some(Disconnect::RequestLost) => ("The request was lost.".to_owned(), Tone::Warn),
        Some(_) => {
            let tone = if tone == Tone::Bad { tone } else { Tone::Warn };
            (format!("{outcome} The response was lost."), tone)
        }
    }
}

fn outcome(operation: &OperationSummary) -> (String, Tone) {
    let (replaced, is_lost) = (numbers(&operation.replaced), !operation.lost.is_empty());
    let tone = if is_lost { Tone::Bad } else { Tone::Neutral };
    if let Some(error) = &operation.error {
        let mut text = format!("{} {}: {}.", error.status, error.code, error.message);
        if !replaced.is_empty() {
            text += &format!(" A replica stored it all the same, replacing {replaced}.");
        } else if error.may_be_stored {
            text += " It may have been stored.";
        }
        return (text, if is_lost { tone } else { Tone::Warn });
    }
    let text = match operation.kind {
        _ if !operation.is_finished => "In flight.".to_owned(),
        _ if operation.is_unchanged => "No change.".to_owned(),
        OperationKind::Get | OperationKind::Watch => format!("Read {}.", found(operation)),
        OperationKind::List => format!("Found {}.", plural(operation.listed.into(), "key", "keys")),
        OperationKind::Touch if operation.expires_at.is_none() => "Found no value.".to_owned(),
        _ if replaced.is_empty() => "Stored.".to_owned(),
        _ if !is_lost => format!("Stored, replacing {replaced}."),
        _ if operation.lost == operation.replaced => {
            format!("Stored, replacing {replaced} without having read it.")
        }
        _ => format!(
            "Stored, replacing {replaced} without having read {}.",
            numbers(&operation.lost)
        ),
    };
    match operation.expires_at {
        Some(deadline) => (
            format!("{text} Its deadline is {}\u{202f}ms.", millis(deadline)),
            tone,
        ),
        None => (text, tone),
    }
}

/// Returns whether the operation was passed to the coordinator.
pub(super) fn reached_cluster(operation: &OperationSummary) -> bool {
    let is_invalid = |status| matches!(status, 400 | 413 | 414 | 501);
    operation.is_finished
        && operation.kind != OperationKind::List
        && !operation
            .error
            .as_ref()
            .is_some_and(|error| is_invalid(error.status))
}

/// Tells a lost update in three steps.
pub(super) fn lost_update(
    LostUpdate {
        read, lost, write, ..
    }: &LostUpdate,
) -> [String; 3] {
    let wrote = |write: &OperationSummary| match write.kind {
        OperationKind::Put => format!("wrote {}", value(&write.value)),
        OperationKind::Touch => "moved the deadline".to_owned(),
        OperationKind::Increment => format!("added {}", write.value),
        _ => "deleted the key".to_owned(),
    };
    [
        format!("{} read {} (#{}).", read.client, found(read), read.number),
        format!(
            "{} {} (#{}), which that read did not include.",
            lost.client,
            wrote(lost),
            lost.number
        ),
        format!(
            "{} {} (#{}), which replaced #{}.",
            write.client,
            wrote(write),
            write.number,
            lost.number
        ),
    ]
}

/// Explains a read that found several values.
pub(super) fn siblings(read: &OperationSummary) -> Option<String> {
    let writers: Vec<u32> = read
        .found
        .iter()
        .filter_map(|(_, writer)| *writer)
        .collect();
    (writers.len() > 1).then(|| {
        format!(
            "#{} found siblings. The writes {} were concurrent, so the store kept each value.",
            read.number,
            numbers(&writers)
        )
    })
}

fn found(read: &OperationSummary) -> String {
    let describe = |(text, writer): &(String, Option<u32>)| match writer {
        Some(writer) => format!("{} from #{writer}", value(text)),
        None => value(text),
    };
    match &read.found[..] {
        [] => "no value".to_owned(),
        values => values
            .iter()
            .map(describe)
            .collect::<Vec<_>>()
            .join(" and "),
    }
}

fn value(text: &str) -> String {
    format!("‘{text}’")
}

fn numbers(operations: &[u32]) -> String {
    let numbers: Vec<_> = operations
        .iter()
        .map(|number| format!("#{number}"))
        .collect();
    numbers.join(" and ")
}
