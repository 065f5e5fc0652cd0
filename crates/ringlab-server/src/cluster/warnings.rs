//! Problems that belong to no member, but need an operator.

use super::{Cluster, View};

impl Cluster {
    pub(super) fn warnings(&self, view: &View) -> Vec<String> {
        let Some(peers) = &self.peers else {
            return Vec::new();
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
        stranger.into_iter().chain(clocks).chain(hints).collect()
    }
}
