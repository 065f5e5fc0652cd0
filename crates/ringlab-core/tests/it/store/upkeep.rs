//! When a node rewrites its files to reclaim space. Requests wait while it does.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::storage::disk::Disk;

use super::cluster::{Cluster, put};

#[test]
fn a_trickle_of_writes_rewrites_no_file_until_it_ends() {
    // One node is no replica of the key, and only journals the checkpoints of the others.
    let mut cluster = Cluster::new(4);
    cluster.configure(Setting::MemtableBytes, 16 << 20);
    cluster.configure(Setting::LogSegmentBytes, 16 << 20);
    let files = |cluster: &Cluster| [0, 1, 2, 3].map(|id| cluster.snapshot(id).list().unwrap());
    for pause in [200, 3_000].map(Duration::from_millis) {
        cluster.write(0, put("key", ""));
        let before = files(&cluster);
        for _ in 0..60 {
            cluster.run_for(pause);
            cluster.write(0, put("key", &"x".repeat(1_000)));
        }
        assert_eq!(files(&cluster), before);
        cluster.run_for(Duration::from_secs(10));
        for id in 0..4 {
            let disk = cluster.snapshot(id);
            let mut logs = disk.list().unwrap();
            logs.retain(|name| name.ends_with(".wal") || name.ends_with(".journal"));
            let bytes: u64 = logs.iter().map(|name| disk.length(name).unwrap()).sum();
            assert!(bytes < 1_000, "node {id} has {bytes} bytes in {logs:?}");
        }
    }
}
