//! Throughput next to an older build's.

use std::path::Path;

use anyhow::Result;

use crate::comparison::rates;
use crate::load::{self, Workload};
use crate::options::Options;
use crate::report::{Goal, Report};
use crate::servers;

pub(crate) async fn run(baseline: &Path, options: &Options, report: &mut Report) -> Result<()> {
    let keys = options.keys;
    for nodes in [1, 3] {
        let our_data = tempfile::tempdir_in(&options.directory)?;
        let old_data = tempfile::tempdir_in(&options.directory)?;
        let ours = servers::ringlab(&options.binary, nodes, our_data.path()).await?;
        let old = servers::ringlab(baseline, nodes, old_data.path()).await?;
        let systems = [("this build", &ours.alone()), ("baseline", &old.alone())];
        for (_, system) in systems {
            load::fill_in_batches(system.endpoints[0], 0..keys).await?;
        }
        report.table(format!("Nodes: {nodes}, {keys} keys"));
        let puts = rates(systems, Workload::Put, keys, options, report).await?;
        let gets = rates(systems, Workload::Get, keys, options, report).await?;
        for (name, [ours, old]) in [("put", puts), ("get", gets)] {
            let name = format!("{name}, nodes: {nodes}: rate relative to the baseline");
            report.target(name, Goal::AtLeast(1.0), ours / old);
        }
    }
    Ok(())
}
