//! A rolling upgrade under load, from the binary that `RINGLAB_RELEASED_BINARY` names.

use std::env;
use std::path::PathBuf;

use super::load::Load;
use super::processes::Processes;
use crate::support::binary;

const WRITES_PER_STEP: u64 = 40;

#[test]
#[ignore = "needs a released binary; run `cargo xtask upgrades`"]
fn a_released_cluster_is_upgraded_under_load_and_grows_while_mixed() {
    let released = PathBuf::from(env::var_os("RINGLAB_RELEASED_BINARY").unwrap());
    let mut cluster = Processes::start_with(3, &released);
    let mut before = cluster[1].fill(100_000..100_200, "before");
    let load = Load::heavy(&cluster.urls);
    let upgrade = |cluster: &mut Processes, id| {
        load.await_writes(WRITES_PER_STEP);
        cluster.stop(id);
        cluster.program = binary();
        cluster.restart(id, &[]);
        cluster.settle();
    };

    // Node 1 leads the changes, so each release leads a join of the other.
    upgrade(&mut cluster, 2);
    cluster.join();
    upgrade(&mut cluster, 1);
    cluster.program = released;
    cluster.join();
    for id in [3, 5] {
        upgrade(&mut cluster, id);
    }
    cluster[3].ok(&["node", "remove", "1"]);
    cluster.destroy(1);
    load.await_writes(WRITES_PER_STEP);
    load.check();

    let after = cluster[5].contents();
    before.retain(|key, values| after.get(key) != Some(values));
    assert_eq!(before.len(), 0, "{before:?}");
    cluster[2].ok(&["put", "session", "x", "--ttl=600"]);
    let status = cluster[4].json(&["status"]);
    assert_eq!(status["warnings"].as_array().unwrap().len(), 0, "{status}");
}
