//! A lightly loaded store on a slow disk: whether gets wait for the syncs of other keys' puts.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;

use crate::load::{self, Workload};
use crate::options::Options;
use crate::report::{Goal, Report};
use crate::servers;

const SYNC_DELAY: Duration = Duration::from_millis(20);
const GETS_PER_SECOND: f64 = 200.0;
const PUTS_PER_SECOND: f64 = 5.0;
/// The number of keys that are read, and of others that are written.
const KEYS: u64 = 100;
/// Enough for the nodes to become idle after the keys are loaded, and to reclaim space.
const SETTLING_TIME: Duration = Duration::from_secs(10);
const DURATION: Duration = Duration::from_secs(20);
const TRACE_FILE: &str = "syncs";

pub(crate) async fn run(options: &Options, report: &mut Report) -> Result<()> {
    report.table(format!("Three nodes, syncs of {SYNC_DELAY:?}"));
    let slowdown = measure("this build", &options.binary, options, report).await?;
    let name = "get, light load: p99 relative to that without puts";
    report.target(name.to_owned(), Goal::AtMost(2.0), slowdown);
    if let Some(baseline) = &options.baseline {
        measure("baseline", baseline, options, report).await?;
    }
    Ok(())
}

/// Returns the factor by which the puts raise the p99 of the gets.
async fn measure(name: &str, binary: &Path, options: &Options, report: &mut Report) -> Result<f64> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let server =
        servers::ringlab_on_slow_disk(binary, SYNC_DELAY, TRACE_FILE, directory.path()).await?;
    let system = server.alone();
    load::fill(&system, 0..2 * KEYS).await?;
    load::wait(SETTLING_TIME).await?;
    let trace = directory.path().join(TRACE_FILE);
    let count_syncs = || fs::read_to_string(&trace).map(|text| text.matches("sync(").count());

    let gets = || load::paced(&system, Workload::Get, 0..KEYS, GETS_PER_SECOND, DURATION);
    let alone = gets().await?;
    let earlier_syncs = count_syncs()?;
    let puts = load::paced(
        &system,
        Workload::Put,
        KEYS..2 * KEYS,
        PUTS_PER_SECOND,
        DURATION,
    );
    let (beside, puts) = tokio::try_join!(gets(), puts)?;
    let syncs_per_put = (count_syncs()? - earlier_syncs) as f64 / puts.requests() as f64;

    report.row(&format!("get without puts, {name}"), &alone);
    report.row(&format!("get beside puts, {name}"), &beside);
    report.row(&format!("put, {name}"), &puts);
    report.figure(
        &format!("syncs of all nodes per put, {name}"),
        syncs_per_put,
    );
    Ok(beside.percentile(99) / alone.percentile(99))
}
