//! Tests of `Directory`, alone and under the LSM engine.

use ringlab_core::internal::conformance::{EngineFixture, TINY, conforms, key};
use ringlab_core::internal::storage::{Lsm, LsmError, StorageEngine};
use ringlab_core::store::model::version::Siblings;
use tempfile::TempDir;

use super::*;

/// Runs the LSM engine in a temporary directory. A crash loses process memory only.
struct DirectoryFixture(TempDir);

impl EngineFixture for DirectoryFixture {
    type Engine = Lsm<Directory>;

    fn open(&mut self) -> Result<Lsm<Directory>, String> {
        let disk = Directory::open(self.0.path()).map_err(|error| error.to_string())?;
        Lsm::open(disk, TINY).map_err(|error| error.to_string())
    }

    fn close(&mut self, lsm: Lsm<Directory>) {
        drop(lsm);
    }
}

#[test]
fn lsm_conforms_on_directory() {
    let test = "directory::tests::lsm_conforms_on_directory";
    conforms(test, 30, |_| DirectoryFixture(TempDir::new().unwrap()));
}

#[test]
fn supports_disk_operations() {
    let folder = TempDir::new().unwrap();
    let mut disk = Directory::open(folder.path().join("made")).unwrap();
    let missing = DiskError::Missing { name: "a".into() };
    assert_eq!(disk.append("a", b"x"), Err(missing.clone()));
    disk.create("a").unwrap();
    assert_eq!(
        disk.create("a"),
        Err(DiskError::Exists { name: "a".into() })
    );
    disk.append("a", b"left-pad").unwrap();
    disk.sync("a").unwrap();
    let mut bytes = [0; 3];
    disk.read("a", 5, &mut bytes).unwrap();
    assert_eq!((&bytes, disk.length("a")), (b"pad", Ok(8)));
    assert_eq!(
        disk.read("a", 6, &mut bytes),
        Err(DiskError::PastEnd { name: "a".into() })
    );
    disk.create("b").unwrap();
    disk.rename("a", "b").unwrap();
    assert_eq!(
        (disk.list(), disk.read_all("b")),
        (Ok(vec!["b".into()]), Ok(b"left-pad".into()))
    );
    assert_eq!(disk.length("a"), Err(missing));
    disk.delete("b").unwrap();
    assert_eq!(disk.list(), Ok(Vec::new()));
    assert!(disk.delete("b").is_err());
}

#[test]
fn lock_is_exclusive() {
    let folder = TempDir::new().unwrap();
    let first = Directory::open(folder.path()).unwrap();
    let error = Directory::open(folder.path()).unwrap_err();
    assert!(Directory::is_locked_error(&error));
    assert!(error.to_string().contains("in use by another process"));
    drop(first);
    assert!(Directory::open(folder.path()).is_ok());
}

#[test]
fn corruption_error_names_file() {
    let folder = TempDir::new().unwrap();
    let mut lsm = Lsm::open(Directory::open(folder.path()).unwrap(), TINY).unwrap();
    let record = Siblings::preloaded(ringlab_core::store::model::pair::Value::new(b"1").unwrap());
    for number in 0..10 {
        lsm.put(&key(number), &record).unwrap();
        lsm.sync().unwrap();
    }
    drop(lsm);
    let log = folder.path().join("000000000001.wal");
    let mut bytes = fs::read(&log).unwrap();
    bytes[60] ^= 4;
    fs::write(&log, bytes).unwrap();
    let error = Lsm::open(Directory::open(folder.path()).unwrap(), TINY).unwrap_err();
    assert!(matches!(&error, LsmError::Damaged(damage) if damage.file == "000000000001.wal"));
    assert!(error.to_string().contains("is corrupt"), "{error}");
}

#[test]
fn foreign_files_are_left_alone() {
    let folder = TempDir::new().unwrap();
    let names = ["1.log", "2024.log", "1.wal", "7.table", "+00000000001.log"];
    for name in names {
        fs::write(folder.path().join(name), name).unwrap();
    }
    for _ in 0..3 {
        Lsm::open(Directory::open(folder.path()).unwrap(), TINY).unwrap();
    }
    for name in names {
        assert_eq!(fs::read_to_string(folder.path().join(name)).unwrap(), name);
    }
}

#[test]
fn plain_file_is_not_a_directory() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let error = Directory::open(file.path()).unwrap_err();
    assert!(error.to_string().contains("not a directory"), "{error}");
}

#[cfg(unix)]
#[test]
fn new_directories_and_files_are_private() {
    use std::os::unix::fs::PermissionsExt;

    let folder = TempDir::new().unwrap();
    let mut disk = Directory::open(folder.path().join("data/node")).unwrap();
    disk.create("file").unwrap();
    for name in ["data", "data/node", "data/node/file", "data/node/.lock"] {
        let permissions = fs::metadata(folder.path().join(name))
            .unwrap()
            .permissions();
        assert_eq!(permissions.mode() & 0o077, 0, "{name}");
    }
    assert!(disk.available_bytes() > Some(0));
}

#[test]
fn preallocated_zeros_are_hidden_overwritten_and_removed_on_close() {
    let folder = TempDir::new().unwrap();
    let on_disk = || fs::read(folder.path().join("a")).unwrap();
    let mut disk = Directory::open(folder.path()).unwrap();
    disk.create("a").unwrap();
    disk.append("a", b"left").unwrap();
    disk.preallocate("a", 10).unwrap();
    disk.append("a", b"-pad").unwrap();
    disk.preallocate("a", 6).unwrap();
    assert_eq!(on_disk(), b"left-pad\0\0");
    assert_eq!(disk.read_all("a").unwrap(), b"left-pad");
    let past_end = DiskError::PastEnd { name: "a".into() };
    assert_eq!(disk.read("a", 8, &mut [0]), Err(past_end));
    drop(disk);
    assert_eq!(on_disk(), b"left-pad");
}

#[test]
fn reports_the_end_of_each_background_sync() {
    let folder = TempDir::new().unwrap();
    let mut disk = Directory::open(folder.path()).unwrap();
    let (sender, notices) = std::sync::mpsc::channel();
    let on_synced = move || sender.send(()).unwrap();
    disk.sync_in_background(on_synced).unwrap();
    let missing = DiskError::Missing { name: "a".into() };
    assert_eq!(disk.start_sync("a"), Err(missing));
    disk.create("a").unwrap();
    for _ in 0..2 {
        disk.append("a", b"x").unwrap();
        disk.start_sync("a").unwrap();
        disk.append("a", b"y").unwrap();
        notices.recv().unwrap();
        assert_eq!(disk.finish_sync(), Ok(()));
    }
    assert_eq!(disk.read_all("a").unwrap(), b"xyxy");
    drop(disk);
    assert_eq!(notices.iter().count(), 0);
}

/// Opens a directory whose log has the synced bytes `left`.
#[cfg(unix)]
fn with_log(path: &Path, syncs_in_background: bool) -> Directory {
    let mut disk = Directory::open(path).unwrap();
    if syncs_in_background {
        disk.sync_in_background(|| ()).unwrap();
    }
    disk.create("1.wal").unwrap();
    append_and_sync(&mut disk, b"left").unwrap();
    disk
}

#[cfg(unix)]
fn append_and_sync(disk: &mut Directory, bytes: &[u8]) -> Result<(), DiskError> {
    disk.append("1.wal", bytes)?;
    disk.start_sync("1.wal")?;
    disk.finish_sync()
}

#[cfg(unix)]
#[test]
fn a_sync_writes_back_a_log_that_was_deleted_or_replaced() {
    let replacements = [
        None,
        Some("left"),
        Some("le\0\0\0\0\0\0\0\0"),
        Some("other"),
    ];
    for syncs_in_background in [false, true] {
        for replacement in replacements {
            let folder = TempDir::new().unwrap();
            let mut disk = with_log(folder.path(), syncs_in_background);
            let log = folder.path().join("1.wal");
            fs::remove_file(&log).unwrap();
            if let Some(text) = replacement {
                fs::write(&log, text).unwrap();
            }
            append_and_sync(&mut disk, b"-pad").unwrap();
            assert_eq!(fs::read(&log).unwrap(), b"left-pad");
            let aside = fs::read_to_string(folder.path().join("1.wal.aside")).ok();
            assert_eq!(
                aside.as_deref(),
                replacement.filter(|&text| text == "other")
            );
            let found = disk.restore_files();
            assert!(matches!(found[..], [(_, Tampering::Restored)]), "{found:?}");
        }
    }
}

#[cfg(unix)]
#[test]
fn a_swapped_directory_fails_syncs_and_leaves_its_successor_alone() {
    for syncs_in_background in [false, true] {
        let folder = TempDir::new().unwrap();
        let path = folder.path().join("node");
        let mut disk = with_log(&path, syncs_in_background);
        assert!(disk.stranded_files().is_none());
        fs::remove_dir_all(&path).unwrap();
        fs::create_dir(&path).unwrap();
        fs::write(path.join("1.wal"), "le").unwrap();

        let error = append_and_sync(&mut disk, b"-pad").unwrap_err();
        assert!(error.to_string().contains("node was moved"), "{error}");
        assert!(disk.create("2.wal").is_err() && disk.rename("1.wal", "2.wal").is_err());
        assert!(disk.restore_files().is_empty());
        let (stranded, copy) = (
            disk.stranded_files().unwrap(),
            Directory::open(&path).unwrap(),
        );
        assert!(disk.delete("1.wal").is_err());
        assert_eq!(copy.list().unwrap(), ["1.wal"]);

        stranded.set_aside_in(&copy).unwrap();
        assert_eq!(fs::read(path.join("1.wal")).unwrap(), b"le");
        assert_eq!(fs::read(path.join("1.wal.aside")).unwrap(), b"left-pad");
        stranded.write_to(&copy).unwrap();
        assert_eq!(fs::read(path.join("1.wal")).unwrap(), b"left-pad");
    }
}

#[test]
#[cfg(unix)]
fn stays_locked_without_its_lock_file() {
    let root = tempfile::tempdir().unwrap();
    let directory = Directory::open(root.path()).unwrap();
    std::fs::remove_file(root.path().join(LOCK_FILE)).unwrap();
    let error = Directory::open(root.path()).unwrap_err();
    assert!(Directory::is_locked_error(&error), "{error}");
    drop(directory);
    assert!(Directory::open(root.path()).is_ok());
}

#[cfg(unix)]
#[test]
fn a_sync_of_the_log_writes_back_a_replaced_manifest() {
    for syncs_in_background in [false, true] {
        let folder = TempDir::new().unwrap();
        let mut disk = with_log(folder.path(), syncs_in_background);
        disk.create(MANIFEST).unwrap();
        disk.append(MANIFEST, b"current").unwrap();
        let [manifest, copy] = [MANIFEST, "copy"].map(|name| folder.path().join(name));
        fs::write(&copy, "older").unwrap();
        fs::rename(copy, &manifest).unwrap();
        append_and_sync(&mut disk, b"-pad").unwrap();
        assert_eq!(fs::read(manifest).unwrap(), b"current");
    }
}

#[test]
#[cfg(unix)]
fn copies_of_its_descriptors_do_not_keep_a_dropped_directory_locked() {
    let root = tempfile::tempdir().unwrap();
    let directory = Directory::open(root.path()).unwrap();
    let copy = |file: &Option<File>| file.as_ref().unwrap().try_clone().unwrap();
    let _inherited = [
        copy(&super::lock(&directory.lock_file)),
        copy(&directory.handle),
    ];
    drop(directory);
    assert!(Directory::open(root.path()).is_ok());
}

#[test]
fn a_read_without_waiting_gives_only_the_bytes_of_the_file() {
    let folder = TempDir::new().unwrap();
    let mut disk = Directory::open(folder.path()).unwrap();
    disk.create("file").unwrap();
    disk.append("file", b"left-pad").unwrap();
    disk.preallocate("file", 4096).unwrap();
    let mut bytes = [0; 3];
    // Not every file system has such reads.
    assert!(!disk.try_read("file", 5, &mut bytes) || &bytes == b"pad");
    assert!(!disk.try_read("file", 6, &mut bytes));
    assert!(!disk.try_read("missing", 0, &mut bytes));
}
