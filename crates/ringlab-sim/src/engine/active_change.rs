//! The layout change that the cluster is working on, from its submission to its end.

use std::sync::Arc;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::time::Instant;

use super::COORDINATOR;
use super::inbox::NodeEvent;
use super::progress::Progress;
use crate::engine::protocol::ClusterSpec;
use crate::world::cluster::{Cluster, Node};

/// The change in progress, if any, and its takeover.
///
/// A takeover outlasts the change that it ends, until [`Self::advance_takeover`] hands it back.
#[derive(Clone, Debug, Default)]
pub(super) struct ActiveChange {
    progress: Option<Progress>,
    takeover: Option<Takeover>,
    /// Whether the coordinator has been told of all the nodes that the takeover excludes.
    is_takeover_submitted: bool,
}

/// A [takeover](super::takeover) of the change in progress.
#[derive(Clone, Debug)]
pub(super) struct Takeover {
    /// The nodes not to wait for.
    pub(super) excluded: Vec<NodeId>,
    /// The nodes that the change adds. An abort uses up their ids.
    pub(super) joining: Vec<NodeId>,
    /// What the change leads to.
    pub(super) target: Arc<ClusterSpec>,
}

impl ActiveChange {
    pub(super) const fn progress(&self) -> Option<&Progress> {
        self.progress.as_ref()
    }

    pub(super) const fn takeover(&self) -> Option<&Takeover> {
        self.takeover.as_ref()
    }

    /// Starts tracking a change that is being submitted to its leader.
    pub(super) fn begin(&mut self, now: Instant) {
        self.progress = Some(Progress::begin(now));
    }

    /// Updates the progress from an event, and returns whether that has ended the change.
    pub(super) fn handle_event(&mut self, observed: &NodeEvent) -> bool {
        let has_ended = |progress: &mut Progress| {
            progress.handle_event(observed);
            matches!(observed.event, Event::ChangeEnded { version } if progress.targets_version(version))
        };
        self.progress.take_if(has_ended).is_some()
    }

    /// Ends a change that the coordinator has refused to start.
    pub(super) fn end_if_refused(&mut self) {
        self.progress.take_if(|progress| progress.is_refused());
    }

    /// Begins a takeover of the change, which leads to `target`, or excludes more nodes from it.
    pub(super) fn take_over_without(&mut self, nodes: &[NodeId], target: &Arc<ClusterSpec>) {
        let takeover = self.takeover.get_or_insert_with(|| Takeover {
            excluded: Vec::new(),
            joining: Vec::new(),
            target: target.clone(),
        });
        takeover.excluded.extend(nodes);
        self.is_takeover_submitted = false;
    }

    /// Submits the takeover once the change is announced, and returns it once the change has ended.
    pub(super) fn advance_takeover(&mut self, cluster: &mut Cluster) -> Option<Takeover> {
        if self.progress.is_none() {
            return self.takeover.take();
        }
        if let Some(takeover) = &mut self.takeover
            && !self.is_takeover_submitted
            && let Some(layout) = cluster.node(COORDINATOR).and_then(Node::layout)
            && let Some(change) = layout.change()
        {
            takeover.joining = change.wanted.add.iter().map(|node| node.id).collect();
            self.is_takeover_submitted = true;
            cluster.take_over(COORDINATOR, &takeover.excluded);
        }
        None
    }
}
