//! Tests of journal recovery, compaction and corruption detection.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::sync::Arc;
use std::time::Duration;

use super::*;
use crate::ring::{NodeId, NodeSpec, Ring, TokenRange, Weight};
use crate::store::model::pair::{Key, Value};
use crate::store::model::quorum::QuorumConfig;
use crate::store::model::settings::{Epoch, Settings, VersionedSettings};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Lead, MembershipChange, Placement, Step};
use crate::store::storage::disk::MemoryDisk;

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Default::default(),
    }
}

/// Returns a valid sequence that covers most entry kinds.
fn entries() -> Vec<Entry> {
    let ring = Arc::new(Ring::with_nodes(8, (0..4).map(spec)).unwrap());
    let sizes = Settings::DEFAULT.quorum_config();
    let placement = Placement { ring, sizes };
    let number = 4;
    let by = NodeId(0);
    let versioned = VersionedSettings {
        epoch: Epoch {
            number,
            by,
            generation: 2,
        },
        settings: Settings::DEFAULT,
    };
    let request = MembershipChange {
        sizes: Some(QuorumConfig { w: 1, ..sizes }),
        add: vec![spec(4)],
        remove: vec![NodeId(1)],
        lost: vec![NodeId(3)],
        reweight: vec![(NodeId(0), Weight::from_thousandths(2_500).unwrap())],
        rezone: vec![(NodeId(2), "east".parse().unwrap())],
    };
    let lead = Lead {
        term: 3,
        leader: NodeId(2),
        lost: [NodeId(0), NodeId(1)].into(),
    };
    let hint_key = |node| (Key::new(b"left-pad").unwrap(), NodeId(node));
    let hint = StoredHint {
        age: Duration::from_micros(77),
        siblings: Siblings::preloaded(Value::new(b"42").unwrap()),
    };
    let range = TokenRange {
        after: crate::ring::hash::Token(5),
        to: crate::ring::hash::Token(9),
    };
    vec![
        Entry::Layout(6, placement),
        Entry::Settings(versioned),
        Entry::Hint(hint_key(1), hint.clone()),
        Entry::Hint(hint_key(2), hint),
        Entry::Announced(Announced {
            version: 7,
            leader: NodeId(0),
            request,
            before: None,
        }),
        Entry::Lead(lead),
        Entry::Received(range.into()),
        Entry::Step(Step::Committed),
        Entry::HintRemoved(hint_key(1)),
        Entry::Corrupt(range.into()),
        Entry::UnownedRecords(8),
    ]
}

fn state_after(entries: &[Entry]) -> RecoveredState {
    let mut state = RecoveredState::default();
    entries.iter().cloned().for_each(|entry| state.apply(entry));
    state
}

fn recover(disk: &mut MemoryDisk) -> RecoveredState {
    Journal::recover(disk, None).unwrap().unwrap().1
}

#[test]
fn synced_entries_survive_restarts() {
    let mut disk = MemoryDisk::default();
    assert!(
        Journal::recover(&mut disk, None).unwrap().is_none(),
        "an empty disk has no journal"
    );
    Journal::format(&mut disk, &[Entry::Generation(0)]).unwrap();
    let mut journal = Journal::create(&mut disk).unwrap();
    for entry in entries() {
        journal.write(&entry);
    }
    journal.sync(&mut disk).unwrap();
    for restarts in 1..4 {
        let state = recover(&mut disk);
        let mut expected = state_after(&entries());
        expected.generation = restarts * GENERATIONS_PER_OPEN;
        assert_eq!(state, expected);
    }
}

#[test]
fn generation_is_not_reused_after_lost_sync() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Generation(0)]).unwrap();
    let (mut journal, state) = Journal::recover(&mut disk, None).unwrap().unwrap();
    // Corruption starts a generation at run time, and the disk loses the sync that records it.
    let generation = state.generation + 1;
    journal.write(&Entry::Generation(generation));
    let lost_sync = disk.clone();
    journal.sync(&mut disk).unwrap();
    for mut disk in [disk, lost_sync] {
        let next = recover(&mut disk).generation;
        assert!(
            next > generation,
            "generation {next} should exceed {generation}"
        );
    }
}

#[test]
fn completed_change_recovers_new_ring() {
    let mut all = entries();
    all.push(Entry::Step(Step::Retired));
    all.push(Entry::Step(Step::Released));
    let state = state_after(&all);
    let layout = state.layout().unwrap().unwrap();
    assert_eq!(layout.stage().version, 7);
    assert!(layout.change().is_none());
    let ids: Vec<u32> = layout.reads().nodes().map(|node| node.id.0).collect();
    assert_eq!(ids, [0, 2, 4]);
    assert_eq!(layout.placement().sizes.w, 1);
    assert!(state.received.is_empty());
}

#[test]
fn new_layout_clears_received_ranges() {
    let mut all = entries();
    assert!(!state_after(&all).received.is_empty());
    let placement = state_after(&all)
        .layout()
        .unwrap()
        .unwrap()
        .placement()
        .clone();
    all.push(Entry::Layout(8, placement));
    assert!(state_after(&all).received.is_empty());
}

#[test]
fn aborted_change_keeps_old_ring_and_reserves_ids() {
    let mut all = entries();
    all.retain(|entry| !matches!(entry, Entry::Step(_)));
    all.push(Entry::Step(Step::Withdrawn));
    let layout = state_after(&all).layout().unwrap().unwrap();
    assert_eq!(layout.stage().step, Step::Withdrawn);
    assert!(layout.writes().1.is_none());
    all.push(Entry::Step(Step::Released));
    let layout = state_after(&all).layout().unwrap().unwrap();
    assert_eq!(layout.stage().version, 7);
    let ids: Vec<u32> = layout.reads().nodes().map(|node| node.id.0).collect();
    assert_eq!(ids, [0, 1, 2, 3]);
    let again = MembershipChange {
        add: vec![spec(4)],
        ..MembershipChange::default()
    };
    assert!(again.applied_to(layout.reads()).is_err());
}

#[test]
fn new_layout_ends_pending_change() {
    let mut all = entries();
    let ring = Arc::new(Ring::with_nodes(8, [spec(2)]).unwrap());
    let sizes = Settings::DEFAULT.quorum_config();
    all.push(Entry::Layout(9, Placement { ring, sizes }));
    let layout = state_after(&all).layout().unwrap().unwrap();
    assert!(layout.change().is_none());
    assert_eq!(layout.stage().version, 9);
}

#[test]
fn torn_log_recovers_prefix_including_synced_entries() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Generation(0)]).unwrap();
    let mut journal = Journal::create(&mut disk).unwrap();
    let all = entries();
    for entry in &all[..4] {
        journal.write(entry);
    }
    journal.sync(&mut disk).unwrap();
    let name = LOGS.file_name(FIRST_LOG);
    let synced = disk.file_mut(&name).unwrap().len();
    for entry in &all[4..] {
        journal.write(entry);
    }
    journal.sync(&mut disk).unwrap();
    let end = disk.file_mut(&name).unwrap().len();
    let states: Vec<RecoveredState> = (4..=all.len()).map(|n| state_after(&all[..n])).collect();
    for cut in synced..=end {
        let mut disk = disk.clone();
        disk.file_mut(&name).unwrap().truncate(cut);
        let mut state = recover(&mut disk);
        state.generation = 0;
        assert!(states.contains(&state), "cut at {cut}");
    }
}

/// Syncs after every entry, so that each record proves that its predecessors were synced.
fn written_one_by_one() -> MemoryDisk {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Generation(0)]).unwrap();
    let mut journal = Journal::create(&mut disk).unwrap();
    for entry in entries() {
        journal.write(&entry);
        journal.sync(&mut disk).unwrap();
    }
    disk
}

fn recover_with_flips(
    disk: &MemoryDisk,
    file: &str,
    bits: &[usize],
) -> Result<RecoveredState, JournalError> {
    let mut disk = disk.clone();
    for bit in bits {
        disk.file_mut(file).unwrap()[bit / 8] ^= 1 << (bit % 8);
    }
    Ok(Journal::recover(&mut disk, None)?.unwrap().1)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn log_tolerates_any_single_bit_flip() {
    let mut disk = written_one_by_one();
    let expected = recover(&mut disk.clone());
    let log = LOGS.file_name(FIRST_LOG);
    for bit in 0..disk.file_mut(&log).unwrap().len() * 8 {
        let state = recover_with_flips(&disk, &log, &[bit]);
        assert_eq!(state.as_ref(), Ok(&expected), "{bit}");
    }
}

#[test]
fn reports_unrecoverable_corruption() {
    let mut disk = written_one_by_one();
    let log = LOGS.file_name(FIRST_LOG);
    let segment = Segment::read(&disk, LOGS, FIRST_LOG).unwrap();
    let base = disk.file_mut(SNAPSHOT).unwrap().len();
    let mut corruptions: Vec<_> = (0..base * 8).map(|bit| (SNAPSHOT, vec![bit])).collect();
    // Skip the last record, where corruption is indistinguishable from a torn write.
    for record in segment.offsets().windows(2) {
        let copy = record[0] + (record[1] - record[0]) / 2;
        corruptions.push((log.as_str(), vec![record[0] * 8, copy * 8]));
    }
    assert_eq!(corruptions.len(), base * 8 + entries().len());
    for (file, bits) in corruptions {
        let result = recover_with_flips(&disk, file, &bits);
        let is_reported = matches!(result, Err(JournalError::Damaged { .. }));
        assert!(is_reported, "{file} {bits:?}");
    }
}

#[test]
fn rejects_invalid_settings_in_snapshot_and_log() {
    let mut settings = Settings::DEFAULT;
    settings.hints.lifetime = settings.tombstone_grace;
    let entry = Entry::Settings(settings.into());
    let mut in_base = MemoryDisk::default();
    Journal::format(&mut in_base, &[Entry::Generation(0), entry.clone()]).unwrap();
    let mut in_log = MemoryDisk::default();
    Journal::format(&mut in_log, &[Entry::Generation(0)]).unwrap();
    let mut journal = Journal::create(&mut in_log).unwrap();
    journal.write(&entry);
    journal.sync(&mut in_log).unwrap();
    for mut disk in [in_base, in_log] {
        let error = Journal::recover(&mut disk, None).err().unwrap();
        assert!(matches!(error, JournalError::Settings(_)), "{error:?}");
        let message = error.to_string();
        for part in [
            "journal",
            "hint-lifetime",
            "86400000",
            "86399999",
            "tombstone-grace",
        ] {
            assert!(message.contains(part), "{message}");
        }
    }
}

#[test]
fn compaction_preserves_state() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Generation(0)]).unwrap();
    let mut journal = Journal::create(&mut disk).unwrap();
    let all = entries();
    while !journal.needs_compaction() {
        all.iter().for_each(|entry| journal.write(entry));
        journal.sync(&mut disk).unwrap();
    }
    let state = state_after(&all);
    journal.compact(&mut disk, &state.entries()).unwrap();
    assert!(!journal.needs_compaction());
    journal.write(&Entry::Resynced);
    journal.sync(&mut disk).unwrap();
    let mut expected = state;
    expected.generation = GENERATIONS_PER_OPEN;
    expected.corrupt_ranges = Default::default();
    assert_eq!(recover(&mut disk), expected);
}

/// A disk that reports being full after a fixed number of mutating operations.
struct FillingDisk {
    disk: MemoryDisk,
    ops_left: usize,
}

impl FillingDisk {
    fn next_op(&mut self) -> Result<&mut MemoryDisk, DiskError> {
        self.ops_left = self.ops_left.checked_sub(1).ok_or(DiskError::Full)?;
        Ok(&mut self.disk)
    }
}

impl Disk for FillingDisk {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.next_op()?.create(name)
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.next_op()?.append(name, bytes)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.next_op()?.sync(name)
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        self.disk.read(name, offset, bytes)
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        self.disk.length(name)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.next_op()?.rename(from, to)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.next_op()?.delete(name)
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        self.disk.list()
    }
}

#[test]
fn stays_usable_after_failed_compaction() {
    let mut failed = 0;
    for ops_left in 0..8 {
        let mut disk = MemoryDisk::default();
        Journal::format(&mut disk, &[Entry::Generation(0)]).unwrap();
        let mut journal = Journal::create(&mut disk).unwrap();
        let mut filling = FillingDisk { disk, ops_left };
        for _ in 0..2 {
            failed += u32::from(
                journal
                    .compact(&mut filling, &[Entry::Generation(0)])
                    .is_err(),
            );
        }
        let mut disk = filling.disk;
        journal.write(&Entry::Generation(2 * GENERATIONS_PER_OPEN));
        journal.sync(&mut disk).unwrap();
        // An empty log that the compaction has left makes recovery skip a further block.
        assert!(
            recover(&mut disk).generation >= 3 * GENERATIONS_PER_OPEN,
            "disk full after {ops_left} operations"
        );
    }
    assert!(failed > 8, "{failed}");
}

/// With a fixed threshold, every mebibyte of new hints would rewrite all existing ones.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn compaction_rewrites_at_most_twice_the_appended_data() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[]).unwrap();
    let mut journal = Journal::create(&mut disk).unwrap();
    let value = Value::new(&vec![7; JOURNAL_BYTES_MAX as usize / 4]).unwrap();
    let mut entries = Vec::new();
    let (mut written, mut rewritten) = (0, 0);
    for number in 0_u64..200 {
        let hint = StoredHint {
            age: Duration::ZERO,
            siblings: Siblings::preloaded(value.clone()),
        };
        let hint_key = (Key::new(&number.to_le_bytes()).unwrap(), NodeId(1));
        let entry = Entry::Hint(hint_key, hint);
        journal.write(&entry);
        journal.sync(&mut disk).unwrap();
        entries.push(entry);
        written += 1;
        if journal.needs_compaction() {
            journal.compact(&mut disk, &entries).unwrap();
            rewritten += entries.len();
        }
    }
    assert!(
        rewritten > 0 && rewritten <= 2 * written,
        "rewrote {rewritten} entries for {written} appended"
    );
}
