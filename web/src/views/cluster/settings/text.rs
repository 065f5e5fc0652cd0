//! User-facing text of the settings panel.

use ringlab_core::store::model::config::Parameter;

/// The heading of each group, and the first setting of each run of the table that belongs to it. A
/// new setting joins the run before it.
pub static GROUPS: [(&str, &[Parameter]); 7] = [
    ("Replication", &[Parameter::N]),
    ("Requests", &[Parameter::STRICTNESS]),
    ("Gossip", &[Parameter::GOSSIP]),
    ("Anti-entropy", &[Parameter::ANTI_ENTROPY]),
    (
        "Versions",
        &[Parameter::CLOCK_PAIRS, Parameter::SIBLING_BYTES_MAX],
    ),
    ("Hints and tombstones", &[Parameter::HINTS_MAX]),
    ("Disk", &[Parameter::FILTER_ONE_IN]),
];

/// Formats an old value that is still in use.
#[must_use]
pub fn still(value: &str) -> String {
    format!("still {value}")
}

/// Formats a value that is capped by the number of nodes.
#[must_use]
pub fn effective(number: u32) -> String {
    format!("{number} in effect: too few nodes")
}

/// Explains whether read and write quorums overlap.
#[must_use]
pub fn overlap((n, r, w): (u32, u32, u32), is_sloppy: bool) -> String {
    let (sign, meaning) = match (r + w > n, is_sloppy) {
        (true, false) => (">", "every read sees the latest write"),
        (true, true) => (
            ">",
            "every read sees the latest write, unless fallback nodes stand in",
        ),
        (false, _) => ("≤", "a read may miss the latest write"),
    };
    format!("R + W = {} {sign} N = {n}: {meaning}.", r + w)
}
