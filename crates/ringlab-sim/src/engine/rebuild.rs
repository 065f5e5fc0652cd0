//! Replaces the running cluster with a settled one built from a spec.

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::{NodeSpec, Ring, RingError, Weight, Zone};
use ringlab_core::store::model::settings::Setting;

use super::active_change::ActiveChange;
use super::checkpoint::{Checkpoint, Data};
use super::contents::Contents;
use super::faults::Faults;
use super::inbox::Inbox;
use super::records::Records;
use super::requests::new_client;
use super::rings::Rings;
use super::settings::SettingsTracker;
use super::{COORDINATOR, COORDINATOR_NAME, Engine};
use crate::engine::protocol::{ClusterSpec, CommandError, KeySource, Refusal, Subject, UndoAction};
use crate::world::cluster::InitialState;

impl Engine {
    /// Replaces the dataset and rebuilds the cluster, without reporting data movement.
    ///
    /// Client writes are discarded with the old dataset. Undo restores both.
    pub fn load(&mut self, keys: KeySource, keyspace: Arc<Keyspace>) {
        let spec = ClusterSpec {
            keys,
            ..ClusterSpec::clone(&self.spec)
        };
        let data = Data::of(Contents::new(keyspace, &[]));
        if let Err(reason) = self.rebuild(UndoAction::Load, spec, data) {
            return self.output.add_refusal(Refusal {
                subject: Subject::Situation,
                reason,
            });
        }
        self.evict_old_datasets();
    }

    pub(super) fn open(&mut self, mut spec: ClusterSpec) -> Result<(), CommandError> {
        if spec.keys != self.spec.keys {
            return Err(CommandError::OtherKeys);
        }
        // A link holds this setting apart from its specs, so it lasts unless `spec` has its own.
        let limit = Setting::SiblingBytesMax;
        if let Some(&value) = self.spec.settings.chosen.get(&limit)
            && !spec.settings.chosen.contains_key(&limit)
        {
            spec.settings.chosen.insert(limit, value);
        }
        spec.check().map_err(CommandError::Situation)?;
        // A spec has one value per key, so the stored records say more than the same writes do.
        let writes = std::mem::take(&mut spec.writes);
        let data = if writes == self.contents.writes() {
            Data::Same
        } else {
            Data::of(Contents::new(self.contents.keyspace().clone(), &writes))
        };
        let action = if spec.nodes == self.spec.nodes {
            UndoAction::Configure
        } else {
            UndoAction::Open
        };
        let before = self.restore(Checkpoint {
            spec: Arc::new(spec),
            data,
        })?;
        self.faults = Faults::default();
        self.undo.record(action, before);
        self.begin_next();
        Ok(())
    }

    pub(super) fn set_virtual_nodes(&mut self, virtual_nodes: u32) -> Result<(), CommandError> {
        if virtual_nodes == self.spec.settings.virtual_nodes {
            return Ok(());
        }
        let mut spec = ClusterSpec::clone(&self.spec);
        spec.settings.virtual_nodes = virtual_nodes;
        self.rebuild(UndoAction::Configure, spec, Data::Same)
    }

    fn rebuild(
        &mut self,
        action: UndoAction,
        spec: ClusterSpec,
        data: Data,
    ) -> Result<(), CommandError> {
        spec.check().map_err(CommandError::Situation)?;
        let before = self.restore(Checkpoint {
            spec: Arc::new(spec),
            data,
        })?;
        self.reapply_faults();
        self.undo.record(action, before);
        self.begin_next();
        Ok(())
    }

    /// Rebuilds the cluster from a checkpoint, and returns the checkpoint that reverses this. The
    /// caller must then reapply or reset the faults.
    ///
    /// Queued changes are kept unless the nodes differ. On error the engine is unchanged.
    pub(super) fn restore(&mut self, state: Checkpoint) -> Result<Checkpoint, CommandError> {
        let Checkpoint { spec, data } = state;
        let ring = build_ring(&spec).map_err(CommandError::Ring)?;
        let data = self.replace_cluster(&spec, &ring, data);
        self.inbox = Inbox::default();
        self.settings_tracker = SettingsTracker::new(&self.cluster);
        self.rings = Rings::new(Arc::new(ring), &self.contents);
        if spec.nodes != self.spec.nodes {
            self.queue.clear();
        }
        self.active_change = ActiveChange::default();
        self.last_change.clear();
        self.requests.clear();
        self.output.discard_flights();
        self.bump_all_revisions();
        let spec = std::mem::replace(&mut self.spec, spec);
        Ok(Checkpoint { spec, data })
    }

    /// Moves the records, clients, time and history digest to a new cluster. Returns the inverse of
    /// `data`.
    fn replace_cluster(&mut self, spec: &ClusterSpec, ring: &Ring, data: Data) -> Data {
        let history = self.cluster.history();
        let mut records = self.collect_records();
        if spec.nodes.iter().any(|node| self.faults.is_lost(node.id)) {
            // Undoing the loss of a node brings back the data that only it held.
            self.revert_losses_of(&spec.nodes);
            for (key, acknowledged) in self.contents.records() {
                records.entry(key.clone()).or_default().join(acknowledged);
            }
        }
        let inverse = self.exchange_data(data, &mut records);

        self.rebuilds += 1;
        let seed = spec.seed ^ u64::from(self.rebuilds) << u32::BITS;
        let origin = initial_state(spec, ring, &self.contents, records);
        let mut successor = self.cluster.successor(origin, seed);
        successor.destroy_rows(&self.contents.losses.destroyed_rows());
        let mut clients = std::mem::replace(&mut self.cluster, successor).into_clients();
        if matches!(inverse, Data::All(_)) {
            self.data_generation += 1;
            clients.fill(new_client());
        }
        *self.cluster.clients_mut() = clients;
        self.cluster.continue_history(history);
        inverse
    }

    /// Applies `data` to the contents and to `records`, and returns what it replaced.
    fn exchange_data(&mut self, data: Data, records: &mut Records) -> Data {
        match data {
            Data::Same => Data::Same,
            Data::Key(key, entry) => {
                match &entry {
                    Some(entry) => records.insert(key.clone(), entry.record.clone()),
                    None => records.remove(&key),
                };
                let previous = self.contents.replace(&key, entry);
                Data::Key(key, previous)
            }
            Data::All(mut all) => {
                let (other_contents, other_records) = Arc::make_mut(&mut all);
                std::mem::swap(&mut self.contents, other_contents);
                std::mem::swap(records, other_records);
                Data::All(all)
            }
        }
    }
}

/// Builds the spec's ring and adds the coordinator.
pub(super) fn build_ring(spec: &ClusterSpec) -> Result<Ring, RingError> {
    let coordinator = NodeSpec {
        id: COORDINATOR,
        name: COORDINATOR_NAME.parse()?,
        weight: Weight::ZERO,
        zone: Zone::default(),
    };
    let nodes = spec.nodes.iter().cloned();
    Ring::with_nodes(spec.settings.virtual_nodes, nodes.chain([coordinator]))
}

/// Describes a cluster that holds the dataset and `records`. The spec must be valid.
pub(super) fn initial_state(
    spec: &ClusterSpec,
    ring: &Ring,
    contents: &Contents,
    records: Records,
) -> InitialState {
    let settings = spec.settings.store();
    InitialState {
        ring: ring.clone(),
        settings: settings.unwrap_or_else(|_| unreachable!("the spec was validated")),
        keyspace: contents.keyspace().clone(),
        records: records.into_iter().collect(),
        coordinators: vec![COORDINATOR],
    }
}
