//! The most that may go wrong in each cell of the table.

use super::Cell;
use super::deployment::{Fault, Layout};
use super::load::{Counts, WRITERS};

/// Describes each count that exceeds its bound.
pub(super) fn excesses(cell: Cell, counts: Counts) -> impl Iterator<Item = String> {
    let any_if = |is_possible| if is_possible { u32::MAX } else { 0 };
    // The gateway beside the old primary serves reads until Sentinel demotes that.
    let has_two_primaries =
        (cell.layout, cell.fault) == (Layout::SentinelSidecars, Fault::PlannedFailover);
    let lost_writes = any_if(may_lose_writes(cell));
    let stale_reads = lost_writes.max(any_if(has_two_primaries));
    let failures = WRITERS * failures_per_client(cell);
    let columns = [
        ("lost writes", counts.lost_writes, lost_writes),
        ("stale reads", counts.stale_reads, stale_reads),
        ("failed writes", counts.failed_writes, failures),
        ("failed reads", counts.failed_reads, failures),
        ("failed writes on other shards", counts.failed_elsewhere, 0),
    ];
    let exceeded = columns.into_iter().filter(|(_, count, max)| count > max);
    exceeded.map(|(name, count, max)| format!("{count} {name}, but at most {max} may occur"))
}

/// Returns whether the user has chosen a `w` that the fault can defeat.
fn may_lose_writes(Cell { layout, fault, w }: Cell) -> bool {
    match (w, fault) {
        (None, _) | (_, Fault::LostReplica) => false,
        // The promoted replica may not be among those that have confirmed a write.
        _ if layout.has_sentinel() => true,
        (Some(w), Fault::KilledPrimary) => w == 1 && layout != Layout::OneServer,
        (Some(_), Fault::PlannedFailover) => false,
    }
}

/// Returns how often each client may fail.
fn failures_per_client(Cell { layout, fault, w }: Cell) -> u32 {
    match fault {
        Fault::LostReplica if w == Some(1) || layout.has_sentinel() => 0,
        Fault::LostReplica if layout == Layout::Cluster => u32::from(w == Some(2)),
        // A balancer without a gateway, and a `w` without its replica, fail a request at once.
        _ if layout.has_sidecars() => 16,
        Fault::KilledPrimary | Fault::LostReplica if w == Some(2) => 16,
        Fault::PlannedFailover if !layout.has_sentinel() => 0,
        // Otherwise only a broken connection does, or a primary without its only replica.
        // A request retries for 9 seconds.
        _ => 3,
    }
}
