//! User-facing text of the verdict panel.

use crate::ui::text::plural;

/// Label of the keys whose primary changed.
pub const MOVED: &str = "moved";
/// Label of the keys that a perfectly balanced placement would move.
pub const BALANCE: &str = "perfect balance";
/// Label of the keys that modulo hashing would move.
pub const MODULO: &str = "hash mod n";
/// Replaces the modulo baseline for a weight change.
pub const MODULO_NO_WEIGHTS: &str = "hash mod n knows no weights";
/// Replaces the modulo baseline for a zone change.
pub const MODULO_NO_ZONES: &str = "hash mod n knows no zones";
/// Replaces the modulo baseline for a node replacement.
pub const MODULO_NO_NAMES: &str = "hash mod n moves none while n stays";
/// Shown while the modulo baseline is being computed.
pub const MODULO_COUNTING: &str = "what hash mod n would have moved is being counted";
/// Label of the keys whose new primary already had a copy.
pub const REROUTED: &str = "Rerouted";
/// Note for [`REROUTED`].
pub const REROUTED_NOTE: &str = "a copy was there";
/// Label of the copies sent to nodes that had none.
pub const COPIED: &str = "New copies";
/// Label of the keys with no surviving copy.
pub const LOST: &str = "Lost";
/// Note for [`LOST`].
pub const LOST_NOTE: &str = "no copy left";
/// Label of the highest per-node key load.
pub const KEYS_PEAK: &str = "Peak keys";
/// Label of the highest per-node request load.
pub const REQUESTS_PEAK: &str = "Peak requests";
/// The unit of both peaks.
pub const PEAK_NOTE: &str = "× fair share";
/// Label of the coefficient of variation of the key counts.
pub const VARIATION: &str = "Spread of keys";
/// Note for [`VARIATION`].
pub const VARIATION_NOTE: &str = "std / mean";
/// Label of the total data size.
pub const STORED: &str = "Data";
/// Note for [`STORED`].
pub const STORED_NOTE: &str = "before replication";
/// Describes changing several settings.
pub const CONFIGURING: &str = "Other settings";
/// Describes opening another cluster.
pub const OPENING: &str = "Other nodes";
/// Describes loading another dataset.
pub const LOADING: &str = "Other keys";
/// Shown until the first snapshot arrives.
pub const WAITING: &str = "Putting keys on the ring …";
/// Accessible name of the panel.
pub const REGION: &str = "Verdict";

/// Formats the headline of a change, in the past tense if it has finished.
#[must_use]
pub fn moved(
    action: &str,
    is_finished: bool,
    keys: &str,
    total: u64,
    fraction: &str,
    bytes: &str,
    traffic: &str,
) -> String {
    let total = plural(total, "key", "keys");
    let moves = if is_finished { "moved" } else { "moves" };
    format!(
        "{action} {moves} {keys} of {total} ({fraction}), {bytes} and {traffic} of the traffic."
    )
}

/// Formats the headline of a change that moves no keys.
#[must_use]
pub fn nothing_moved(action: &str, is_finished: bool) -> String {
    let moves = if is_finished { "moved" } else { "moves" };
    format!("{action} {moves} no key.")
}

/// Formats the two baselines that a change is compared with.
#[must_use]
pub fn baselines(balance: &str, modulo: &str) -> String {
    format!("For perfect balance {balance} would move; {modulo}.")
}

/// Describes the copies sent to nodes that already had them.
#[must_use]
pub fn sent_again(copies: u64, bytes: &str) -> String {
    let copies = plural(copies, "copy", "copies");
    format!("{copies} ({bytes}) went to nodes that had them, in case they missed a write.")
}

/// Explains why more copies are sent than are missing.
#[must_use]
pub fn duplicate_sends(copies: u64) -> String {
    let copies = plural(copies, "copy travels", "copies travel");
    format!(
        "{copies}: several owners send the same key to the same node, in case any of them missed a write."
    )
}

/// Shown if the lost nodes took no data with them.
pub const NOTHING_LOST: &str =
    "Nothing is lost: of no range were W owners lost, so others have every write.";

/// Describes the share of the ring that lost all of its replicas.
#[must_use]
pub fn certain_loss(fraction: &str) -> String {
    format!(
        "All owners of {fraction} of the ring were lost: what was written there is gone, though its keys are still counted here."
    )
}

/// Describes the share of the ring that lost a write quorum.
#[must_use]
pub fn possible_loss(fraction: &str) -> String {
    format!(
        "Of {fraction} of the ring not all owners were lost, but so many that a write may be gone with them."
    )
}

/// Formats the modulo baseline.
#[must_use]
pub fn modulo(moved: &str) -> String {
    format!("hash mod n would have moved {moved}")
}

/// Describes the hottest node. `reason` is a trailing clause and may be empty.
#[must_use]
pub fn hottest(node: &str, fraction: &str, reason: &str) -> String {
    format!("Hottest: {node} with {fraction} of requests{reason}.")
}

/// Formats the clause for a node that is hot because of one key.
#[must_use]
pub fn because_of_key(key: &str, fraction: &str) -> String {
    format!(", because of {key} ({fraction})")
}

/// Formats the clause for a node that is hot because it owns many keys.
#[must_use]
pub fn because_of_keys(key: &str, fraction: &str) -> String {
    format!(", because it owns many keys; its hottest is {key} ({fraction})")
}

/// Formats the clause for a node that is hot because its keys are popular.
#[must_use]
pub fn because_of_popular_keys(key: &str, fraction: &str) -> String {
    format!(", because its keys are popular ones, {key} first ({fraction})")
}

/// Formats a clause that names the hottest key without giving a cause.
#[must_use]
pub fn hottest_key(key: &str, fraction: &str) -> String {
    format!("; its hottest key is {key} ({fraction})")
}

/// Formats the headline shown before the first change.
#[must_use]
pub fn evenness(keys: u64, nodes: u64, fullest: &str, above: &str) -> String {
    format!(
        "{} on {}; {fullest} is fullest, {above} more than its fair share.",
        plural(keys, "key", "keys"),
        plural(nodes, "node", "nodes"),
    )
}

/// Describes the nodes with the most and the fewest keys, each given as a name and a count.
#[must_use]
pub fn spread(most: (&str, u64), least: (&str, u64)) -> String {
    let keys = |number| plural(number, "key", "keys");
    let (most, most_keys) = (most.0, keys(most.1));
    let (least, least_keys) = (least.0, keys(least.1));
    format!("Most: {most} with {most_keys}; fewest: {least} with {least_keys}.")
}

/// Formats the headline of a cluster without keys.
#[must_use]
pub fn empty(nodes: u64) -> String {
    format!("No keys on {} yet.", plural(nodes, "node", "nodes"))
}

/// Formats a figure before and after a change.
#[must_use]
pub fn from_to(before: &str, after: &str) -> String {
    format!("{before} → {after}")
}

/// Describes adding one node.
#[must_use]
pub fn adding(name: &str) -> String {
    format!("Adding {name}")
}

/// Describes adding several nodes.
#[must_use]
pub fn adding_many(nodes: u32) -> String {
    format!("Adding {}", plural(u64::from(nodes), "node", "nodes"))
}

/// Describes replacing a lost node with a new one of the same name.
#[must_use]
pub fn replacing(lost: &str) -> String {
    format!("Replacing {lost} by a new node")
}

/// Describes replacing several lost nodes.
#[must_use]
pub fn replacing_many(nodes: u32) -> String {
    format!("Replacing {}", plural(u64::from(nodes), "node", "nodes"))
}

/// Describes removing one node.
#[must_use]
pub fn removing(name: &str) -> String {
    format!("Removing {name}")
}

/// Describes removing several nodes.
#[must_use]
pub fn removing_many(nodes: u32) -> String {
    format!("Removing {}", plural(u64::from(nodes), "node", "nodes"))
}

/// Describes changing a node's weight.
#[must_use]
pub fn reweighting(name: &str) -> String {
    format!("Reweighting {name}")
}

/// Describes changing a setting.
#[must_use]
pub fn setting(name: &str, value: &str) -> String {
    format!("Setting {name} to {value}")
}

/// Formats the headline of a setting change that creates copies.
#[must_use]
pub fn copies(action: &str, copies: u64, bytes: &str) -> String {
    let copies = plural(copies, "new copy", "new copies");
    format!("{action} makes {copies} ({bytes}); no key changes its primary.")
}

/// Formats the headline of a setting change that creates no copies.
#[must_use]
pub fn no_copies(action: &str) -> String {
    format!("{action} makes no new copy; no key changes its primary.")
}

/// Describes changing a node's zone.
#[must_use]
pub fn rezoning(name: &str) -> String {
    format!("Moving {name} to another zone")
}

/// Describes a put.
#[must_use]
pub fn putting(key: &str) -> String {
    format!("Putting {key}")
}

/// Describes a delete.
#[must_use]
pub fn deleting(key: &str) -> String {
    format!("Deleting {key}")
}
