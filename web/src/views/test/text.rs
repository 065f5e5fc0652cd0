//! Describes a test's operations in words.

use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{
    Abandonment, Disconnect, OperationKind, OperationSummary, WriteCondition,
};

use crate::format::text::{abridge, plural};
use crate::ui::widgets::Tone;

/// The most characters of a key, and of a value, in the timeline.
const LABEL_CHARS: usize = 14;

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

/// Describes a request and its result in a few words.
pub(super) fn label(operation: &OperationSummary) -> String {
    let short = |text: &str| abridge(text, LABEL_CHARS);
    let key = short(&operation.key);
    let request = match operation.kind {
        OperationKind::Put => format!("put {key} {}", value(&short(&operation.value))),
        OperationKind::Delete => format!("delete {key}"),
        OperationKind::List => format!("list {key}*"),
        OperationKind::Increment => format!("add {} to {key}", operation.value),
        OperationKind::Touch => format!("touch {key}"),
        OperationKind::Watch => format!("watch {key}"),
        _ => format!("get {key}"),
    };
    let result = match &operation.found[..] {
        _ if operation.has_failed() => return format!("{request} ×"),
        _ if operation.kind.is_write() || operation.ended.is_none() => return request,
        _ if operation.is_unchanged => "no change".to_owned(),
        _ if operation.kind == OperationKind::List => {
            plural(operation.listed.into(), "key", "keys")
        }
        [] => "none".to_owned(),
        [(text, _)] => value(&short(text)),
        siblings => format!("{} siblings", siblings.len()),
    };
    format!("{request} → {result}")
}

pub(super) fn quoted_key(operation: &OperationSummary) -> String {
    format!("\"{}\"", operation.key)
}

/// Describes the expiry of the value that `put` stored.
pub(super) fn expiry(put: &OperationSummary) -> String {
    format!("{} from #{} expired.", value(&put.value), put.number)
}

/// Says what the server did, and what the client learned of it.
pub(super) fn result(operation: &OperationSummary) -> (String, Tone) {
    let (outcome, tone) = outcome(operation);
    let tone = match tone {
        Tone::Neutral if operation.has_failed() => Tone::Warn,
        tone => tone,
    };
    let text = match (operation.disconnect, operation.abandonment) {
        (Some(Disconnect::Refused), _) => "The connection was refused.".to_owned(),
        (Some(Disconnect::RequestLost), _) => "The request was lost.".to_owned(),
        (_, Some(Abandonment::CrashedUnsent)) => {
            "The client crashed, and the request was lost.".to_owned()
        }
        (_, Some(Abandonment::Crashed)) => {
            format!("{outcome} The client crashed before it had a response.")
        }
        (_, Some(Abandonment::GaveUp)) => {
            format!("{outcome} The client gave up before it had a response.")
        }
        (Some(_), None) => format!("{outcome} The response was lost."),
        (None, None) => outcome,
    };
    (text, tone)
}

/// Says how a request failed for its client, as the end of a sentence about that client.
pub(super) fn failure_of(operation: &OperationSummary) -> String {
    match (
        operation.abandonment,
        operation.disconnect,
        &operation.error,
    ) {
        (Some(Abandonment::GaveUp), ..) => "gave up before it had a response".to_owned(),
        (Some(_), ..) => "crashed before it had a response".to_owned(),
        (None, None, Some(error)) => format!("got the error {}", error.code),
        _ => "the response was lost".to_owned(),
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
        _ if operation.finished.is_none() => "In flight.".to_owned(),
        _ if operation.is_unchanged => "No change.".to_owned(),
        OperationKind::Get | OperationKind::Watch => format!("Read {}.", found(operation)),
        OperationKind::List => format!("Found {}.", found(operation)),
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

/// Says why an operation has sent no messages, if that is so.
pub(super) fn lack_of_messages(operation: &OperationSummary) -> Option<&'static str> {
    let status = operation.error.as_ref().map(|error| error.status);
    Some(match operation.finished {
        None if operation.is_running() => "It is on its way, or waits for its turn.",
        None => "It never reached the server.",
        _ if operation.kind == OperationKind::List => "A simulated listing sends no messages.",
        _ if matches!(status, Some(400 | 413 | 414 | 501)) => {
            "The server refused it, and sent no messages."
        }
        _ => return None,
    })
}

/// Says what a write did, as the predicate of a sentence about its client.
pub(super) fn wrote(write: &OperationSummary) -> String {
    match write.kind {
        OperationKind::Put => format!("wrote {}", value(&write.value)),
        OperationKind::Touch => "moved the deadline".to_owned(),
        OperationKind::Increment => format!("added {}", write.value),
        _ => "deleted the key".to_owned(),
    }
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

/// Says what a read or a listing has found.
pub(super) fn found(read: &OperationSummary) -> String {
    if read.kind == OperationKind::List {
        let keys = Vec::from_iter(read.found.iter().map(|(key, _)| format!("\"{key}\"")));
        let all = plural(read.listed.into(), "key", "keys");
        return match keys.join(", ") {
            _ if keys.is_empty() => "no keys".to_owned(),
            first if keys.len() < read.listed as usize => format!("{all} ({first}, …)"),
            keys => format!("{all} ({keys})"),
        };
    }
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
