//! Throughput next to etcd and Valkey.

use anyhow::Result;

use crate::bare_hyper::{self, Threads};
use crate::load::{self, Measurement, System, Workload};
use crate::options::Options;
use crate::report::{Report, TWICE_THE_PEER};
use crate::servers::{self, Persistence, system};

pub(crate) async fn etcd(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let members = servers::etcd(directory.path()).await?;
    let server = servers::ringlab(&options.binary, 3, directory.path()).await?;
    let systems = [
        ("ringlab (HTTP/1.1)", &server.alone()),
        ("etcd (gRPC, leader)", &system(&members[..1], &members)),
        ("etcd (gRPC, all members)", &system(&members, &members)),
    ];
    let keys = options.keys / 10;
    report.table(format!("Three nodes, {keys} keys"));
    for (name, system) in &systems[..2] {
        report.row(
            &format!("insert, {name}"),
            &load::fill(system, 0..keys).await?,
        );
    }
    for workload in [Workload::Put, Workload::Get] {
        let [ours, leader, all] = rates(systems, workload, keys, options, report).await?;
        let name = format!(
            "{}, three nodes: rate relative to etcd's best",
            workload.name()
        );
        report.target(name, TWICE_THE_PEER, ours / leader.max(all));
    }
    Ok(())
}

pub(crate) async fn valkey(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let valkey = servers::valkey(Persistence::EveryWrite, directory.path()).await?;
    let ringlab = servers::ringlab(&options.binary, 1, directory.path()).await?;
    let systems = [
        ("ringlab (HTTP/1.1)", &ringlab.alone()),
        ("Valkey (RESP)", &valkey.alone()),
        ("bare hyper, one thread", &bare_hyper::start(Threads::One)?),
        ("bare hyper", &bare_hyper::start(Threads::PerCore)?),
    ];
    let keys = options.keys / 10;
    report.table(format!("One node, {keys} keys"));
    for (name, system) in &systems[..2] {
        report.row(
            &format!("insert, {name}"),
            &load::fill(system, 0..keys).await?,
        );
    }
    for workload in [Workload::Put, Workload::Get] {
        let [ours, theirs, ..] = rates(systems, workload, keys, options, report).await?;
        let name = format!("{}, one node: rate relative to Valkey", workload.name());
        report.target(name, TWICE_THE_PEER, ours / theirs);
    }
    Ok(())
}

/// Measures the systems in interleaved rounds, reports each one's median round and returns its rate.
pub(crate) async fn rates<const N: usize>(
    systems: [(&str, &System); N],
    workload: Workload,
    keys: u64,
    options: &Options,
    report: &mut Report,
) -> Result<[f64; N]> {
    let mut systems = systems.map(|(name, system)| (name, system, Vec::new()));
    for _ in 0..options.rounds {
        for (_, system, rounds) in &mut systems {
            let activity = load::wait(options.duration);
            rounds.push(load::during(system, workload, keys, activity).await?);
        }
    }
    Ok(systems.map(|(name, _, rounds)| {
        let median = Measurement::median(rounds);
        report.row(&format!("{}, {name}", workload.name()), &median);
        median.rate()
    }))
}
