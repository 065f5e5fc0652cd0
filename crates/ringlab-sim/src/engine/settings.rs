//! Applies settings to the running cluster and tracks their propagation.

use std::sync::Arc;

use ringlab::store::model::settings::{Setting, TABLE};
use ringlab::store::protocol::layout::{Layout, Step};

use super::membership::{deed, is_of_the_layout};
use super::{COORDINATOR, Engine, State};
use crate::engine::protocol::{Refused, SettingInForce, Settings, SettingsInForce, Situation};
use crate::world::cluster::{Cluster, Node};

/// The coordinator's current settings, and when each last changed.
#[derive(Clone, Debug, Default)]
pub(super) struct InForce {
    layout: u64,
    epoch: u64,
    all: Vec<SettingInForce>,
}

impl InForce {
    /// Records the initial settings of a cluster.
    pub(super) fn at_first(cluster: &Cluster) -> Self {
        let mut tracker = Self::default();
        tracker.follow(cluster);
        tracker
    }

    /// Refreshes the values from the coordinator, in O(settings).
    pub(super) fn follow(&mut self, cluster: &Cluster) {
        let Some(coordinator) = cluster.node(COORDINATOR) else {
            return;
        };
        let settings = coordinator.settings();
        self.epoch = coordinator.epoch().number;
        self.layout = coordinator.layout().map_or(0, read_version);
        for (index, row) in TABLE.iter().enumerate() {
            let value = settings.get(row.setting);
            match self.all.get_mut(index) {
                Some(entry) if entry.value == value => {}
                Some(entry) => {
                    let is_layout_setting = row.setting.is_of_the_layout();
                    entry.value = value;
                    entry.since = if is_layout_setting {
                        self.layout
                    } else {
                        self.epoch
                    };
                }
                None => self.all.push(SettingInForce {
                    setting: row.setting,
                    value,
                    since: 0,
                }),
            }
        }
    }
}

impl Engine {
    /// Changes non-layout settings. The coordinator adopts them immediately, even during a
    /// membership change, and other nodes adopt them on receipt.
    pub(super) fn set(&mut self, values: &[(Setting, u64)]) -> Result<(), Refused> {
        let requested = self.situation.settings.with(values);
        let settings = requested.map_err(Refused::Setting)?;
        if settings != self.situation.settings {
            let before = self.state();
            self.broadcast_settings(settings);
            self.undo.remember(deed(values), before);
        }
        Ok(())
    }

    /// Returns whether `values` change the layout, or might once the queued changes have run.
    pub(super) fn changes_layout(&self, values: &[(Setting, u64)]) -> bool {
        let current = &self.situation.settings;
        let changes = current
            .with(values)
            .map(|requested| current.changes_to(&requested));
        let changes_now = changes.is_ok_and(|changes| is_of_the_layout(&changes));
        changes_now || self.has_queue() && is_of_the_layout(values)
    }

    /// Returns the current settings and how many nodes have them, in O(nodes log nodes).
    pub(super) fn settings_in_force(&self) -> SettingsInForce {
        let (up_to_date, nodes) = self.taken();
        SettingsInForce {
            epoch: self.in_force.epoch,
            taken: up_to_date,
            nodes,
            layout: self.in_force.layout,
            all: self.in_force.all.clone(),
        }
    }

    /// Returns the N, R and W used for reads, capped by the number of storage nodes.
    pub(super) fn sizes_in_force(&self) -> (u32, u32, u32) {
        let coordinator = self.cluster.node(COORDINATOR);
        let layout = coordinator.and_then(Node::layout);
        layout.map_or((0, 0, 0), |layout| {
            let quorum = layout.placement().sizes_in_force();
            (quorum.replication.n, quorum.r, quorum.w)
        })
    }

    /// Returns the number of nodes on the latest epoch and the total, both excluding the
    /// coordinator.
    pub(super) fn taken(&self) -> (u32, u32) {
        let nodes = || self.cluster.nodes().filter(|node| node.id() != COORDINATOR);
        let up_to_date = nodes().filter(|node| node.epoch().number >= self.in_force.epoch);
        (up_to_date.count() as u32, nodes().count() as u32)
    }

    /// Restores a checkpoint without a rebuild if it differs only in non-layout settings. Returns
    /// whether it was restored.
    pub(super) fn spread_back(&mut self, state: &State) -> bool {
        let other = Situation {
            settings: self.situation.settings.clone(),
            ..Situation::clone(&state.situation)
        };
        let (current, target) = (&self.situation.settings, &state.situation.settings);
        let changes = current.changes_to(target);
        let can_restore = Arc::ptr_eq(self.contents.keyspace(), &state.keyspace)
            && other == *self.situation
            && current.virtual_nodes == target.virtual_nodes
            && !is_of_the_layout(&changes);
        if can_restore {
            self.broadcast_settings(target.clone());
        }
        can_restore
    }

    fn broadcast_settings(&mut self, settings: Settings) {
        let changes = self.situation.settings.changes_to(&settings);
        if changes.is_empty() {
            return;
        }
        self.cluster.choose(COORDINATOR, &changes);
        self.in_force.follow(&self.cluster);
        self.situation = Arc::new(Situation {
            settings,
            ..Situation::clone(&self.situation)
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
        layout.settled_in().0
    }
}
