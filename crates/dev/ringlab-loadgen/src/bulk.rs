//! Batches next to single puts, and `ringlab import` next to another build's.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::time::Instant;

use anyhow::Result;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::json;

use crate::comparison::rates;
use crate::load::{self, BATCH_KEYS, CONNECTIONS, Measurement, Workload};
use crate::options::Options;
use crate::report::{Goal, NO_SLOWER, Report};
use crate::servers;

const NODES: u32 = 3;

/// Compares at two numbers of connections, because concurrent single puts already share syncs.
pub(crate) async fn batches(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let server = servers::ringlab(&options.binary, NODES, directory.path()).await?;
    let system = server.alone();
    let keys = options.keys / 10;
    load::fill(&system, 0..keys).await?;
    for connections in [1, CONNECTIONS] {
        report.table(format!(
            "Three nodes, {keys} keys, connections: {connections}"
        ));
        let mut workloads = [Workload::Put, Workload::Batch].map(|kind| (kind, Vec::new()));
        for _ in 0..options.rounds {
            for (workload, rounds) in &mut workloads {
                let activity = load::wait(options.duration);
                let round = load::over(connections, &system, *workload, keys, activity);
                rounds.push(round.await?);
            }
        }
        let [puts, batches] = workloads.map(|(workload, rounds)| {
            let median = Measurement::median(rounds);
            report.row(workload.name(), &median);
            median.rate()
        });
        let name = format!("batches, connections: {connections}: keys/s relative to single puts");
        report.target(name, Goal::AtLeast(4.0), batches * BATCH_KEYS as f64 / puts);
    }
    if let Some(binary) = &options.baseline {
        let directory = tempfile::tempdir_in(&options.directory)?;
        let old = servers::ringlab(binary, NODES, directory.path()).await?;
        load::fill(&old.alone(), 0..keys).await?;
        let systems = [("this build", &system), ("baseline", &old.alone())];
        let [ours, old] = rates(systems, Workload::Batch, keys, options, report).await?;
        let name = format!("batches, connections: {CONNECTIONS}: rate relative to the baseline");
        report.target(name, NO_SLOWER, ours / old);
    }
    Ok(())
}

/// Times each build's command against an empty server of the same build.
pub(crate) async fn import(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let (backup, keys) = (directory.path().join("backup.ndjson"), options.keys / 10);
    write_backup(&backup, keys)?;
    let mut builds = vec![("this build", &options.binary, Vec::new())];
    builds.extend(
        options
            .baseline
            .iter()
            .map(|path| ("baseline", path, Vec::new())),
    );
    for _ in 0..options.rounds {
        for (_, binary, rounds) in &mut builds {
            let data = tempfile::tempdir_in(directory.path())?;
            let server = servers::ringlab(binary, NODES, data.path()).await?;
            let start = Instant::now();
            server.import(binary, &backup).await?;
            rounds.push(start.elapsed());
        }
    }
    report.table(format!(
        "Three nodes, import of {keys} keys, each counted as a request"
    ));
    let mut seconds = Vec::new();
    for (name, _, mut rounds) in builds {
        rounds.sort_unstable();
        let median = rounds[rounds.len() / 2];
        report.total(&format!("import, {name}"), keys, median);
        seconds.push(median.as_secs_f64());
    }
    if let [ours, baseline] = seconds[..] {
        let name = "import: keys/s relative to the baseline";
        report.target(name.into(), NO_SLOWER, baseline / ours);
    }
    Ok(())
}

fn write_backup(path: &Path, keys: u64) -> Result<()> {
    let mut file = BufWriter::new(File::create(path)?);
    for (key, value) in (0..keys).map(load::pair) {
        let siblings = json!([{ "value": BASE64_STANDARD.encode(value) }]);
        writeln!(file, "{}", json!({ "key": key, "siblings": siblings }))?;
    }
    Ok(file.flush()?)
}
