//! User-facing text of the request panel.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    Answer, Fallback, NotTried, Request, StepKind, User,
};

use crate::format::text::{plural, user_name};

#[cfg(test)]
mod tests;

/// Returns the label and description of a trace step.
pub(super) fn step(step: &StepKind, name: impl Fn(NodeId) -> String) -> (&'static str, String) {
    match step {
        StepKind::Coordinate { read: true } => ("Coordinate", "reads for the client".to_owned()),
        StepKind::Coordinate { read: false } => ("Coordinate", "writes for the client".to_owned()),
        StepKind::Ask { replicas, needed } => {
            let names: Vec<String> = replicas.iter().map(|&replica| name(replica)).collect();
            let names = names.join(", ");
            // One replica assigns the write's version before it is sent to the others.
            let assigns_version = replicas.len() == 1 && *needed > 1;
            let note = if assigns_version {
                "assigns the version; "
            } else {
                ""
            };
            ("Ask", format!("{names} ({note}needs {needed})"))
        }
        StepKind::Reply {
            from,
            counted,
            needed,
        } => (
            "Reply",
            format!("{}: {counted} of the {needed} needed", name(*from)),
        ),
        StepKind::Fallbacks(contacted) => ("Fallbacks", fallbacks(contacted, name)),
        StepKind::Repaired(replicas) => {
            let names: Vec<String> = replicas.iter().map(|&replica| name(replica)).collect();
            (
                "Repair",
                format!("sent the missing versions to {}", names.join(", ")),
            )
        }
        StepKind::Dropped(values) => {
            let values = plural(*values as u64, "value", "values");
            ("Drop", format!("{values} dropped: the last writer wins"))
        }
        StepKind::Hedge => (
            "Hedge",
            "asks another replica because the first are slow".to_owned(),
        ),
        StepKind::Quorum => ("Quorum", "enough replied".to_owned()),
        StepKind::Late { from } => ("Late", format!("{} replied after the quorum", name(*from))),
        StepKind::Answer => ("Answer", "reaches the client".to_owned()),
    }
}

/// Formats the note on a quorum that counted fallbacks.
pub(super) fn sloppy(fallbacks: &[Fallback], name: impl Fn(NodeId) -> String) -> String {
    format!("Sloppy quorum, with {}.", self::fallbacks(fallbacks, name))
}

/// Lists each fallback with the replica that it stands in for.
fn fallbacks(fallbacks: &[Fallback], name: impl Fn(NodeId) -> String) -> String {
    let pair =
        |fallback: &Fallback| format!("{} for {}", name(fallback.node), name(fallback.place));
    fallbacks.iter().map(pair).collect::<Vec<_>>().join(", ")
}

/// Returns the name of a request's operation.
pub(crate) const fn verb(request: &Request) -> &'static str {
    match request {
        Request::Put { .. } => "Put",
        Request::Get { .. } => "Get",
        Request::Delete { .. } => "Delete",
    }
}

/// Formats a response, decoding its values as lossy UTF-8.
pub(crate) fn answer(request: &Request, answer: &Answer) -> String {
    match answer {
        Answer::Stored { beside } => {
            let is_deletion = matches!(request, Request::Delete { .. });
            let verb = if is_deletion { "Deleted" } else { "Stored" };
            match beside {
                0 => verb.to_owned(),
                beside => format!(
                    "{verb}, alongside {}",
                    plural(u64::from(*beside), "sibling", "siblings")
                ),
            }
        }
        Answer::Values(values) if values.is_empty() => "Not found".to_owned(),
        Answer::Values(values) => {
            let values = values.iter().map(|value| String::from_utf8_lossy(value));
            values.collect::<Vec<_>>().join(" | ")
        }
        Answer::QuorumUnreachable { needed, answered } => {
            let needed = plural((*needed).into(), "answer", "answers");
            format!("Failed: needed {needed}, got {answered}")
        }
        Answer::Refused(NotTried::TooFewReplicasUp) => {
            "Refused: too few replicas are up".to_owned()
        }
        Answer::Refused(NotTried::TooManySiblings { .. }) => {
            "Refused: too many siblings".to_owned()
        }
        Answer::Refused(NotTried::SiblingsTooLarge { .. }) => {
            "Refused: the siblings would exceed sibling-bytes-max".to_owned()
        }
        Answer::Refused(NotTried::ValueTooLarge { .. }) => {
            "Refused: the value is too large".to_owned()
        }
        Answer::Refused(_) => "Refused by the coordinator".to_owned(),
        Answer::NoAnswer => "Timed out".to_owned(),
    }
}

/// Explains how to resolve siblings.
pub(super) fn siblings(values: u64, user: User) -> String {
    format!(
        "These {values} values were written concurrently. {} has read them and can replace them all.",
        user_name(user)
    )
}

/// Formats the accessible name of a keep button.
pub(super) fn keep(value: &str) -> String {
    format!("Keep {value}")
}

/// Joins the siblings into the initial merged value.
pub(super) fn joined(values: &[Vec<u8>]) -> String {
    let values = values.iter().map(|value| String::from_utf8_lossy(value));
    values.collect::<Vec<_>>().join(", ")
}
