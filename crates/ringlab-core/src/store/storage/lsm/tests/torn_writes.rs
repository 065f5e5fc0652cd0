//! Tests of log recovery after a crash at every byte offset.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::store::storage::disk::log::segment::Segment;

/// Builds a log with 10 synced writes followed by 10 unsynced ones, all appended to the file.
///
/// Returns the disk, the file name, the synced length and the contents after each write.
fn log() -> (MemoryDisk, String, usize, Vec<Content>) {
    let mut lsm = Lsm::open(MemoryDisk::default(), LOG_ONLY).unwrap();
    let mut states = write(&mut lsm, 0..10);
    lsm.sync().unwrap();
    let synced = lsm.wal.active().synced() as usize;
    states.extend(write(&mut lsm, 10..20).into_iter().skip(1));
    lsm.wal.write_out(&mut lsm.disk).unwrap();
    let disk = lsm.into_disk();
    let name = largest_file(&disk, ".wal");
    (disk, name, synced, states)
}

/// Opens the store as a node does that has saved `watermark`.
fn recover(disk: MemoryDisk, watermark: LogPosition) -> Lsm<MemoryDisk> {
    let safeguards = Safeguards {
        watermark: Some(watermark),
        may_upgrade: true,
        entropy: 1,
    };
    Lsm::recover(disk, LOG_ONLY, safeguards, |_, _| Ok(())).unwrap()
}

/// Returns the number of writes that `content` reflects, or `None` if it matches no prefix.
fn writes(content: &Content, states: &[Content]) -> Option<usize> {
    states.iter().position(|state| state == content)
}

#[test]
fn synced_writes_survive_torn_tail() {
    let (disk, name, synced, states) = log();
    let mut disk = disk;
    let bytes = disk.file_mut(&name).unwrap().clone();
    let watermark = LogPosition {
        segment: WAL.number_of(&name).unwrap(),
        offset: synced as u64,
    };
    let mut found = std::collections::BTreeSet::new();
    for end in synced..=bytes.len() {
        for hole in [None, Some(synced), Some((synced + end) / 2)] {
            let mut disk = disk.clone();
            let file = disk.file_mut(&name).unwrap();
            file.truncate(end);
            if let Some(hole) = hole {
                let hole = hole..end.min(hole + 50);
                file[hole].fill(0);
            }
            // The log may have been preallocated.
            file.resize(end + end % 2 * 100, 0);
            let lsm = recover(disk, watermark);
            assert_eq!(lsm.recovery().damaged, [], "cut at {end}, hole {hole:?}");
            let writes = writes(&content(&lsm).unwrap(), &states).expect("a prefix was recovered");
            assert!(
                writes >= 10,
                "{writes} of 10 synced: cut at {end}, hole {hole:?}"
            );
            found.insert(writes);
            let reopened = Lsm::open(lsm.into_disk(), LOG_ONLY).unwrap();
            assert_eq!(
                content(&reopened).unwrap(),
                states[writes],
                "recovery is idempotent"
            );
        }
    }
    assert_eq!(found.len(), 11, "every record was torn once");
}

#[test]
fn only_an_empty_first_segment_may_lack_a_manifest() {
    let unused = Lsm::open(MemoryDisk::default(), LOG_ONLY)
        .unwrap()
        .into_disk();
    for (mut disk, opens) in [(unused, true), (log().0, false)] {
        disk.delete("manifest").unwrap();
        assert_eq!(Lsm::open(disk, LOG_ONLY).is_ok(), opens);
    }
}

#[test]
fn reports_torn_offset() {
    let (mut disk, name, _, _) = log();
    let file = disk.file_mut(&name).unwrap();
    let end = file.len() - 3;
    file.truncate(end);
    let lsm = Lsm::open(disk, LOG_ONLY).unwrap();
    let torn = lsm.recovery().torn.as_ref().unwrap();
    assert_eq!((&torn.file, lsm.recovery().replayed), (&name, 19));
    assert!(torn.offset < end as u64);
}

#[test]
fn corrupt_synced_record_is_not_torn_tail() {
    let (disk, name, synced, states) = log();
    for at in 0..synced {
        for bit in [0, 7] {
            let mut disk = disk.clone();
            disk.file_mut(&name).unwrap()[at] ^= 1 << bit;
            let error = Lsm::open(disk.clone(), LOG_ONLY).unwrap_err();
            let LsmError::Damaged(corruption) = error else {
                panic!("{error} at {at}");
            };
            assert_eq!((&corruption.file, corruption.part), (&name, Part::Record));
            assert!(corruption.offset <= at as u64 && at as u64 - corruption.offset < 100);
            let salvaged = Lsm::salvage(disk, LOG_ONLY, |_, _| Ok(())).unwrap();
            assert_eq!(salvaged.recovery().damaged, [corruption]);
            let lost = states[20].len() - content(&salvaged).unwrap().len();
            assert!(lost <= 1, "lost {lost} keys to one corrupt record");
        }
    }
}

#[test]
fn detects_missing_and_truncated_segments() {
    let settings = LsmSettings {
        log_segment_bytes: 1 << 10,
        ..LOG_ONLY
    };
    let mut lsm = Lsm::open(MemoryDisk::default(), settings).unwrap();
    write(&mut lsm, 0..100);
    lsm.sync().unwrap();
    let (format, watermark) = (lsm.wal.format(), lsm.watermark());
    let disk = lsm.into_disk();
    let logs: Vec<String> = disk
        .list()
        .unwrap()
        .into_iter()
        .filter(|n| n.ends_with(".wal"))
        .collect();
    assert!(logs.len() > 3, "{logs:?}");
    for name in &logs {
        let mut missing = disk.clone();
        missing.delete(name).unwrap();
        let mut short = disk.clone();
        let file = short.file_mut(name).unwrap();
        // Truncate at a record boundary, which leaves no torn record to detect.
        let segment = Segment::read(&disk, format, format.number_of(name).unwrap()).unwrap();
        file.truncate(*segment.offsets().last().unwrap());
        for disk in [missing, short] {
            let lsm = recover(disk.clone(), watermark);
            assert_eq!(lsm.recovery().damaged[0].file, *name);
            // Only the watermark shows that the end of the log is gone.
            let is_last = Some(name) == logs.last();
            assert_eq!(Lsm::open(disk, settings).is_ok(), is_last);
        }
    }
}
