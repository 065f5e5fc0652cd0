//! Presents the core's assessment of the cluster: as readiness, as figures and in words.

use ringlab_core::internal::node::Health;
use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::TokenRange;
use ringlab_core::store::storage::RangeSet;

use super::view::share;
use super::{Diagnosis, Nodes, View};
use crate::api_error::{ApiResult, Code, Remedy};

pub struct HealthCheck<'a> {
    nodes: &'a Nodes,
}

impl<'a> HealthCheck<'a> {
    pub(super) const fn new(nodes: &'a Nodes) -> Self {
        Self { nodes }
    }

    /// Fails unless every key can be read and written.
    pub(super) fn check_cluster_ready(&self) -> ApiResult<()> {
        if let Some(id) = self.nodes.local_node() {
            self.check_process_ready()?;
            // A rolling restart stops the next node once this succeeds.
            let view = self.nodes.view();
            let is_joining = view
                .reports
                .get(&id)
                .is_some_and(|report| report.state == NodeState::Joining);
            if is_joining || !view.missing(id).is_empty() {
                let message = format!("node {} is still receiving its data", id.0);
                return Err(Code::Unavailable.error(message).advise(Remedy::SeeStatus));
            }
        }
        if self.nodes.view().health().has_quorums() {
            return Ok(());
        }
        Err(Code::Unavailable
            .error("some keys have no quorum")
            .advise(Remedy::SeeStatus))
    }

    /// Fails unless this process can take requests, whatever the state of other nodes.
    pub fn check_process_ready(&self) -> ApiResult<()> {
        Diagnosis::new(self.nodes).check_node_ready()?;
        // The peers' reports can show a removal before the local node has heard of it.
        let departure = self.departure(&self.nodes.view());
        departure.map_or(Ok(()), |problem| Err(Code::Unavailable.error(problem)))
    }

    /// Fails unless this process can serve at least some keys.
    pub fn check_serves_keys(&self) -> ApiResult<()> {
        self.check_process_ready()?;
        if self.nodes.view().health().serves_any_keys() {
            return Ok(());
        }
        Err(Code::Unavailable
            .error("this process can reach a quorum for no key")
            .advise(Remedy::SeeStatus))
    }

    /// Returns whether every key has its quorums, and this process is still part of the cluster.
    fn is_ready(&self, view: &View, health: &Health) -> bool {
        health.has_quorums() && self.departure(view).is_none()
    }

    /// Explains that the node of this process is no longer a member, if so.
    fn departure(&self, view: &View) -> Option<String> {
        let is_known = !view.layout.reads().is_empty();
        let id = self
            .nodes
            .local_node()
            .filter(|&id| is_known && !view.layout.has(id))?;
        let report = view.reports.get(&id)?;
        // A new node runs before the layout lists it.
        report.layout.is_some().then(|| {
            format!(
                "node {} has left the cluster, so this process serves no keys; use another node",
                id.0
            )
        })
    }

    pub fn document(&self) -> ringlab_client::Health {
        let view = self.nodes.view();
        let health = view.health();
        let mut document = ringlab_client::Health::default();
        document.ready = self.is_ready(&view, &health);
        document.n = health.quorum.replication.n;
        document.r = health.quorum.r;
        document.w = health.quorum.w;
        document.copies = health.copies;
        document.under_replicated = share(&health.under_replicated);
        let no_quorum = health.no_read_quorum.union(&health.no_write_quorum);
        document.no_quorum = share(&no_quorum);
        document.no_quorum_ranges = no_quorum.ranges().map(bounds).collect();
        document.unreadable = share(&health.unreadable);
        document.unwritable = share(&health.unwritable);
        document.low_on_space = share(&health.low_on_space);
        document.possibly_lost = share(&health.possibly_lost);
        document.possibly_lost_ranges = health.possibly_lost.ranges().map(bounds).collect();
        let problems = problems(&health, view.layout.placement().sizes.replication.n);
        document.problems = self.departure(&view).into_iter().chain(problems).collect();
        document
    }
}

/// Lists what is wrong, most serious first. `wanted` is the setting `n`.
fn problems(health: &Health, wanted: u32) -> Vec<String> {
    let Health {
        unreadable,
        unwritable,
        ..
    } = health;
    let no_quorum = health.no_read_quorum.union(&health.no_write_quorum);
    let replicas = health.quorum.replication.n;
    let too_few = format!("fewer than {} available", copies(replicas));
    let effects = [
        (unreadable.intersection(unwritable), "reads and writes fail"),
        (unreadable.difference(unwritable), "reads fail"),
        (unwritable.difference(unreadable), "writes fail"),
        (health.low_on_space.clone(), "puts fail for lack of space"),
        (
            no_quorum.difference(&unreadable.union(unwritable)),
            "requests need fallback nodes, and reads may be stale,",
        ),
        (
            health.possibly_lost.clone(),
            "acknowledged writes may have been lost",
        ),
        (health.under_replicated.difference(&no_quorum), &too_few),
    ];
    let mut problems: Vec<String> = effects
        .iter()
        .filter(|(ranges, _)| !ranges.is_empty())
        .map(|(ranges, effect)| format!("{effect} for {}", part(ranges)))
        .collect();
    if (1..wanted).contains(&replicas) {
        problems.push(format!(
            "only {} kept of each key, although n is {wanted}; add nodes, or lower n",
            copies(replicas)
        ));
    }
    problems
}

/// Returns where a range that does not wrap starts and ends, as fractions of the ring.
pub(crate) fn bounds(range: TokenRange) -> [f64; 2] {
    let first = range.after.0.wrapping_add(1);
    [u128::from(first), u128::from(range.to.0) + 1].map(TokenRange::share_of)
}

fn copies(count: u32) -> String {
    match count {
        1 => "1 copy is".to_owned(),
        _ => format!("{count} copies are"),
    }
}

/// Describes a part of the ring that is not empty.
pub(crate) fn part(ranges: &RangeSet) -> String {
    if ranges.complement().is_empty() {
        return "all keys".to_owned();
    }
    let percent = (share(ranges) * 100.0).clamp(0.1, 99.9);
    format!("about {percent:.1}% of the keys")
}
