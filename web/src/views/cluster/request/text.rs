//! User-facing text of the request panel.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Answer, Fallback, NotTried, Request, StepKind, User};

use crate::ui::text::plural;

/// The panel title.
pub const TITLE: &str = "Request";
/// Name of the dedicated coordinator node, which owns no ranges.
pub const COORDINATOR: &str = "coordinator";
/// Accessible name of the operation selector.
pub const OPERATION: &str = "Operation";
/// Label of the put operation.
pub const PUT: &str = "Put";
/// Label of the get operation.
pub const GET: &str = "Get";
/// Label of the delete operation.
pub const DELETE: &str = "Delete";
/// Label of the key field.
pub const KEY: &str = "Key";
/// Placeholder of the key field while the sample is loaded.
pub const KEY_HINT: &str = "semver, for example";
/// Label of the value field.
pub const VALUE: &str = "Value";
/// Button that sends the request.
pub const SEND: &str = "Send";
/// Shown before the first request.
pub const NO_TRACE: &str =
    "Send a request to follow it: hash, token, preference list, replies counted, answer.";
/// Note on a trace whose replicas may no longer own the key.
pub const RING_CHANGED: &str = "before the ring changed; not marked now";
/// Note on a value that comes from the dataset instead of a put.
pub const PRELOADED_VALUE: &str = "a loaded key's value: its requests";
/// Label of the hashing step, which precedes the steps reported by the engine.
pub const STEP_HASH: &str = "Hash";
/// Shown until the response arrives.
pub const IN_PROGRESS: &str = "under way …";
/// Accessible name of the user selector.
pub const USER: &str = "End user";
/// Visible prefix of the user selector.
pub const AS: &str = "as";
/// Tooltip that explains why there are two users.
pub const USER_NOTE: &str = "Each has a client that carries what it has read: two who write at the same time leave siblings.";
/// Accessible name of the sibling list.
pub const SIBLINGS: &str = "Siblings";
/// Button that keeps one sibling.
pub const KEEP: &str = "Keep";
/// Label of the merged value field.
pub const MERGED: &str = "Merged value";
/// Button that writes the merged value.
pub const PUT_MERGED: &str = "Put merged";

/// Describes the hashing step.
#[must_use]
pub fn hashed(key: &str, token: &str) -> String {
    format!("{key} → token {token}")
}

/// Returns the label and description of a trace step.
#[must_use]
pub fn step(step: &StepKind, name: impl Fn(NodeId) -> String) -> (&'static str, String) {
    match step {
        StepKind::Coordinate { read: true } => ("Coordinate", "reads for the client".to_owned()),
        StepKind::Coordinate { read: false } => ("Coordinate", "writes for the client".to_owned()),
        StepKind::Ask { replicas, needed } => {
            let names: Vec<String> = replicas.iter().map(|&replica| name(replica)).collect();
            let names = names.join(", ");
            // One replica assigns the write's version before it is sent to the others.
            let assigns_version = replicas.len() == 1 && *needed > 1;
            let note = if assigns_version {
                "names the version; "
            } else {
                ""
            };
            ("Ask", format!("{names} ({note}needs {needed})"))
        }
        StepKind::Reply {
            from,
            counted,
            needed,
        } => ("Reply", format!("{}: {counted} of {needed}", name(*from))),
        StepKind::Fallbacks(contacted) => ("Fallbacks", fallbacks(contacted, name)),
        StepKind::Repaired(replicas) => {
            let names: Vec<String> = replicas.iter().map(|&replica| name(replica)).collect();
            (
                "Repair",
                format!("sent {} what was missing there", names.join(", ")),
            )
        }
        StepKind::Dropped(values) => {
            let values = plural(*values as u64, "value", "values");
            ("Drop", format!("{values} dropped: the last writer wins"))
        }
        StepKind::Hedge => ("Hedge", "the first asked take long".to_owned()),
        StepKind::Quorum => ("Quorum", "enough replied".to_owned()),
        StepKind::Late { from } => ("Late", format!("{} replied after the quorum", name(*from))),
        StepKind::Answer => ("Answer", "reaches the client".to_owned()),
    }
}

/// Formats the note on a quorum that counted fallbacks.
#[must_use]
pub fn sloppy(fallbacks: &[Fallback], name: impl Fn(NodeId) -> String) -> String {
    format!(
        "Sloppy quorum: it counted {}.",
        self::fallbacks(fallbacks, name)
    )
}

/// Lists each fallback with the replica that it stands in for.
fn fallbacks(fallbacks: &[Fallback], name: impl Fn(NodeId) -> String) -> String {
    let pair =
        |fallback: &Fallback| format!("{} for {}", name(fallback.node), name(fallback.place));
    fallbacks.iter().map(pair).collect::<Vec<_>>().join(", ")
}

/// Returns the name of a simulated user.
#[must_use]
pub const fn user(user: User) -> &'static str {
    match user {
        User::Ada => "Ada",
        User::Ben => "Ben",
    }
}

/// Formats a response, decoding its values as lossy UTF-8.
#[must_use]
pub fn answer(request: &Request, answer: &Answer) -> String {
    match answer {
        Answer::Stored { beside } => {
            let is_deletion = matches!(request, Request::Delete { .. });
            let verb = if is_deletion { "Deleted" } else { "Stored" };
            match beside {
                0 => verb.to_owned(),
                beside => format!(
                    "{verb}, beside {}",
                    plural(u64::from(*beside), "sibling", "siblings")
                ),
            }
        }
        Answer::Values(values) if values.is_empty() => "Not there".to_owned(),
        Answer::Values(values) => {
            let values = values.iter().map(|value| String::from_utf8_lossy(value));
            values.collect::<Vec<_>>().join(" | ")
        }
        Answer::QuorumUnreachable { needed, answered } => {
            format!("Failed: {answered} of {needed} replicas answered in time")
        }
        Answer::Refused(NotTried::TooFewReplicasUp) => {
            "Refused: too few of its replicas are believed to be up".to_owned()
        }
        Answer::Refused(_) => "Failed: no coordinator took it; try again".to_owned(),
        Answer::NoAnswer => "No answer came in time: its coordinator may be down".to_owned(),
    }
}

/// Explains how to resolve siblings.
#[must_use]
pub fn siblings(values: u64, user: User) -> String {
    format!(
        "{values} values stand beside each other. What {} puts with the context of this read \
         replaces them all.",
        self::user(user)
    )
}

/// Formats the accessible name of a keep button.
#[must_use]
pub fn keep(value: &str) -> String {
    format!("{KEEP} {value}")
}

/// Joins the siblings into the initial merged value.
#[must_use]
pub fn joined(values: &[Vec<u8>]) -> String {
    let values = values.iter().map(|value| String::from_utf8_lossy(value));
    values.collect::<Vec<_>>().join(", ")
}
