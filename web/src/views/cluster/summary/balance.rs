//! Describes how evenly keys and requests are spread, and why.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Hottest, NAMED_KEYS_MAX, NodeRow, NodeTable};

use crate::engine::nodes::{Names, present};
use crate::format::numbers::{percent, percent_of, ratio};
use crate::format::text::{key, plural};
use crate::views::cluster::nodes::model::fair_held;

fn storing(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    present(table).filter(|row| row.fair > 0.0)
}

/// Names the node that holds the most for its weight.
pub(crate) fn fullest(table: &NodeTable) -> String {
    let copies = u64::from(table.effective.0.max(1));
    let rows = table
        .rows
        .iter()
        .zip(fair_held(table))
        .filter(|it| it.1 > 0.0);
    let excesses = rows.map(|(row, fair)| {
        let load = if copies > 1 { row.held } else { row.primary };
        (
            row,
            ratio(load.keys, table.total.keys * copies) / fair - 1.0,
        )
    });
    match excesses.max_by(|one, other| one.1.total_cmp(&other.1)) {
        _ if table.total.keys == 0 => "No keys are loaded.".to_owned(),
        // A percentage would present the luck of a few keys as the balance of the ring.
        Some((row, excess)) if excess > 1e-9 && table.total.keys <= NAMED_KEYS_MAX => format!(
            "The fullest, {}, holds {} of {}.",
            row.name,
            if copies > 1 {
                row.held.keys
            } else {
                row.primary.keys
            },
            plural(table.total.keys, "key", "keys")
        ),
        Some((row, excess)) if excess > 1e-9 => format!(
            "The fullest, {}, is {} over its fair share.",
            row.name,
            percent(excess)
        ),
        _ if storing(table).count() > 1 => "Each node holds exactly its fair share.".to_owned(),
        _ => format!("One node owns {}.", plural(table.total.keys, "key", "keys")),
    }
}

/// Names the primary with the most requests in the key set, and the main cause.
///
/// Its excess over an equal share is the sum of three parts: the share that its weight adds, the
/// keys it owns beyond that share, and the requests beyond its share of keys. The largest is named,
/// unless it is the keys, which [`fullest`] and the picture already show.
pub(crate) fn busiest(table: &NodeTable, hottest: Option<&Hottest>) -> Option<String> {
    let row = storing(table).max_by_key(|row| row.primary.requests)?;
    let equal = ratio(1, storing(table).count() as u64);
    let keys = ratio(row.primary.keys, table.total.keys);
    let requests = ratio(row.primary.requests, table.total.requests);
    if requests <= equal {
        return None;
    }
    let (weight, ranges, popularity) = (row.fair - equal, keys - row.fair, requests - keys);
    let top_key = hottest
        .filter(|hottest| hottest.node == row.id)
        .and_then(|hottest| hottest.keys.first());
    let cause = if weight >= ranges.max(popularity) {
        format!("its weight is {}", row.weight)
    } else if ranges >= popularity {
        return None;
    } else if let Some(top) = top_key
        && ratio(top.requests, table.total.requests) >= popularity / 2.0
    {
        format!(
            "it owns the hot key {}",
            key(&String::from_utf8_lossy(&top.key))
        )
    } else {
        "it owns popular keys".to_owned()
    };
    Some(format!(
        "{} {} the most requests ({}), mainly because {cause}.",
        row.name,
        if table.effective.0 > 1 {
            "is the primary for"
        } else {
            "gets"
        },
        percent(requests)
    ))
}

/// Names the replica that has served the most traffic, for workloads that ignore the key set's
/// request counts.
pub(crate) fn busiest_measured(name: Names<'_>, served: &[(NodeId, u64)]) -> Option<String> {
    let &(node, most) = served.iter().max_by_key(|(_, count)| count)?;
    let share = percent_of(most, served.iter().map(|(_, count)| count).sum());
    (most > 0).then(|| {
        format!(
            "{} is the busiest replica, with {share} of reads and writes.",
            name(node)
        )
    })
}
