//! Creates a node on a new disk, or recovers one from its journal and storage engine.

use std::sync::Arc;

use crate::keyspace::Keyspace;
use crate::ring::NodeId;
use crate::store::membership::MembershipState;
use crate::store::membership::ownership::{allowed_ranges, owned_ranges};
use crate::store::model::pair::Key;
use crate::store::model::settings::{Epoch, SettingError, VersionedSettings};
use crate::store::model::version::{Actor, Siblings};
use crate::store::protocol::layout::{ChangeError, Layout};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Effect, Event, Random, TimerId};
use crate::store::recovery::LossRecord;
use crate::store::replica::journal::{
    CheckpointEntry, Entry, Journal, JournalError, RecoveredState,
};
use crate::store::replica::{
    Replica, Watermarks, actor_epoch, lsm_settings, millionths, single_token,
};
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::{
    Corruption, Lsm, LsmError, LsmSettings, Part, RangeSet, Safeguards, Storage, StorageEngine,
    ballast, find_signs_of_older_manifest,
};
use crate::store::tombstone_gc::Collector;
use crate::time::Instant;

use super::identity::check_unused;
use super::{Node, StartError, StartOptions};

/// The epoch of stored founding settings. It outranks the settings passed to a later start, and
/// precedes every change.
pub(super) const FOUNDING_EPOCH: Epoch = Epoch {
    number: 0,
    by: NodeId(0),
    generation: 1,
};

/// What damage to a range means for the values that remain there.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Values {
    /// The resync merges them with those of the other replicas.
    Kept,
    /// The lost part of a file may have held the deletion markers that hid them.
    MayBeDeleted,
}

/// The resources that a node runs on.
#[derive(Clone, Debug)]
pub struct NodeResources<D> {
    /// The disk that holds the journal and the storage engine's files.
    pub disk: D,
    /// Storage engine options. The cluster settings override the memtable, log and filter options.
    #[doc(hidden)]
    pub store: LsmSettings,
    /// The preloaded dataset, if any. The disk records only which of its ranges the node holds.
    pub keyspace: Option<Arc<Keyspace>>,
}

/// An error from creating or opening a node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// The journal cannot be read or written, or the disk was refused (see [`StartError`]). If the
    /// journal is corrupt, wipe the disk and replace the node.
    #[error("{0}")]
    Journal(
        #[doc(hidden)]
        #[from]
        JournalError,
    ),
    /// The settings are invalid.
    #[error("{0}")]
    Settings(#[from] SettingError),
    /// The storage engine failed.
    #[error("{0}")]
    Store(
        #[doc(hidden)]
        #[from]
        LsmError,
    ),
    /// The membership change recorded in the journal is invalid.
    #[error("cannot recover the membership change in the journal: {0}")]
    Change(#[from] ChangeError),
}

impl<D: Disk> NodeResources<D> {
    /// Uses `disk` with [`LsmSettings::SMALL`] and no preloaded dataset.
    pub const fn new(disk: D) -> Self {
        Self {
            disk,
            store: LsmSettings::SMALL,
            keyspace: None,
        }
    }
}

/// Writes the first snapshot of a founding member's journal.
fn format(
    disk: &mut impl Disk,
    layout: &Layout,
    settings: VersionedSettings,
) -> Result<(), StartError> {
    check_unused(disk)?;
    // A snapshot from an earlier call may be replaced, so that an interrupted creation can be
    // repeated.
    if let Some(name) = Journal::overwritten_by_format(disk) {
        return Err(StartError::AlreadyUsed(name.into()));
    }
    Ok(Journal::format(disk, &founding_entries(layout, settings)).map_err(OpenError::from)?)
}

/// Returns the first entries of a founding member's journal.
pub(super) fn founding_entries(layout: &Layout, settings: VersionedSettings) -> [Entry; 3] {
    let layout = Entry::Layout(layout.stage().version, layout.placement().clone());
    [Entry::Generation(0), layout, Entry::Settings(settings)]
}

impl<D: Disk> Node<D> {
    /// Creates a founding member of a new cluster on an unused disk, and stores its identity, layout
    /// and settings there. Use [`Node::recover`] for every later start, even if the disk was wiped.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::AlreadyUsed`] if a node has run on the disk, or [`StartError::Open`] if
    /// the settings are invalid or the disk fails.
    pub fn create(
        options: &StartOptions,
        settings: impl Into<VersionedSettings>,
        layout: Layout,
        mut resources: NodeResources<D>,
    ) -> Result<Self, StartError> {
        let mut settings = checked(settings.into())?;
        settings.epoch = settings.epoch.max(FOUNDING_EPOCH);
        format(&mut resources.disk, &layout, settings)?;
        Ok(Self::found(options, settings, layout, resources)?)
    }

    /// Recovers a node from its disk. An empty disk yields a node that is waiting to join. Settings
    /// found in the journal replace `settings` if their epoch is later.
    ///
    /// - A disk from another cluster is refused.
    /// - An older copy of the disk does not reuse dots.
    /// - A wiped member refills itself from its peers.
    /// - A node that was removed while down does not deliver expired hints.
    /// - Last-writer-wins orders concurrent writes by time.
    /// - A log that was deleted, truncated or corrupted at its end is detected and reported.
    /// - A file that cannot be read is kept and retried, and one that the manifest does not list is
    ///   deleted only if its records are stored elsewhere on the disk.
    /// - The node starts on a full disk, refuses puts before it fills, and reclaims dead space.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StartOptions::check`], or [`StartError::OlderManifest`]. Returns
    /// [`StartError::Open`] if the disk fails, the journal is corrupt or the settings are invalid.
    /// Corrupt records are resynced from other replicas instead.
    pub fn recover(
        options: &StartOptions,
        settings: impl Into<VersionedSettings>,
        mut resources: NodeResources<D>,
    ) -> Result<Self, StartError> {
        let settings = checked(settings.into())?;
        // This precedes every write, because recovery under the wrong identity would delete
        // records.
        resources.disk = options.identity().claim(resources.disk)?;
        let watermarks = Watermarks::read(&resources.disk)?;
        // Recovery would set the later files aside, and with no peer to refill from, report a loss.
        if let Some(marks) = watermarks.filter(|marks| marks.is_sole_copy)
            && let Some((missing, later)) = find_signs_of_older_manifest(&resources.disk, marks.wal)
        {
            return Err(StartError::OlderManifest { missing, later });
        }
        Ok(Self::replay(options, settings, resources, watermarks)?)
    }

    /// Creates a founding member on a freshly formatted disk.
    fn found(
        options: &StartOptions,
        settings: VersionedSettings,
        layout: Layout,
        resources: NodeResources<D>,
    ) -> Result<Self, OpenError> {
        let id = options.node;
        let mut disk = resources.disk;
        options
            .identity()
            .write(&mut disk)
            .map_err(JournalError::from)?;
        let journal = Journal::create(&mut disk)?;
        let store = lsm_settings(resources.store, &settings.settings);
        let safeguards = Safeguards {
            watermark: None,
            may_upgrade: true,
            entropy: options.entropy,
        };
        let engine = Lsm::recover(disk, store, safeguards, |_, _| Ok(()))?;
        let version = layout.stage().version;
        let storage = Storage::new(engine)?;
        let actor = Actor {
            node: id,
            since: actor_epoch(0, version),
        };
        let mut replica = Replica::new(actor, 0, storage, journal, RangeSet::default());
        replica.randomize_actors(options.entropy);
        let membership = MembershipState::bootstrap(id, layout);
        Ok(Self::new(options, settings, membership, replica))
    }

    /// Stores and syncs initial data without replicating it: ranges of the preloaded dataset and
    /// individual records. O(ranges + records).
    ///
    /// # Errors
    ///
    /// Fails if a write fails. Part of the data may have been stored.
    pub fn preload<'a>(
        &mut self,
        rows: Option<(&Arc<Keyspace>, &RangeSet)>,
        records: impl IntoIterator<Item = (&'a Key, &'a Siblings)>,
    ) -> Result<(), OpenError> {
        let storage = self.replica.storage_mut();
        if let Some((keyspace, held)) = rows {
            storage.try_hold(keyspace, held)?;
        }
        for (key, record) in records {
            storage.try_join(key, record)?;
        }
        storage.engine_mut().sync()?;
        Ok(())
    }

    /// Starts a node that [`Node::create`] has just made, in place of
    /// [`Input::Start`](crate::store::Input::Start), without the repair that follows every other
    /// start. All founders must have been [preloaded](Self::preload) with the same data.
    ///
    /// This is for simulators, in which comparing a large dataset between all nodes would be slow.
    pub fn start_preloaded(&mut self, now: Instant, rng: &mut dyn Random, out: &mut Vec<Effect>) {
        let out = &mut Outbox::new(self.id, now, rng, out);
        self.started_at = now;
        self.with_recovery(out, |recovery, cx, out| recovery.update_witnesses(cx, out));
        self.start(out);
        self.finish_input(out);
    }

    /// Recovers a node from a disk that is known to belong to it.
    ///
    /// The journal is opened first, because it has the engine's settings and must record whatever
    /// the engine finds corrupt. The layout then decides which of the engine's records stay.
    fn replay(
        options: &StartOptions,
        settings: VersionedSettings,
        resources: NodeResources<D>,
        watermarks: Option<Watermarks>,
    ) -> Result<Self, OpenError> {
        let (id, mut disk) = (options.node, resources.disk);
        let mut warnings = Vec::new();
        // A missing file is normal for a new or upgraded disk. Only a corrupt one gets a warning.
        if watermarks.is_none() {
            let damage = Watermarks::describe_damage(&disk).map_err(JournalError::from)?;
            warnings.extend(damage.map(|damage| format!("{damage}; it is written again")));
        }
        let may_upgrade = options.identity().allows_file_ids(&disk);
        let safeguards = Safeguards {
            watermark: watermarks.map(|marks| marks.wal),
            may_upgrade: may_upgrade.map_err(JournalError::from)?,
            entropy: options.entropy,
        };
        // Recovery writes a snapshot and a table, for which a full disk may otherwise have no room.
        ballast::release_if_needed(&mut disk, &resources.store);

        let (mut journal, mut recovered) = open_journal(&mut disk, watermarks)?;
        let settings = latest_settings(settings, recovered.settings.take());
        settings.settings.check()?;
        let store = lsm_settings(resources.store, &settings.settings);
        let is_intact = recovered.corrupt_ranges.is_empty();
        let mut loss = recovered.lost_entries.take();
        // Lost journal entries mark every range as corrupt, except on a cluster's only node. There
        // they cost no records, so they must not be reported as a loss of data.
        if is_intact && let Some(cause) = loss.take() {
            warnings.push(format!(
                "{cause}; it holds no keys, but check the settings, which may have reverted"
            ));
        }

        // Unreadable ranges are journaled so that they are resynced from other replicas.
        let mut record_damage = |corrupt: RangeSet, values: Values, disk: &mut D| {
            if values == Values::MayBeDeleted {
                let entry = CheckpointEntry::MayResurrect(true);
                recovered.checkpoints.apply(entry);
                journal.write(&Entry::Checkpoint(entry));
            }
            recovered.corrupt_ranges = recovered.corrupt_ranges.union(&corrupt);
            journal.write(&Entry::Corrupt(corrupt));
            journal.sync(disk)?;
            // Recovery is about to remove the damage, and the entry will be its only trace. The
            // watermarks reveal it if the entry is lost too.
            let marks = Watermarks {
                wal: safeguards.watermark.unwrap_or_default(),
                journal: journal.watermark(),
                is_sole_copy: false,
            };
            marks.write(disk)
        };
        // An older copy lacks writes that this node has acknowledged, and they could be anywhere.
        if options.stale {
            let everything = RangeSet::default().complement();
            // Whether it has missed a deletion is for its witnesses to say.
            record_damage(everything, Values::Kept, &mut disk).map_err(JournalError::from)?;
        }
        let engine = Lsm::recover(disk, store, safeguards, |corrupt, disk| {
            loss = describe_loss(corrupt, disk);
            let ranges = corrupt.iter().map(|corruption| corruption.range);
            record_damage(ranges.collect(), Values::MayBeDeleted, disk)
        })?;
        let mut storage = count_records(engine, is_intact, record_damage)?;
        storage.engine_mut().write_missing_key_files();

        let layout = recovered.layout()?;
        let postponed = match &layout {
            Some(layout) => release_unowned(&mut storage, id, layout, &recovered)?,
            None => RangeSet::default(),
        };
        if let Some(keyspace) = &resources.keyspace {
            let held = preloaded_ranges(id, &recovered, layout.as_ref());
            storage.try_hold(keyspace, &held)?;
        }

        let mut node = Self::restore(options, settings, layout, recovered, storage, journal);
        node.replica.postpone_deletion(&postponed);
        node.replica.commit_recovery();
        let disk = node.storage().engine().disk();
        let record = LossRecord::read(disk, options.entropy).map_err(JournalError::from)?;
        node.recovery.restore_losses(record, loss, warnings);
        Ok(node)
    }

    /// Builds a node from the state that its journal has `recovered`, which includes `layout`.
    pub(super) fn restore(
        options: &StartOptions,
        settings: VersionedSettings,
        layout: Option<Layout>,
        recovered: RecoveredState,
        storage: Storage<Lsm<D>>,
        journal: Journal,
    ) -> Self {
        let version = layout.as_ref().map_or(0, |layout| layout.stage().version);
        let actor = Actor {
            node: options.node,
            since: actor_epoch(recovered.generation, version),
        };
        let membership = MembershipState::recover(options.node, layout, &recovered);
        let mut replica = Replica::new(
            actor,
            recovered.generation,
            storage,
            journal,
            recovered.corrupt_ranges,
        );
        // This must precede restoring the hints, each of which gets a new actor.
        replica.randomize_actors(options.entropy);
        replica.hints_mut().restore(recovered.hints);
        let mut node = Self::new(options, settings, membership, replica);
        node.recovery.restore_checkpoints(recovered.checkpoints);
        node.replica.set_alone(node.membership.is_alone());
        node.measure_downtime(recovered.heartbeat, options.unix_time);
        node
    }

    /// Starts the background protocols and resumes work that a restart interrupted.
    pub(super) fn start(&mut self, out: &mut Outbox<'_>) {
        // Damage to the whole ring may mean an older copy. Its generation may then have been used
        // before, and its layout may be outdated.
        if self.replica.damage().is_total() {
            self.replica.mark_restored(out);
        }
        out.observe(Event::State(self.membership.state()));
        self.with_membership(|membership, cx| membership.update_gossip_peers(cx, out));
        self.apply_initial_settings(out);
        Collector::set_timer(self.settings.tombstone_grace, out);
        self.replica.hints_mut().start(out);
        // Every open flushes the log to a new table, so a compaction may be due.
        self.replica.schedule_work(out);
        if self.replica.damage().needs_resync() {
            self.resume_resync(out);
        }
        self.membership
            .resume_change(self.replica.damage().is_restored(), out);
        self.poll_for_layout(out);
        self.membership.await_announcement(out);
        self.with_recovery(out, |recovery, cx, out| recovery.gossip_loss_log(cx, out));
        self.replica.write_journal(&self.heartbeat(out.now), out);
    }

    /// Schedules the resync of the ranges that recovery found to be incomplete.
    fn resume_resync(&mut self, out: &mut Outbox<'_>) {
        let what = self.recovery.take_startup_loss();
        let what = what.unwrap_or_else(|| "some ranges are corrupt or incomplete".into());
        let millionths = millionths(self.corrupt_ranges());
        out.observe(Event::DataLost {
            cause: what,
            millionths,
        });
        out.set_timer(TimerId::Resync, out.now);
    }
}

/// Recovers the journal, or creates one if the disk has none.
fn open_journal(
    disk: &mut impl Disk,
    watermarks: Option<Watermarks>,
) -> Result<(Journal, RecoveredState), JournalError> {
    if let Some(existing) = Journal::recover(disk, watermarks)? {
        return Ok(existing);
    }
    // The disk is new or was wiped. The node has no layout until a peer gives it one.
    Journal::format(disk, &[Entry::Generation(0)])?;
    Ok((Journal::create(disk)?, RecoveredState::default()))
}

/// Completes a deletion of unowned ranges that a crash may have interrupted. Returns the ranges whose
/// values an older copy must set aside first.
fn release_unowned<D: Disk>(
    storage: &mut Storage<Lsm<D>>,
    id: NodeId,
    layout: &Layout,
    recovered: &RecoveredState,
) -> Result<RangeSet, LsmError> {
    let unowned = allowed_ranges(id, layout).complement();
    let is_removed = layout.change().is_none() && !layout.has(id);
    // Recovery marks every range as corrupt if the disk may be an older copy.
    let is_restored = recovered.corrupt_ranges.complement().is_empty();
    let is_empty = || {
        storage
            .load_within(&unowned)
            .is_ok_and(|load| load.keys == 0)
    };
    // These may be the last copies of values that the cluster has lost since the copy was made.
    if is_restored && !is_removed && !is_empty() {
        return Ok(unowned);
    }
    // A later `unowned_version` means that the node has acknowledged writes for a change that it
    // has not been told of yet. Those records must stay. `None` is less than any version.
    if recovered.unowned_version <= Some(layout.stage().version) {
        // The members may have gone on without this node, and never received some of its records.
        if is_removed {
            storage.set_records_aside()?;
        }
        storage.try_release(&unowned)?;
    }
    Ok(RangeSet::default())
}

/// Describes the first of the losses that the engine found, before it changes the disk.
fn describe_loss(corrupt: &[Corruption], disk: &impl Disk) -> Option<String> {
    let first = corrupt.first()?;
    let file = &first.file;
    let ends_early = |length| {
        let is_at_end = |other: &Corruption| other.file == *file && other.offset == length;
        first.part == Part::Record && corrupt.iter().any(is_at_end)
    };
    Some(match disk.length(file) {
        Err(DiskError::Missing { .. }) => format!("{file} is missing"),
        Ok(length) if ends_early(length) => format!("{file} is truncated at byte {length}"),
        _ => first.to_string(),
    })
}

/// Scans the engine to count its records, unless it `is_intact` and has saved its counts. Corrupt
/// ranges are passed to `record_damage` before they are removed. If there is no space for that or
/// a read fails, it is left to the running node.
fn count_records<D: Disk>(
    engine: Lsm<D>,
    is_intact: bool,
    record_damage: impl FnMut(RangeSet, Values, &mut D) -> Result<(), DiskError>,
) -> Result<Storage<Lsm<D>>, LsmError> {
    let mut storage = Storage::uncounted(engine);
    let is_temporary =
        |error: &DiskError| *error == DiskError::Full || error.unreadable_file().is_some();
    match count_and_salvage(&mut storage, is_intact, record_damage) {
        Err(LsmError::Disk(error)) if is_temporary(&error) => {
            // The node can serve its readable records meanwhile, which is better than not starting.
            storage.start_recount();
        }
        counted => counted?,
    }
    Ok(storage)
}

fn count_and_salvage<D: Disk>(
    storage: &mut Storage<Lsm<D>>,
    is_intact: bool,
    mut record_damage: impl FnMut(RangeSet, Values, &mut D) -> Result<(), DiskError>,
) -> Result<(), LsmError> {
    let mut lost = RangeSet::default();
    loop {
        match storage.count_at_startup(is_intact) {
            Ok(()) => return Ok(()),
            Err(LsmError::Damaged(corruption)) => {
                let mut result = Err(LsmError::Damaged(corruption));
                // The same file may contain more corrupt blocks.
                while let Err(LsmError::Damaged(corruption)) = result {
                    if storage.engine().scrubber().is_block_intact(&corruption)? {
                        // The block failed to read for a moment, and may do so again.
                        storage.start_recount();
                        return Ok(());
                    }
                    // The loss is journaled first. After a crash in between, the node would
                    // otherwise serve the range without its dropped records.
                    record_damage(
                        corruption.range.into(),
                        Values::MayBeDeleted,
                        storage.engine_mut().disk_mut(),
                    )?;
                    lost = lost.union(&corruption.range.into());
                    result = storage
                        .engine_mut()
                        .drop_corrupt_blocks(&corruption.file, &lost);
                }
                result?;
            }
            Err(LsmError::Malformed(token)) => {
                record_damage(
                    single_token(token),
                    Values::Kept,
                    storage.engine_mut().disk_mut(),
                )?;
                storage.engine_mut().erase_malformed(token)?;
            }
            Err(error) => return Err(error),
        }
    }
}

fn checked(versioned: VersionedSettings) -> Result<VersionedSettings, OpenError> {
    versioned.settings.check()?;
    Ok(versioned)
}

/// Returns the settings with the later epoch, preferring `given` on a tie.
pub(super) fn latest_settings(
    given: VersionedSettings,
    journaled: Option<VersionedSettings>,
) -> VersionedSettings {
    match journaled {
        Some(journaled) if journaled.epoch > given.epoch => journaled,
        _ => given,
    }
}

/// Returns the ranges of the preloaded dataset that a recovered node holds: those it owns in the
/// settled layout and those received since. During a change this includes every range it gains,
/// because the disk may have lost batches that the node acknowledged.
fn preloaded_ranges(id: NodeId, recovered: &RecoveredState, layout: Option<&Layout>) -> RangeSet {
    let owned = layout.map(|layout| owned_ranges(id, layout.last_settled().1));
    let gains = layout.and_then(Layout::change);
    let gains = gains.and_then(|change| change.gains.get(&id).cloned());
    let held = owned.unwrap_or_default().union(&recovered.received);
    held.union(&gains.unwrap_or_default())
}
