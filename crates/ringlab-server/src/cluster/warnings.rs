//! Problems that keep no member from serving, but need an operator.

use std::time::{Duration, UNIX_EPOCH};

use ringlab::ring::NodeId;
use ringlab_wire::ExtendedDetails;

use super::health::part;
use super::{Cluster, View};

impl Cluster {
    pub(super) fn warnings(&self, view: &View) -> Vec<String> {
        let members = view.reports.iter().filter(|(id, _)| view.layout.has(**id));
        let losses = members.filter_map(|(&id, report)| loss_warning(id, &report.extended));
        let Some(peers) = &self.peers else {
            return losses.collect();
        };
        let links = peers.network.links();
        let clocks = links.iter().filter_map(|link| link.clock_warning());
        let hints = self.departing(view).into_iter().map(|id| {
            format!(
                "node {} has left, but still holds hints; keep its process running",
                id.0
            )
        });
        let stranger = peers.network.stranger_warning();
        losses.chain(stranger).chain(clocks).chain(hints).collect()
    }
}

fn loss_warning(NodeId(id): NodeId, details: &ExtendedDetails) -> Option<String> {
    if details.possibly_lost.is_empty() {
        return None;
    }
    // The formatter panics on dates after the year 9999.
    let seconds = details
        .lost_before_seconds
        .and_then(|seconds| u32::try_from(seconds).ok());
    let period = seconds.map_or_else(String::new, |seconds| {
        let time = UNIX_EPOCH + Duration::from_secs(seconds.into());
        format!(" from before {}", httpdate::fmt_http_date(time))
    });
    Some(format!(
        "node {id} has recovered, but acknowledged puts and deletes{period} may have been undone for \
         {}; check them or import a backup, then run `ringlab node accept-loss {id}`",
        part(&details.possibly_lost)
    ))
}
