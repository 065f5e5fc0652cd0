//! Three nodes with a large data set: throughput, memory, and latency while data moves.

use std::path::Path;

use anyhow::Result;

use crate::comparison;
use crate::load::{self, Measurement, Workload};
use crate::options::Options;
use crate::protocol::http;
use crate::report::{Goal, Report};
use crate::servers::{self, Server, settle};

const NODES: u32 = 3;

pub(crate) async fn run(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let server = servers::ringlab(&options.binary, NODES, directory.path()).await?;
    let system = server.alone();
    report.table("Three nodes".into());
    for range in [0..options.keys / 10, options.keys / 10..options.keys] {
        let (keys, name) = (range.end, format!("{} keys", range.end));
        report.row(
            &format!("insert, up to {name}"),
            &load::fill(&system, range).await?,
        );
        if options.selects("scale") {
            for workload in [Workload::Put, Workload::Get] {
                comparison::rates([(&name, &system)], workload, keys, options, report).await?;
            }
            memory(&name, &server, NODES, report);
        }
    }
    if options.selects("changes") {
        changes(server, directory.path(), options, report).await?;
    }
    Ok(())
}

async fn changes(
    server: Server,
    directory: &Path,
    options: &Options,
    report: &mut Report,
) -> Result<()> {
    let (keys, duration) = (options.keys, options.duration * options.rounds);
    report.table(format!("Half puts, half gets, {keys} keys"));
    let steady = mixed(&server, keys, load::wait(duration)).await?;
    report.row("steady state", &steady);

    for (name, method, path, body) in [
        ("join", "POST", "/v1/admin/nodes?wait=0", "{}"),
        ("leave", "DELETE", "/v1/admin/nodes/4?wait=0", ""),
    ] {
        let change = async {
            http::fetch(server.address, method, path, body).await?;
            settle(&server).await
        };
        compare(name, &mixed(&server, keys, change).await?, &steady, report);
    }
    memory("join and leave", &server, NODES + 1, report);

    drop(server);
    std::fs::remove_dir_all(directory.join("ringlab/node-1"))?;
    let server = servers::ringlab(&options.binary, NODES, directory).await?;
    let refill = mixed(&server, keys, settle(&server)).await?;
    compare("refill of a wiped node", &refill, &steady, report);

    let setting = r#"{"anti-entropy-interval":"1 s"}"#;
    http::fetch(server.address, "PATCH", "/v1/admin/settings", setting).await?;
    let repair = mixed(&server, keys, load::wait(duration * 2)).await?;
    compare("anti-entropy every second", &repair, &steady, report);
    memory("refill and anti-entropy", &server, NODES, report);
    Ok(())
}

async fn mixed(
    server: &Server,
    keys: u64,
    activity: impl Future<Output = Result<()>>,
) -> Result<Measurement> {
    load::during(&server.alone(), Workload::Mixed, keys, activity).await
}

fn compare(name: &str, measurement: &Measurement, steady: &Measurement, report: &mut Report) {
    report.row(name, measurement);
    let (failures, ratio) = (
        measurement.failures as f64,
        measurement.percentile(99) / steady.percentile(99),
    );
    report.target(
        format!("{name}: failed requests"),
        Goal::AtMost(0.0),
        failures,
    );
    report.target(
        format!("{name}: p99 relative to steady state"),
        Goal::AtMost(3.0),
        ratio,
    );
}

fn memory(name: &str, server: &Server, nodes: u32, report: &mut Report) {
    if let Some(total) = server.peak_megabytes() {
        let name = format!("{name}: peak MB per node, of {nodes}");
        report.target(name, Goal::AtMost(200.0), (total / f64::from(nodes)).ceil());
    }
}
