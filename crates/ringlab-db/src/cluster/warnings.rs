//! Problems that keep no member from serving, but need an operator.

use std::fmt::Display;
use std::time::{Duration, UNIX_EPOCH};

use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Layout;

use super::health::part;
use super::{Nodes, View};

pub(super) fn warnings(nodes: &Nodes, view: &View) -> Vec<String> {
    let losses = loss_warning(view).into_iter();
    let losses = losses.chain(set_aside_warnings(nodes, view));
    let losses = losses.chain(slow_disk_warning(view, view.reports.keys().copied()));
    let Some(peers) = nodes.peers() else {
        return losses.collect();
    };
    let links = peers.network.links();
    let clocks = links.iter().filter_map(|link| link.clock_warning());
    let hints = nodes.departing(view).into_iter().map(|id| {
        format!(
            "node {} has left, but still holds hints; keep its process running",
            id.0
        )
    });
    let stranger = peers.network.stranger_warning();
    let founding = peers.network.other_founding();
    let founding = founding.map(|address| founding_warning(peers.local.id, &address));
    losses
        .chain(founding)
        .chain(stranger)
        .chain(clocks)
        .chain(hints)
        .collect()
}

fn set_aside_warnings(nodes: &Nodes, view: &View) -> Vec<String> {
    let reports = view.reports.iter();
    let keepers = reports.filter(|(_, report)| report.set_aside_files > 0);
    let current =
        keepers.map(|(&id, _)| set_aside_warning(&format!("node {}", id.0), nodes.directory(id)));
    let retired = nodes.state().retired_with_set_aside_files.clone();
    let former = retired
        .iter()
        .map(|path| set_aside_warning("a former node", path.display()));
    current.chain(former).collect()
}

/// Names those of `nodes` whose disks are too slow for the request deadline, or have just been.
pub(super) fn slow_disk_warning(
    view: &View,
    nodes: impl Iterator<Item = NodeId>,
) -> Option<String> {
    let waits = nodes.filter_map(|id| {
        let report = view
            .reports
            .get(&id)
            .filter(|report| report.failure.is_none())?;
        let seconds = report.slow_sync?.as_secs_f64();
        Some(format!("{seconds:.1} s on node {}", id.0))
    });
    let waits = Vec::from_iter(waits).join(", ");
    (!waits.is_empty()).then(|| {
        format!(
            "slow disk: a recent sync has taken {waits}; check the disk, or raise request-deadline"
        )
    })
}

fn set_aside_warning(node: &str, directory: impl Display) -> String {
    format!(
        "{node} has set files aside in {directory}, as *.corrupt or *.aside; they may hold the last \
         copy of some writes, which `ringlab export --data DIR --salvage` reads, so delete them only \
         once you know that nothing is missing"
    )
}

fn founding_warning(NodeId(id): NodeId, address: &str) -> String {
    format!(
        "node {id} has met a SEPARATELY CREATED CLUSTER with the same secret at {address}, which may \
         hold writes that this one lacks; stop the one that you give up, save its keys with `ringlab \
         export --data DIR`, import those that you need, which brings back any that were deleted since, \
         then run `ringlab node accept-loss {id}`"
    )
}

fn loss_warning(view: &View) -> Option<String> {
    let (NodeId(id), ranges) = view.possible_loss()?;
    let running = view.reports.values().filter(|report| report.is_running());
    let reports = running.filter(|report| !report.possibly_lost.is_empty());
    let latest = reports.map(|report| report.lost_before_seconds.unwrap_or(u64::MAX));
    let latest = latest.max();
    if latest == Some(u64::MAX) {
        return Some(format!(
            "a node's file `possible-loss` was corrupt; it holds no keys, but it is now unknown whether \
             acknowledged puts and deletes have been undone; check your keys, then clear this warning \
             with `ringlab node accept-loss {id}`"
        ));
    }
    // The formatter panics on dates after the year 9999.
    let seconds = latest.and_then(|seconds| u32::try_from(seconds).ok());
    let period = seconds.map_or_else(String::new, |seconds| {
        let time = UNIX_EPOCH + Duration::from_secs(seconds.into());
        format!(" from before {}", httpdate::fmt_http_date(time))
    });
    let accept = format!("`ringlab node accept-loss {id}`");
    let warning = format!(
        "after a loss of data, acknowledged puts and deletes{period} may have been undone for \
         {}; check them, restore missing keys with `ringlab import --missing-only`, which also brings \
         back the keys that were deleted since the backup, then run {accept}",
        part(&ranges)
    );
    if !may_have_written_to_both_nodes(&view.layout) {
        return Some(warning);
    }
    Some(format!(
        "nothing was lost if one of two nodes kept its data, neither was restored from a snapshot, and \
         the cluster has never had w=1 or a third node; if so, import nothing, and clear this warning \
         with {accept}; otherwise, {warning}"
    ))
}

/// Returns whether the cluster may always have stored each write on both of two nodes. Once the layout
/// has changed, only an operator knows.
fn may_have_written_to_both_nodes(layout: &Layout) -> bool {
    let (version, placement) = layout.last_settled();
    let nodes = placement.ring.len();
    let may_have_removed_one = nodes == 1 && version > 1;
    placement.sizes.w > 1 && (nodes == 2 || may_have_removed_one)
}
