//! What is remembered after anything, and that damage is told.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::sync::Arc;
use std::time::Duration;

use super::*;
use crate::ring::{NodeId, NodeSpec, Ring, TokenRange, Weight};
use crate::store::model::pair::{Key, Value};
use crate::store::model::quorum::Sizes;
use crate::store::model::settings::{Adopted, Epoch, Settings};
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

/// One entry of each kind, in an order that can be.
fn entries() -> Vec<Entry> {
    let ring = Arc::new(Ring::with_nodes(8, (0..4).map(spec)).unwrap());
    let sizes = Settings::DEFAULT.sizes();
    let placement = Placement { ring, sizes };
    let number = 4;
    let by = NodeId(0);
    let adopted = Adopted {
        epoch: Epoch {
            number,
            by,
            life: 2,
        },
        settings: Settings::DEFAULT,
    };
    let wanted = MembershipChange {
        sizes: Some(Sizes { w: 1, ..sizes }),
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
    let place = |node| (Key::new(b"left-pad").unwrap(), NodeId(node));
    let kept = KeptHint {
        age: Duration::from_micros(77),
        siblings: Siblings::loaded(Value::new(b"42").unwrap()),
    };
    let some = TokenRange {
        after: crate::ring::hash::Token(5),
        to: crate::ring::hash::Token(9),
    };
    vec![
        Entry::Layout(6, placement),
        Entry::Settings(adopted),
        Entry::Hint(place(1), kept.clone()),
        Entry::Hint(place(2), kept),
        Entry::Announced(Announced {
            version: 7,
            leader: NodeId(0),
            wanted,
            before: None,
        }),
        Entry::Lead(lead),
        Entry::Received(some.into()),
        Entry::Step(Step::Committed),
        Entry::HintGone(place(1)),
        Entry::Damaged(some.into()),
        Entry::Strays(8),
    ]
}

fn remembered(entries: &[Entry]) -> Memory {
    let mut memory = Memory::default();
    entries.iter().cloned().for_each(|entry| memory.take(entry));
    memory
}

fn opened(disk: &mut MemoryDisk) -> Memory {
    Journal::open(disk).unwrap().unwrap().1
}

#[test]
fn whatever_was_synced_is_remembered_in_every_later_life() {
    let mut disk = MemoryDisk::default();
    assert!(
        Journal::open(&mut disk).unwrap().is_none(),
        "nothing is known"
    );
    Journal::format(&mut disk, &[Entry::Life(0)]).unwrap();
    let mut journal = Journal::first(&mut disk).unwrap();
    for entry in entries() {
        journal.write(&entry);
    }
    journal.sync(&mut disk).unwrap();
    for opening in 1..4 {
        let memory = opened(&mut disk);
        let mut expected = remembered(&entries());
        expected.life = opening * LIVES_PER_OPENING;
        assert_eq!(memory, expected);
    }
}

#[test]
fn a_life_that_the_disk_forgot_does_not_come_again() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Life(0)]).unwrap();
    let (mut journal, memory) = Journal::open(&mut disk).unwrap().unwrap();
    // Damage begins a life in the middle of another one, and the disk only says that it keeps that.
    let begun = memory.life + 1;
    journal.write(&Entry::Life(begun));
    let forgetful = disk.clone();
    journal.sync(&mut disk).unwrap();
    for mut disk in [disk, forgetful] {
        let next = opened(&mut disk).life;
        assert!(next > begun, "{next} was before or is {begun}");
    }
}

#[test]
fn a_change_that_was_settled_leaves_its_ring() {
    let mut all = entries();
    all.push(Entry::Step(Step::Retired));
    all.push(Entry::Step(Step::Released));
    let memory = remembered(&all);
    let layout = memory.layout().unwrap().unwrap();
    assert_eq!(layout.stage().version, 7);
    assert!(layout.change().is_none());
    let ids: Vec<u32> = layout.reads().nodes().map(|node| node.id.0).collect();
    assert_eq!(ids, [0, 2, 4]);
    assert_eq!(layout.placement().sizes.w, 1);
    assert!(memory.received.is_empty());
}

#[test]
fn who_goes_by_another_layout_received_nothing_of_the_change_that_is_over() {
    let mut all = entries();
    assert!(!remembered(&all).received.is_empty());
    let placement = remembered(&all)
        .layout()
        .unwrap()
        .unwrap()
        .placement()
        .clone();
    all.push(Entry::Layout(8, placement));
    assert!(remembered(&all).received.is_empty());
}

#[test]
fn a_change_that_was_withdrawn_leaves_the_ring_before_and_its_ids_given() {
    let mut all = entries();
    all.retain(|entry| !matches!(entry, Entry::Step(_)));
    all.push(Entry::Step(Step::Withdrawn));
    let layout = remembered(&all).layout().unwrap().unwrap();
    assert_eq!(layout.stage().step, Step::Withdrawn);
    assert!(layout.writes().1.is_none());
    all.push(Entry::Step(Step::Released));
    let layout = remembered(&all).layout().unwrap().unwrap();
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
fn a_layout_that_is_told_ends_a_change() {
    let mut all = entries();
    let ring = Arc::new(Ring::with_nodes(8, [spec(2)]).unwrap());
    let sizes = Settings::DEFAULT.sizes();
    all.push(Entry::Layout(9, Placement { ring, sizes }));
    let layout = remembered(&all).layout().unwrap().unwrap();
    assert!(layout.change().is_none());
    assert_eq!(layout.stage().version, 9);
}

#[test]
fn a_torn_log_leaves_what_was_synced_and_then_a_beginning_of_the_rest() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Life(0)]).unwrap();
    let mut journal = Journal::first(&mut disk).unwrap();
    let all = entries();
    for entry in &all[..4] {
        journal.write(entry);
    }
    journal.sync(&mut disk).unwrap();
    let name = LOGS.file_name(FIRST);
    let synced = disk.file_mut(&name).unwrap().len();
    for entry in &all[4..] {
        journal.write(entry);
    }
    journal.sync(&mut disk).unwrap();
    let end = disk.file_mut(&name).unwrap().len();
    let states: Vec<Memory> = (4..=all.len()).map(|n| remembered(&all[..n])).collect();
    for cut in synced..=end {
        let mut disk = disk.clone();
        disk.file_mut(&name).unwrap().truncate(cut);
        let mut memory = opened(&mut disk);
        memory.life = 0;
        assert!(states.contains(&memory), "cut at {cut}");
    }
}

/// Entries, one sync after the other: each record tells that those before it were synced.
fn written_one_by_one() -> MemoryDisk {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Life(0)]).unwrap();
    let mut journal = Journal::first(&mut disk).unwrap();
    for entry in entries() {
        journal.write(&entry);
        journal.sync(&mut disk).unwrap();
    }
    disk
}

fn opened_with(disk: &MemoryDisk, file: &str, bits: &[usize]) -> Result<Memory, JournalError> {
    let mut disk = disk.clone();
    for bit in bits {
        disk.file_mut(file).unwrap()[bit / 8] ^= 1 << (bit % 8);
    }
    Ok(Journal::open(&mut disk)?.unwrap().1)
}

#[test]
fn no_flipped_bit_of_the_log_changes_what_is_remembered() {
    let mut disk = written_one_by_one();
    let expected = opened(&mut disk.clone());
    let log = LOGS.file_name(FIRST);
    for bit in 0..disk.file_mut(&log).unwrap().len() * 8 {
        let memory = opened_with(&disk, &log, &[bit]);
        assert_eq!(memory.as_ref(), Ok(&expected), "{bit}");
    }
}

#[test]
fn what_was_synced_and_is_damaged_for_good_is_told() {
    let mut disk = written_one_by_one();
    let log = LOGS.file_name(FIRST);
    let segment = Segment::read(&disk, LOGS, FIRST).unwrap();
    let base = disk.file_mut(BASE).unwrap().len();
    let mut damages: Vec<_> = (0..base * 8).map(|bit| (BASE, vec![bit])).collect();
    // The last record's damage looks like a crash.
    for record in segment.offsets().windows(2) {
        let copy = record[0] + (record[1] - record[0]) / 2;
        damages.push((log.as_str(), vec![record[0] * 8, copy * 8]));
    }
    assert_eq!(damages.len(), base * 8 + entries().len());
    for (file, bits) in damages {
        let told = opened_with(&disk, file, &bits);
        let is_told = matches!(told, Err(JournalError::Damaged { .. }));
        assert!(is_told, "{file} {bits:?}");
    }
}

#[test]
fn settings_that_cannot_be_are_refused_by_name_wherever_they_stand() {
    let mut settings = Settings::DEFAULT;
    settings.hints.lifetime = settings.tombstone_grace;
    let entry = Entry::Settings(settings.into());
    let mut in_base = MemoryDisk::default();
    Journal::format(&mut in_base, &[Entry::Life(0), entry.clone()]).unwrap();
    let mut in_log = MemoryDisk::default();
    Journal::format(&mut in_log, &[Entry::Life(0)]).unwrap();
    let mut journal = Journal::first(&mut in_log).unwrap();
    journal.write(&entry);
    journal.sync(&mut in_log).unwrap();
    for mut disk in [in_base, in_log] {
        let error = Journal::open(&mut disk).err().unwrap();
        assert_eq!(
            error.to_string(),
            "the node's journal: hint-lifetime is 86400000 ms; it is at most 86399999 ms, which \
             is just below tombstone-grace"
        );
    }
}

#[test]
fn written_anew_it_is_short_and_says_the_same() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[Entry::Life(0)]).unwrap();
    let mut journal = Journal::first(&mut disk).unwrap();
    let all = entries();
    while !journal.is_long() {
        all.iter().for_each(|entry| journal.write(entry));
        journal.sync(&mut disk).unwrap();
    }
    let memory = remembered(&all);
    journal.renew(&mut disk, &memory.entries()).unwrap();
    assert!(!journal.is_long());
    journal.write(&Entry::Whole);
    journal.sync(&mut disk).unwrap();
    let mut expected = memory;
    expected.life = LIVES_PER_OPENING;
    expected.damaged = Default::default();
    assert_eq!(opened(&mut disk), expected);
}

/// Does so many things, and then nothing more.
struct Tires {
    disk: MemoryDisk,
    left: usize,
}

impl Tires {
    fn does(&mut self) -> Result<&mut MemoryDisk, DiskError> {
        self.left = self.left.checked_sub(1).ok_or(DiskError::Full)?;
        Ok(&mut self.disk)
    }
}

impl Disk for Tires {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.does()?.create(name)
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.does()?.append(name, bytes)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.does()?.sync(name)
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        self.disk.read(name, offset, bytes)
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        self.disk.length(name)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.does()?.rename(from, to)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.does()?.delete(name)
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        self.disk.list()
    }
}

#[test]
fn what_is_synced_after_a_renewal_that_failed_is_remembered() {
    let mut failed = 0;
    for left in 0..8 {
        let mut disk = MemoryDisk::default();
        Journal::format(&mut disk, &[Entry::Life(0)]).unwrap();
        let mut journal = Journal::first(&mut disk).unwrap();
        let mut tired = Tires { disk, left };
        for _ in 0..2 {
            failed += u32::from(journal.renew(&mut tired, &[Entry::Life(0)]).is_err());
        }
        let mut disk = tired.disk;
        journal.write(&Entry::Life(2 * LIVES_PER_OPENING));
        journal.sync(&mut disk).unwrap();
        assert_eq!(
            opened(&mut disk).life,
            3 * LIVES_PER_OPENING,
            "after {left}"
        );
    }
    assert!(failed > 8, "{failed}");
}

/// Or each further mebibyte of hints would cost all that were there before.
#[test]
fn what_is_written_anew_is_at_most_twice_what_was_written_since() {
    let mut disk = MemoryDisk::default();
    Journal::format(&mut disk, &[]).unwrap();
    let mut journal = Journal::first(&mut disk).unwrap();
    let value = Value::new(&vec![7; JOURNAL_BYTES_MAX as usize / 4]).unwrap();
    let mut entries = Vec::new();
    let (mut written, mut renewed) = (0, 0);
    for number in 0_u64..200 {
        let kept = KeptHint {
            age: Duration::ZERO,
            siblings: Siblings::loaded(value.clone()),
        };
        let place = (Key::new(&number.to_le_bytes()).unwrap(), NodeId(1));
        let entry = Entry::Hint(place, kept);
        journal.write(&entry);
        journal.sync(&mut disk).unwrap();
        entries.push(entry);
        written += 1;
        if journal.is_long() {
            journal.renew(&mut disk, &entries).unwrap();
            renewed += entries.len();
        }
    }
    assert!(
        renewed > 0 && renewed <= 2 * written,
        "{renewed} for {written}"
    );
}
