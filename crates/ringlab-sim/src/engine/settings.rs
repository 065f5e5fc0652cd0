//! Applies settings to the running cluster and tracks their propagation.

use std::sync::Arc;

use ringlab_core::store::model::settings;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::{Layout, Step};

use super::checkpoint::{Checkpoint, Data};
use super::membership::{has_layout_setting, undo_action};
use super::{COORDINATOR, Engine};
use crate::engine::protocol::{
    ClusterSpec, CommandError, CurrentSetting, CurrentSettings, Settings,
};
use crate::world::cluster::{Cluster, Node};

/// The coordinator's current settings, and when each last changed.
#[derive(Clone, Debug, Default)]
pub(super) struct SettingsTracker {
    layout: u64,
    epoch: u64,
    /// In the order of [`Setting::ALL`].
    all: Vec<CurrentSetting>,
}

impl SettingsTracker {
    /// Records the initial settings of a cluster.
    pub(super) fn new(cluster: &Cluster) -> Self {
        let mut tracker = Self::default();
        tracker.refresh(cluster);
        tracker
    }

    /// Refreshes the values from the coordinator, in O(settings).
    pub(super) fn refresh(&mut self, cluster: &Cluster) {
        let Some(coordinator) = cluster.node(COORDINATOR) else {
            return;
        };
        let settings = coordinator.settings();
        self.epoch = coordinator.epoch().number;
        self.layout = coordinator.layout().map_or(0, read_version);
        for (index, setting) in Setting::ALL.into_iter().enumerate() {
            let value = settings.get(setting);
            match self.all.get_mut(index) {
                Some(entry) if entry.value == value => {}
                Some(entry) => {
                    entry.value = value;
                    entry.since = if setting.is_layout_setting() {
                        self.layout
                    } else {
                        self.epoch
                    };
                }
                None => self.all.push(CurrentSetting {
                    setting,
                    value,
                    since: 0,
                }),
            }
        }
    }
}

impl Engine {
    /// Returns the settings that the cluster has once the change in progress completes.
    #[must_use]
    pub fn settings(&self) -> settings::Settings {
        let settings = self.spec.settings.store();
        settings.unwrap_or_else(|_| unreachable!("the settings were validated"))
    }

    /// Returns the coordinator's value of every setting.
    pub(crate) fn settings_in_use(&self) -> &[CurrentSetting] {
        &self.settings_tracker.all
    }

    /// Changes non-layout settings. The coordinator adopts them immediately, even during a
    /// membership change, and other nodes adopt them on receipt.
    pub(super) fn set(&mut self, values: &[(Setting, u64)]) -> Result<(), CommandError> {
        let requested = self.spec.settings.with(values);
        let settings = requested.map_err(CommandError::Setting)?;
        if settings != self.spec.settings {
            let before = self.checkpoint();
            self.broadcast_settings(settings);
            self.undo.record(undo_action(values), before);
        }
        Ok(())
    }

    /// Returns whether `values` change the layout, or might once the queued changes have run.
    pub(super) fn changes_layout(&self, values: &[(Setting, u64)]) -> bool {
        let current = &self.spec.settings;
        let changes = current
            .with(values)
            .map(|requested| current.changes_to(&requested));
        let changes_now = changes.is_ok_and(|changes| has_layout_setting(&changes));
        changes_now || self.has_queue() && has_layout_setting(values)
    }

    /// Returns the current settings and how many nodes have them, in O(nodes log nodes).
    pub(super) fn current_settings(&self) -> CurrentSettings {
        let (up_to_date, nodes) = self.settings_adoption();
        CurrentSettings {
            epoch: self.settings_tracker.epoch,
            taken: up_to_date,
            nodes,
            layout: self.settings_tracker.layout,
            all: self.settings_in_use().to_vec(),
        }
    }

    /// Returns the N, R and W used for reads, capped by the number of storage nodes.
    pub(super) fn effective_quorum(&self) -> (u32, u32, u32) {
        let coordinator = self.cluster.node(COORDINATOR);
        let layout = coordinator.and_then(Node::layout);
        layout.map_or((0, 0, 0), |layout| {
            let quorum = layout.placement().effective_quorum();
            (quorum.replication.n, quorum.r, quorum.w)
        })
    }

    /// Returns the number of nodes on the latest epoch and the total, both excluding the
    /// coordinator.
    pub(super) fn settings_adoption(&self) -> (u32, u32) {
        let nodes = || self.cluster.nodes().filter(|node| node.id() != COORDINATOR);
        let up_to_date = nodes().filter(|node| node.epoch().number >= self.settings_tracker.epoch);
        (up_to_date.count() as u32, nodes().count() as u32)
    }

    /// Restores a checkpoint without a rebuild if it differs only in non-layout settings. Returns
    /// whether it was restored.
    pub(super) fn try_restore_settings(&mut self, state: &Checkpoint) -> bool {
        let other = ClusterSpec {
            settings: self.spec.settings.clone(),
            ..ClusterSpec::clone(&state.spec)
        };
        let (current, target) = (&self.spec.settings, &state.spec.settings);
        let changes = current.changes_to(target);
        let can_restore = matches!(state.data, Data::Same)
            && other == *self.spec
            && current.virtual_nodes == target.virtual_nodes
            && !has_layout_setting(&changes);
        if can_restore {
            self.broadcast_settings(target.clone());
        }
        can_restore
    }

    fn broadcast_settings(&mut self, settings: Settings) {
        let changes = self.spec.settings.changes_to(&settings);
        if changes.is_empty() {
            return;
        }
        self.cluster.request_settings(COORDINATOR, &changes);
        self.settings_tracker.refresh(&self.cluster);
        self.spec = Arc::new(ClusterSpec {
            settings,
            ..ClusterSpec::clone(&self.spec)
        });
        self.revisions.situation += 1;
        self.revisions.settings += 1;
    }
}

/// Returns the layout version used for reads.
fn read_version(layout: &Layout) -> u64 {
    let stage = layout.stage();
    if stage.step >= Step::Committed {
        stage.version
    } else {
        layout.last_settled().0
    }
}
