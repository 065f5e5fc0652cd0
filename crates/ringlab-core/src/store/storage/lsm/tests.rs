//! Tests of the LSM engine's flushing, compaction and resource limits.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeMap;

use super::compaction::Job;
use super::sstable::writer::TableWriter;
use super::*;
use crate::store::model::pair::Value;
use crate::store::storage::conformance::{TINY, key};
use crate::store::storage::disk::MemoryDisk;

mod corruption;
mod foreign_files;
mod leftovers;
mod space;
mod torn_writes;

/// Settings large enough that no flush happens.
const LOG_ONLY: LsmSettings = LsmSettings {
    memtable_bytes: 1 << 20,
    log_segment_bytes: 1 << 20,
    ..TINY
};

impl<D: Disk> Lsm<D> {
    /// Writes a table in which `key` has a valid checksum but an undecodable record.
    pub(crate) fn inject_malformed(&mut self, key: &Key) {
        if self.memtables.active().len() > 0 {
            self.freeze().unwrap();
            settle(self);
        }
        let number = self.tables.allocate_number();
        let writer = TableWriter::create(&mut self.disk, number, 1, &self.settings);
        let mut writer = writer.unwrap();
        let added = writer.add(&mut self.disk, key.token(), key.bytes(), b"garbage");
        added.unwrap();
        self.freeze().unwrap();
        let from = compaction::JobInput::Memtable(None);
        self.jobs.start(Job::new(writer, from));
        settle(self);
    }
}

type Content = BTreeMap<Key, Siblings>;

fn record(number: u8) -> Siblings {
    Siblings::preloaded(Value::new(&vec![number; usize::from(number % 40)]).unwrap())
}

fn content<D: Disk>(lsm: &Lsm<D>) -> Result<Content, LsmError> {
    let mut content = Content::new();
    let whole = TokenRange::whole(crate::ring::hash::Token(0));
    lsm.visit(whole, &mut |key, record| {
        content.insert(key.clone(), record.clone());
        ControlFlow::Continue(())
    })?;
    Ok(content)
}

/// Writes to 20 keys in rotation. Returns the initial contents and those after each write.
fn write(lsm: &mut Lsm<MemoryDisk>, numbers: std::ops::Range<u8>) -> Vec<Content> {
    let mut states = vec![content(lsm).unwrap()];
    for number in numbers {
        let (key, record) = (key(number % 20), record(number));
        lsm.put(&key, &record).unwrap();
        let mut state = states.last().unwrap().clone();
        state.insert(key, record);
        states.push(state);
    }
    states
}

fn settle<D: Disk>(lsm: &mut Lsm<D>) {
    while lsm.work(u64::MAX).unwrap() == Work::More {}
}

/// Returns a populated engine with no background work left, and its contents.
fn settled() -> (Lsm<MemoryDisk>, Content) {
    let mut lsm = Lsm::open(MemoryDisk::default(), TINY).unwrap();
    let state = write(&mut lsm, 0..200).pop().unwrap();
    lsm.sync().unwrap();
    settle(&mut lsm);
    (lsm, state)
}

/// Returns the name of the largest file that ends with `suffix`.
fn largest_file(disk: &MemoryDisk, suffix: &str) -> String {
    let names = disk.list().unwrap().into_iter();
    let names = names.filter(|name| name.ends_with(suffix));
    names.max_by_key(|name| disk.length(name).unwrap()).unwrap()
}

#[test]
fn work_respects_budget_and_compacts() {
    let mut lsm = Lsm::open(MemoryDisk::default(), LOG_ONLY).unwrap();
    for number in 0..200 {
        lsm.put(&key(number), &record(number)).unwrap();
    }
    lsm.set_settings(TINY).unwrap();
    lsm.put(&key(200), &record(200)).unwrap();
    let bytes = lsm.stats().bytes;
    let mut steps = 0;
    while lsm.work(100).unwrap() == Work::More {
        steps += 1;
    }
    // The table is read once more, to make its key file.
    assert!(
        bytes / 100 < steps && steps < 2 * bytes / 100 + 10,
        "{steps} steps for {bytes} bytes"
    );
    let (lsm, _) = settled();
    assert!(lsm.tables() <= 4, "{} tables", lsm.tables());
}

#[test]
fn abort_deletes_partial_table() {
    let mut lsm = Lsm::open(MemoryDisk::default(), LOG_ONLY).unwrap();
    write(&mut lsm, 0..20);
    lsm.freeze().unwrap();
    lsm.work(1).unwrap();
    let name = largest_file(&lsm.disk, ".table");
    lsm.abort_jobs();
    assert!(lsm.disk.length(&name).is_err() && lsm.has_pending_work());
    settle(&mut lsm);
    assert!(lsm.tables() == 1 && !lsm.has_pending_work());
}

#[test]
fn removal_reclaims_space() {
    let (mut lsm, _) = settled();
    lsm.remove(TokenRange::whole(crate::ring::hash::Token(0)))
        .unwrap();
    lsm.sync().unwrap();
    let mut lsm = Lsm::open(lsm.into_disk(), TINY).unwrap();
    settle(&mut lsm);
    assert_eq!((lsm.stats(), lsm.tables()), (Stats::default(), 0));
}

#[test]
fn tombstone_survives_compaction() {
    let mut lsm = Lsm::open(MemoryDisk::default(), TINY).unwrap();
    let mut tombstone = record(3);
    let actor = crate::store::model::version::Actor::default();
    let dot = crate::store::model::version::Dot { actor, counter: 1 };
    tombstone.write(dot, tombstone.context(), None);
    lsm.put(&key(30), &tombstone).unwrap();
    write(&mut lsm, 0..200);
    settle(&mut lsm);
    assert_eq!(lsm.get(&key(30)).unwrap().as_deref(), Some(&tombstone));
    assert!(!lsm.forget(&key(30), &record(3)).unwrap());
    assert!(lsm.forget(&key(30), &tombstone).unwrap());
    assert_eq!(lsm.get(&key(30)).unwrap(), None);
}

#[test]
fn applies_and_validates_new_settings() {
    let (mut lsm, state) = settled();
    for key in state.keys() {
        lsm.get(key).unwrap();
    }
    let larger = LsmSettings {
        block_bytes: 1 << 12,
        cache_bytes: 0,
        ..TINY
    };
    lsm.set_settings(larger).unwrap();
    let before = lsm.tables.live().last().unwrap().blocks();
    write(&mut lsm, 0..200);
    settle(&mut lsm);
    let after: usize = lsm.tables.live().iter().map(|table| table.blocks()).sum();
    assert!(
        before > 1 && after == lsm.tables(),
        "{before} blocks, then {after}"
    );
    for setting in [
        LsmSettings {
            memtable_bytes: 10,
            ..TINY
        },
        LsmSettings {
            log_segment_bytes: 1 << 40,
            ..TINY
        },
        LsmSettings {
            block_bytes: 0,
            ..TINY
        },
        LsmSettings {
            filter_one_in: 1,
            ..TINY
        },
        LsmSettings {
            merge_width: 1,
            ..TINY
        },
        LsmSettings {
            cache_bytes: u64::MAX,
            ..TINY
        },
    ] {
        let error = lsm.set_settings(setting).unwrap_err();
        assert!(error.value < error.least || error.value > error.most);
    }
    assert_eq!(lsm.settings(), larger);
}

#[test]
fn chooses_adjacent_tables_of_lowest_tier() {
    let settings = LsmSettings {
        memtable_bytes: 2_000,
        merge_width: 2,
        ..TINY
    };
    for (bytes, expected) in [
        (vec![], None),
        (vec![Some(1_000)], None),
        (vec![Some(1_000), Some(1_000)], Some(0..2)),
        (vec![Some(9_000), Some(1_000)], None),
        (
            vec![Some(9_000), Some(9_000), Some(1_000), Some(1_000)],
            Some(2..4),
        ),
        (vec![Some(9_000), Some(1_000), Some(9_000)], Some(0..3)),
        (vec![Some(1_000), None, Some(1_000)], None),
        (vec![Some(1_000), Some(1_000), None], Some(0..2)),
        (vec![Some(1_000); 7], Some(0..4)),
    ] {
        assert_eq!(compaction::choose(&bytes, &settings), expected, "{bytes:?}");
    }
}

/// Overwrites never fill the memtable, but each one grows the log.
#[test]
fn overwrites_keep_log_bounded() {
    let settings = LsmSettings {
        memtable_bytes: 16 << 10,
        ..TINY
    };
    let mut lsm = Lsm::open(MemoryDisk::default(), settings).unwrap();
    for _ in 0..100 {
        write(&mut lsm, 0..200);
        settle(&mut lsm);
    }
    let names = lsm.disk.list().unwrap();
    let logs = names.iter().filter(|name| name.ends_with(".wal"));
    let bytes: u64 = logs.map(|log| lsm.disk.length(log).unwrap()).sum();
    let most = LOG_SIZE_FACTOR_MAX * settings.memtable_bytes + 2 * settings.log_segment_bytes;
    assert!(bytes <= most, "{bytes} bytes");
}

/// Without preemption, a stalled write would have to finish the whole compaction.
#[test]
fn flush_preempts_compaction() {
    let mut lsm = Lsm::open(MemoryDisk::default(), LOG_ONLY).unwrap();
    for _ in 0..TINY.merge_width {
        write(&mut lsm, 0..200);
        lsm.freeze().unwrap();
        while lsm.memtables.frozen().is_some() {
            lsm.work(u64::MAX).unwrap();
        }
    }
    assert_eq!(lsm.work(1).unwrap(), Work::More);
    assert!(lsm.jobs.current().is_some_and(Job::is_merge));
    lsm.set_settings(TINY).unwrap();
    let state = write(&mut lsm, 0..250).pop().unwrap();
    assert!(!lsm.jobs.paused().is_empty(), "the compaction is paused");
    settle(&mut lsm);
    assert!(lsm.jobs.paused().is_empty() && lsm.tables() <= 4);
    assert_eq!(content(&lsm).unwrap(), state);
}

/// A malformed record fails every read and scan that reaches it, until it is erased.
#[test]
fn reports_and_erases_malformed_record() {
    let (mut lsm, mut state) = settled();
    let key = key(3);
    lsm.inject_malformed(&key);
    let malformed = LsmError::Malformed(key.token());
    assert_eq!(lsm.get(&key).unwrap_err(), malformed);
    assert_eq!(content(&lsm).unwrap_err(), malformed);
    let before = lsm.wal.written();
    lsm.erase_malformed(crate::ring::hash::Token(key.token().0 + 1))
        .unwrap();
    assert_eq!(lsm.wal.written(), before, "valid records are kept");
    lsm.erase_malformed(key.token()).unwrap();
    let [kept]: [String; 1] = lsm.set_aside_files().unwrap().try_into().unwrap();
    let kept = lsm.disk.read_all(&kept).unwrap();
    assert!(kept.windows(7).any(|bytes| bytes == b"garbage"));
    state.remove(&key);
    assert_eq!(content(&lsm).unwrap(), state);
    lsm.put(&key, &record(9)).unwrap();
    assert_eq!(lsm.get(&key).unwrap().as_deref(), Some(&record(9)));
}

/// Otherwise tables would pile up during a large compaction, and a write would stall until it ends.
#[test]
fn small_compactions_overtake_large_one() {
    let mut lsm = Lsm::open(MemoryDisk::default(), LOG_ONLY).unwrap();
    let flush = |lsm: &mut Lsm<MemoryDisk>, keys| {
        let state = write(lsm, keys).pop();
        lsm.freeze().unwrap();
        while lsm.memtables.frozen().is_some() {
            lsm.work(u64::MAX).unwrap();
        }
        state.unwrap()
    };
    for _ in 0..TINY.merge_width {
        flush(&mut lsm, 0..200);
    }
    lsm.work(1).unwrap();
    let inputs = |lsm: &Lsm<MemoryDisk>| lsm.jobs.current().map(|job| job.inputs().to_vec());
    let large = inputs(&lsm);
    let mut state = BTreeMap::new();
    for _ in 0..TINY.merge_width {
        state = flush(&mut lsm, 0..250);
    }
    lsm.work(1).unwrap();
    let small = inputs(&lsm);
    assert!(
        large < small && lsm.jobs.paused().len() == 1,
        "{small:?} after {large:?}"
    );
    settle(&mut lsm);
    assert!(lsm.jobs.paused().is_empty() && lsm.tables() <= 4);
    assert_eq!(content(&lsm).unwrap(), state);
}

/// Each segment uses a file descriptor.
#[test]
fn limits_segment_count() {
    let settings = LsmSettings {
        memtable_bytes: 1 << 20,
        log_segment_bytes: 1 << 10,
        ..TINY
    };
    let mut lsm = Lsm::open(MemoryDisk::default(), settings).unwrap();
    let value = Value::new(&[7; 500]).unwrap();
    for number in 0_u32..1_500 {
        let key = Key::new(&number.to_le_bytes()).unwrap();
        lsm.put(&key, &Siblings::preloaded(value.clone())).unwrap();
    }
    let names = lsm.disk.list().unwrap();
    let segments = names.iter().filter(|name| name.ends_with(".wal")).count() as u64;
    assert_eq!(segments, wal::SEGMENTS_MAX + 1);
    // The active segment stays bounded even if the memtable does not grow.
    let key = Key::new(b"left-pad").unwrap();
    for _ in 0..10_000 {
        lsm.put(&key, &Siblings::preloaded(value.clone())).unwrap();
    }
    let bytes = lsm.wal.active().bytes();
    assert!(
        bytes < (LOG_SIZE_FACTOR_MAX + 1) << 20,
        "{bytes} bytes in one file"
    );
}

#[test]
fn a_full_cache_takes_a_block_only_if_it_is_offered_often() {
    let (lsm, _) = settled();
    let table = lsm.tables.live().iter().max_by_key(|table| table.blocks());
    let (table, mut cache) = (&**table.unwrap(), cache::Cache::default());
    let mut offer = |index| {
        cache.offer(table, index, &[0; 100], 100);
        cache.get(table, index).is_some()
    };
    assert!(offer(0));
    assert!(!offer(1));
    assert!((0..40).any(|_| offer(1)));
    assert!(cache.get(table, 0).is_none());
}
