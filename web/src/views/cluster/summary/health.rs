//! Describes the faults and what they cost.

use ringlab_sim::internal::engine::protocol::Condition;
use ringlab_sim::internal::lab::protocol::{ClusterHealth, Impairments};

use crate::engine::nodes::Names;
use crate::format::numbers::{count, percent_of};
use crate::format::text::{list, plural};
use crate::ui::headline::{self, HAS_QUORUMS};
use crate::ui::widgets::Tone;

const ARE: [&str; 2] = ["is", "are"];
const HAVE: [&str; 2] = ["has", "have"];

pub(crate) fn tone(health: &ClusterHealth, impairments: &Impairments) -> Tone {
    let is_impaired = has_faults(health) || *impairments != Impairments::default();
    let is_wrong = health.recent_wrong_reads > 0 || is_impaired && has_many_errors(health);
    if has_loss(health) || below_quorum(health) > 0 || is_wrong {
        Tone::Bad
    } else if is_impaired || health.hints + health.recent_errors > 0 {
        Tone::Warn
    } else {
        Tone::Good
    }
}

/// Returns whether 5% of the recent requests failed. A few fail whenever a node stops.
const fn has_many_errors(health: &ClusterHealth) -> bool {
    health.recent_errors > 0 && health.recent_errors * 20 >= health.recent_requests
}

/// Says how many background requests have failed lately, and what the latest one met with.
pub(crate) fn failures(name: Names<'_>, health: &ClusterHealth) -> Option<String> {
    let is_unexplained = health.recent_errors > 0 && below_quorum(health) == 0;
    let failure = health.last_failure.as_ref().filter(|_| is_unexplained)?;
    let nodes = list(failure.unavailable.iter().map(|&node| name(node)));
    let cause = if failure.is_refused {
        "was refused, as its replicas were believed to be down".to_owned()
    } else if nodes.is_empty() {
        "got too few answers in time".to_owned()
    } else if failure.is_write {
        format!(
            "was a write that could not reach {nodes}. Until a failure is detected, writes still try that node"
        )
    } else {
        format!("could not reach {nodes}")
    };
    Some(format!(
        "{} of the last {} background requests failed. The latest {cause}.",
        count(health.recent_errors),
        count(health.recent_requests)
    ))
}

fn has_faults(health: &ClusterHealth) -> bool {
    !is_all_up(health) || health.under_replicated > 0
}

fn is_all_up(health: &ClusterHealth) -> bool {
    health.down.is_empty() && health.dead.is_empty() && health.starting.is_empty()
}

/// Says which nodes cannot serve and why, or else what is wrong with the network.
pub(crate) fn status(name: Names<'_>, health: &ClusterHealth, impairments: &Impairments) -> String {
    let faulty = health
        .down
        .iter()
        .map(|&(node, condition)| (name(node), condition));
    let dead = health
        .dead
        .iter()
        .map(|(_, name)| (name.clone(), Condition::Crashed));
    headline::status(
        u64::from(health.nodes) + health.dead.len() as u64,
        &Vec::from_iter(faulty.chain(dead)),
        starting(name, health).or_else(|| impairment(name, impairments)),
    )
}

/// Returns a sentence about a network fault while some node is not up. The [`status`] then
/// describes only the nodes, so the fault would go unmentioned.
pub(crate) fn network(
    name: Names<'_>,
    health: &ClusterHealth,
    impairments: &Impairments,
) -> Option<String> {
    let impairment = impairment(name, impairments).filter(|_| !is_all_up(health))?;
    Some(format!("Also, {impairment}."))
}

pub(crate) const fn has_loss(health: &ClusterHealth) -> bool {
    health.lost_keys + health.lost_writes > 0
}

/// States the data loss that the user has not dismissed.
fn loss(health: &ClusterHealth) -> String {
    let keys = (health.lost_keys > 0).then(|| {
        let verb = if health.lost_keys == 1 { "was" } else { "were" };
        format!("{} {verb} lost.", plural(health.lost_keys, "key", "keys"))
    });
    let writes = (health.lost_writes > 0).then(|| {
        let keys = plural(health.lost_writes, "key", "keys");
        format!("{keys} lost an acknowledged write.")
    });
    keys.into_iter().chain(writes).collect::<Vec<_>>().join(" ")
}

fn starting(name: Names<'_>, health: &ClusterHealth) -> Option<String> {
    match *health.starting {
        [] => None,
        [node] => Some(format!("{} is still starting", name(node))),
        _ => Some(format!("{} are still starting", health.starting.len())),
    }
}

fn impairment(name: Names<'_>, impairments: &Impairments) -> Option<String> {
    Some(
        match (
            impairments.loss_percent,
            impairments.delay_ms,
            &*impairments.slow,
        ) {
            _ if let [(from, to)] = *impairments.cuts => {
                format!("messages from {} to {} are lost", name(from), name(to))
            }
            _ if let cuts @ 2.. = impairments.cuts.len() => format!("{cuts} links are cut one way"),
            (0, 0, []) => return None,
            (0, 0, [(node, _)]) => format!("{} is slow", name(*node)),
            (0, 0, slow) => format!("{} are slow", slow.len()),
            (0, delay, _) => format!("messages take {delay}\u{202f}ms longer"),
            (loss, _, _) => format!("{loss}% of messages are lost"),
        },
    )
}

/// States the most serious effect of the faults on clients.
pub(crate) fn impact(health: &ClusterHealth, impairments: &Impairments) -> String {
    if has_loss(health) {
        return loss(health);
    }
    // The quorums are counted from the nodes' states, which a one-way cut leaves as they are.
    let has_quorums = has_faults(health) && health.keys > 0 && impairments.cuts.is_empty();
    let reassurance = || has_quorums.then(|| HAS_QUORUMS.to_owned());
    unavailability(health)
        .or_else(reassurance)
        .unwrap_or_default()
}

fn unavailability(health: &ClusterHealth) -> Option<String> {
    Some(if below_quorum(health) > 0 {
        let quorum = match health.below_read_quorum.cmp(&health.below_write_quorum) {
            std::cmp::Ordering::Greater => "read quorum",
            std::cmp::Ordering::Less => "write quorum",
            std::cmp::Ordering::Equal => "quorum",
        };
        if health.without_replica == below_quorum(health) {
            return Some(without_replica(health));
        }
        let keys = below_quorum(health);
        // Other nodes may stand in for the missing replicas.
        if health.is_sloppy {
            let keys = keys_with(keys, HAVE, health);
            return Some(format!("{keys} too few replicas for a {quorum}."));
        }
        let state = if health.below_read_quorum == keys {
            "unreadable"
        } else {
            "unwritable"
        };
        format!(
            "{} {state}, with too few replicas for a {quorum}.",
            keys_with(keys, ARE, health)
        )
    } else if has_many_errors(health) {
        format!(
            "{} of recent requests failed.",
            percent_of(health.recent_errors, health.recent_requests)
        )
    } else if health.recent_wrong_reads > 0 {
        format!(
            "{} of recent reads were stale or missing.",
            percent_of(health.recent_wrong_reads, health.recent_reads)
        )
    } else {
        return None;
    })
}

/// Lists the other effects of the faults.
pub(crate) fn details(health: &ClusterHealth) -> Vec<String> {
    let mut details = Vec::new();
    if has_loss(health) && below_quorum(health) > 0 {
        details.extend(unavailability(health));
    }
    if health.without_replica > 0 && health.without_replica != below_quorum(health) {
        let keys = keys_with(health.without_replica, HAVE, health);
        details.push(format!("{keys} no replica available at all."));
    } else if health.under_replicated > health.without_replica {
        details.push(format!(
            "{} short of copies.",
            keys_with(health.under_replicated, ARE, health)
        ));
    }
    if health.unavailable < below_quorum(health) {
        details.push(match health.unavailable {
            0 => "Other nodes stand in, so reads can be stale.".to_owned(),
            keys => format!(
                "Other nodes stand in for all but {}, so reads can be stale.",
                count(keys)
            ),
        });
    }
    if !health.starting.is_empty() && !health.down.is_empty() {
        let nodes = plural(
            health.starting.len() as u64,
            "other node is",
            "other nodes are",
        );
        details.push(format!("{nodes} still starting."));
    }
    if let Some(replicas) = health.replicas_limit {
        let copies = plural(replicas.into(), "copy", "copies");
        details.push(format!(
            "With fewer nodes than N, each key has at most {copies}."
        ));
    }
    if health.hints > 0 {
        let writes = plural(health.hints, "missed write is", "missed writes are");
        details.push(format!("{writes} waiting for hinted handoff."));
    }
    details
}

fn below_quorum(health: &ClusterHealth) -> u64 {
    health.below_read_quorum.max(health.below_write_quorum)
}

fn without_replica(health: &ClusterHealth) -> String {
    format!(
        "{} unreadable, with no replica available.",
        keys_with(health.without_replica, ARE, health)
    )
}

/// Writes a number of keys and their share, followed by the singular or the plural of a verb.
fn keys_with(keys: u64, [one, many]: [&str; 2], health: &ClusterHealth) -> String {
    let verb = if keys == 1 { one } else { many };
    format!(
        "{} ({}) {verb}",
        plural(keys, "key", "keys"),
        percent_of(keys, health.keys)
    )
}
