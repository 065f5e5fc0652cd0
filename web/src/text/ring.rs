//! User-facing text of the ring panel.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Answer, Fallback, NotTried, Request, StepKind, User};

use super::plural;

/// The panel title.
pub const TITLE: &str = "Ring";
/// The panel title.
pub const INSPECT: &str = "Look closely";
/// Label of the search field.
pub const FIND: &str = "Key or token";
/// Placeholder of the search field.
pub const FIND_HINT: &str = "a key, or 0x and a token";
/// Error for a malformed token.
pub const NOT_A_TOKEN: &str = "After 0x, 1 to 16 hexadecimal digits are expected.";
/// Button that submits the search.
pub const FIND_BUTTON: &str = "Find";
/// Button that selects the previous range.
pub const BEFORE: &str = "Range before";
/// Button that selects the next range.
pub const AFTER: &str = "Range after";
/// Shown while nothing is inspected.
pub const NOTHING: &str = "Point at the ring, click it, choose a node or find a key to see the exact range, its owners and its keys.";
/// Label of the search result.
pub const FOUND: &str = "Key";
/// Label of the range's bounds.
pub const RANGE: &str = "Range";
/// Label of the node's tokens.
pub const TOKENS: &str = "Tokens";
/// Label of the node's name.
pub const NODE: &str = "Node";
/// Label of the range's replicas.
pub const OWNERS: &str = "Preference list";
/// Label of the key, request and byte totals.
pub const LOAD: &str = "Load";
/// Label of the most requested keys.
pub const HOTTEST: &str = "Hottest keys";
/// Shown if no key has requests. Keys created by a put have none.
pub const NONE_HOT: &str = "none with requests";
/// Name of the dedicated coordinator node, which owns no ranges.
pub const COORDINATOR: &str = "coordinator";
/// The panel title.
pub const REQUEST: &str = "Request";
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
pub const LOADED_VALUE: &str = "a loaded key's value: its requests";
/// Label of the hashing step, which precedes the steps reported by the engine.
pub const STEP_HASH: &str = "Hash";
/// Shown until the response arrives.
pub const UNDER_WAY: &str = "under way …";

/// Describes the hashing step.
#[must_use]
pub fn hashed(key: &str, token: &str) -> String {
    format!("{key} → token {token}")
}

/// Describes where a key is stored, or would be if it existed.
#[must_use]
pub fn found(key: &str, token: &str, is_there: bool) -> String {
    let lies = if is_there {
        "belongs here"
    } else {
        "is not among the keys; it would belong here"
    };
    format!("{} (token {token}) {lies}", super::key(key))
}

/// Formats the key, request and byte totals.
#[must_use]
pub fn load(keys: u64, requests: &str, bytes: &str) -> String {
    format!("{} · {requests} · {bytes}", plural(keys, "key", "keys"))
}

/// Appends the matching noun to an already formatted request count.
#[must_use]
pub fn requests_in_short(requests: u64, told: &str) -> String {
    let word = if requests == 1 { "request" } else { "requests" };
    format!("{told} {word}")
}

/// Formats an exact request count.
#[must_use]
pub fn requests(requests: u64) -> String {
    plural(requests, "request", "requests")
}

/// Formats a token range as a half-open interval that excludes `after`.
#[must_use]
pub fn range(after: &str, to: &str) -> String {
    format!("({after}, {to}]")
}

/// Appends a faulty node's condition to a tooltip.
#[must_use]
pub fn in_trouble(sentence: &str, condition: &str) -> String {
    format!("{sentence} · {condition}")
}

/// Formats the tooltip of a range or node.
#[must_use]
pub fn hovered(owner: &str, share: &str) -> String {
    format!("{owner} · {share} of the ring")
}

/// Formats the tooltip of a bin.
#[must_use]
pub fn hovered_bin(owner: &str, part: &str) -> String {
    format!("many ranges · {part} of them {owner}")
}

/// Formats the two lines below the key count in the centre.
#[must_use]
pub fn nodes(nodes: u64, virtual_nodes: u64) -> [String; 2] {
    let virtual_nodes = plural(virtual_nodes, "virtual node", "virtual nodes");
    [plural(nodes, "node", "nodes"), virtual_nodes]
}

/// Returns the unit of the key count in the centre.
#[must_use]
pub const fn keys(keys: u64) -> &'static str {
    if keys == 1 { "key" } else { "keys" }
}

/// Formats the selected node's share of the keys.
#[must_use]
pub fn of_keys(part: &str) -> String {
    format!("{part} of keys")
}

/// Formats the note below a truncated token list.
#[must_use]
pub fn tokens_left_out(tokens: u64) -> String {
    format!("and {} more", plural(tokens, "token", "tokens"))
}

/// Formats a token count.
#[must_use]
pub fn tokens(tokens: u64) -> String {
    plural(tokens, "token", "tokens")
}

/// Describes the canvas for screen readers.
#[must_use]
pub fn canvas_label(
    nodes: u64,
    virtual_nodes: u64,
    keys: u64,
    largest: &str,
    share: &str,
) -> String {
    format!(
        "Hash ring of {} with {} and {}. {largest} owns most: {share}. \
         The node table holds the same facts.",
        plural(nodes, "node", "nodes"),
        plural(virtual_nodes, "virtual node", "virtual nodes"),
        plural(keys, "key", "keys"),
    )
}

/// Explains that ranges are aggregated into bins.
#[must_use]
pub fn binned(bins: u64, virtual_nodes: u64) -> String {
    format!(
        "{} drawn in {}: each shows its largest owner, as strongly as that owns it.",
        plural(virtual_nodes, "virtual node", "virtual nodes"),
        plural(bins, "bin", "bins"),
    )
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
            let is_naming = replicas.len() == 1 && *needed > 1;
            let why = if is_naming { "names the version; " } else { "" };
            ("Ask", format!("{names} ({why}needs {needed})"))
        }
        StepKind::Reply {
            from,
            counted,
            needed,
        } => ("Reply", format!("{}: {counted} of {needed}", name(*from))),
        StepKind::Fallbacks(asked) => ("Fallbacks", fallbacks(asked, name)),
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

/// Accessible name of the user selector.
pub const USER: &str = "End user";
/// Visible prefix of the user selector.
pub const AS: &str = "as";
/// Tooltip that explains why there are two users.
pub const USER_NOTE: &str = "Each has a client that carries what it has read: two who write at the same time leave siblings.";

/// Formats a response, decoding its values as lossy UTF-8.
#[must_use]
pub fn answer(request: &Request, answer: &Answer) -> String {
    match answer {
        Answer::Stored { beside } => {
            let is_deletion = matches!(request, Request::Delete { .. });
            let what = if is_deletion { "Deleted" } else { "Stored" };
            match beside {
                0 => what.to_owned(),
                beside => format!(
                    "{what}, beside {}",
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

/// Accessible name of the sibling list.
pub const SIBLINGS: &str = "Siblings";
/// Button that keeps one sibling.
pub const KEEP: &str = "Keep";
/// Label of the merged value field.
pub const MERGED: &str = "Merged value";
/// Button that writes the merged value.
pub const PUT_MERGED: &str = "Put merged";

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
