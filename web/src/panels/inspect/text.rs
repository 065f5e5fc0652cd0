//! User-facing text of the inspection panel.

use crate::ui::text::plural;

/// The panel title.
pub const TITLE: &str = "Look closely";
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

/// Describes where a key is stored, or would be if it existed.
#[must_use]
pub fn found(key: &str, token: &str, exists: bool) -> String {
    let location = if exists {
        "belongs here"
    } else {
        "is not among the keys; it would belong here"
    };
    format!("{} (token {token}) {location}", crate::ui::text::key(key))
}

/// Formats the key, request and byte totals.
#[must_use]
pub fn load(keys: u64, requests: &str, bytes: &str) -> String {
    format!("{} · {requests} · {bytes}", plural(keys, "key", "keys"))
}

/// Appends the matching noun to an already formatted request count.
#[must_use]
pub fn short_requests(requests: u64, formatted: &str) -> String {
    let noun = if requests == 1 { "request" } else { "requests" };
    format!("{formatted} {noun}")
}

/// Formats an exact request count.
#[must_use]
pub fn requests(requests: u64) -> String {
    plural(requests, "request", "requests")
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
