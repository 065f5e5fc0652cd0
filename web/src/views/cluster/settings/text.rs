//! User-facing text of the settings panel.

use ringlab_core::store::model::settings::Setting;

/// The heading of each group, and the first setting of each run of the table that belongs to it. A
/// new setting joins the run before it.
pub static GROUPS: [(&str, &[Setting]); 7] = [
    ("Replication", &[Setting::N]),
    ("Requests", &[Setting::Strictness]),
    ("Gossip", &[Setting::Gossip]),
    ("Anti-entropy", &[Setting::AntiEntropy]),
    ("Versions", &[Setting::ClockPairs, Setting::SiblingBytesMax]),
    ("Hints and tombstones", &[Setting::HintsMax]),
    ("Disk", &[Setting::FilterOneIn]),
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
