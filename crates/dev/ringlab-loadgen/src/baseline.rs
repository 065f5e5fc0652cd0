//! Throughput next to an older build's.

use std::path::Path;

use anyhow::Result;

use crate::comparison::rates;
use crate::load::{self, System, Workload};
use crate::options::Options;
use crate::report::{NO_SLOWER, Report};
use crate::servers::{self, Persistence, Server, system};

pub(crate) async fn run(baseline: &Path, options: &Options, report: &mut Report) -> Result<()> {
    let keys = options.keys;
    for nodes in [1, 3] {
        let our_data = tempfile::tempdir_in(&options.directory)?;
        let old_data = tempfile::tempdir_in(&options.directory)?;
        let ours = servers::ringlab(&options.binary, nodes, our_data.path()).await?;
        let old = servers::ringlab(baseline, nodes, old_data.path()).await?;
        let title = format!("Nodes: {nodes}, {keys} keys");
        compare(&title, [ours.alone(), old.alone()], keys, options, report).await?;
    }
    let directory = tempfile::tempdir_in(&options.directory)?;
    let valkey = servers::valkey(Persistence::Off, directory.path()).await?;
    compare_gateways("Gateway", &[valkey], baseline, options, report).await?;
    let replicated = servers::replicated_valkey(directory.path()).await?;
    compare_gateways(
        "Gateway with two replicas",
        &replicated,
        baseline,
        options,
        report,
    )
    .await
}

/// The first of the `valkeys` is the primary.
async fn compare_gateways(
    name: &str,
    valkeys: &[Server],
    baseline: &Path,
    options: &Options,
    report: &mut Report,
) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let ours = servers::gateway(&options.binary, &valkeys[0], directory.path()).await?;
    let old = servers::gateway(baseline, &valkeys[0], directory.path()).await?;
    let gateways = [&ours, &old].map(|gateway| system([gateway], valkeys.iter().chain([gateway])));
    let keys = options.few_keys();
    compare(
        &format!("{name}, {keys} keys"),
        gateways,
        keys,
        options,
        report,
    )
    .await
}

async fn compare(
    title: &str,
    [ours, old]: [System; 2],
    keys: u64,
    options: &Options,
    report: &mut Report,
) -> Result<()> {
    let systems = [("this build", &ours), ("baseline", &old)];
    for (_, system) in systems {
        load::fill_in_batches(system.endpoints[0], 0..keys).await?;
    }
    report.table(title.to_owned());
    for workload in [Workload::Put, Workload::Get] {
        let [ours, old] = rates(systems, workload, keys, options, report).await?;
        let name = format!(
            "{title}, {}: rate relative to the baseline",
            workload.name()
        );
        report.target(name, NO_SLOWER, ours / old);
    }
    Ok(())
}
