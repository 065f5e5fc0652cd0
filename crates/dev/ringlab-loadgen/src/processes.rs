//! Clusters in which each Ringlab node is a process.

use anyhow::Result;
use rustix::process::Signal;

use crate::comparison::rates;
use crate::load::{self, Workload};
use crate::options::Options;
use crate::report::{Goal, Report, TWICE_THE_PEER};
use crate::servers::{self, system};

pub(crate) async fn against_etcd(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let members = servers::etcd(directory.path()).await?;
    let nodes = servers::ringlab_processes(&options.binary, 3, directory.path()).await?;
    let (ringlab, etcd) = (system(&nodes, &nodes), system(&members, &members));
    let keys = options.keys / 10;
    load::fill(&ringlab, 0..keys).await?;
    load::fill(&etcd, 0..keys).await?;
    report.table(format!("Three processes, {keys} keys"));
    let systems = [
        ("ringlab (one node)", &system(&nodes[..1], &nodes)),
        ("ringlab (all nodes)", &ringlab),
        ("etcd (leader)", &system(&members[..1], &members)),
        ("etcd (all members)", &etcd),
    ];
    let [one, every, leader, all] = rates(systems, Workload::Put, keys, options, report).await?;
    let name = "put, three processes: best rate relative to etcd's best";
    report.target(
        name.into(),
        TWICE_THE_PEER,
        one.max(every) / leader.max(all),
    );
    Ok(())
}

pub(crate) async fn with_a_dead_node(options: &Options, report: &mut Report) -> Result<()> {
    report.table(format!(
        "Five processes, half puts, half gets, {} keys",
        options.few_keys()
    ));
    lose_a_node("killed", Signal::KILL, options, report).await?;
    // Unlike a killed process, a machine that loses power closes no connection.
    lose_a_node("frozen", Signal::STOP, options, report).await
}

/// Signals the lowest id of a new cluster. Clients use the other four nodes throughout.
async fn lose_a_node(
    state: &str,
    signal: Signal,
    options: &Options,
    report: &mut Report,
) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let nodes = servers::ringlab_processes(&options.binary, 5, directory.path()).await?;
    let (survivors, keys) = (system(&nodes[1..], &nodes), options.few_keys());
    load::fill(&survivors, 0..keys).await?;
    // A median of rounds would hide the time before the failure is detected.
    let duration = options.duration * options.rounds;
    let measure = || load::during(&survivors, Workload::Mixed, keys, load::wait(duration));
    let healthy = measure().await?;
    report.row(&format!("before one is {state}"), &healthy);
    nodes[0].signal(signal)?;
    for period in ["at first", "later"] {
        let (name, degraded) = (format!("one of five {state}, {period}"), measure().await?);
        report.row(&name, &degraded);
        let ratio = degraded.rate() / healthy.rate();
        report.target(
            format!("{name}: rate relative to all up"),
            Goal::AtLeast(0.7),
            ratio,
        );
    }
    Ok(())
}
