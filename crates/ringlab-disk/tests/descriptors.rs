//! Descriptor exhaustion. It affects the whole process, so this binary has a single test.

#![cfg(unix)]

use std::env;
use std::fs::File;
use std::process::Command;

use ringlab_core::internal::conformance::{TINY, key};
use ringlab_core::internal::storage::{Lsm, LsmError, StorageEngine};
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::storage::disk::DiskError;
use ringlab_disk::directory::Directory;

const LIMITED: &str = "RINGLAB_TEST_DESCRIPTORS_LIMITED";

#[test]
fn engine_recovers_from_descriptor_exhaustion() {
    if env::var_os(LIMITED).is_none() {
        let child = Command::new("sh")
            .args(["-c", "ulimit -n 128 && exec \"$0\""])
            .arg(env::current_exe().unwrap())
            .env(LIMITED, "1")
            .output()
            .unwrap();
        return assert!(child.status.success(), "{child:?}");
    }
    let folder = tempfile::tempdir().unwrap();
    let open = || Lsm::open(Directory::open(folder.path()).unwrap(), TINY).unwrap();
    let record = Siblings::preloaded(Value::new(&[7; 100]).unwrap());
    let (mut lsm, mut failures) = (open(), 0);
    for number in 0..90 {
        // Leaving a few descriptors free moves the failure to later steps of a flush.
        let mut taken: Vec<_> = std::iter::from_fn(|| File::open(folder.path()).ok()).collect();
        taken.truncate(taken.len() - failures % 2);
        let result = lsm
            .put(&key(number), &record)
            .and_then(|_| lsm.work(u64::MAX));
        drop(taken);
        if let Err(error) = result {
            assert_eq!(error, LsmError::Disk(DiskError::Full));
            failures += 1;
            lsm.put(&key(number), &record).unwrap();
        }
    }
    assert!(failures > 1, "{failures}");
    lsm.sync().unwrap();
    drop(lsm);
    let lsm = open();
    for number in 0..90 {
        assert_eq!(lsm.get(&key(number)).unwrap().as_deref(), Some(&record));
    }
}
