//! The server benchmark. One closed-loop load generator drives Ringlab, etcd and Valkey on
//! loopback, each through its native protocol. Run it with `cargo xtask bench server`.

mod options;
mod comparison;
mod processes;
mod gateway;
mod bulk;
mod clients;
mod baseline;
mod light;
mod scale;
mod growth;
mod load;
mod protocol;
mod servers;
mod bare_hyper;
mod usage;
mod report;

use anyhow::{Context, Result, bail};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

use crate::options::Options;
use crate::report::Report;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let Some(options) = Options::parse()? else {
        print!("{}", options::HELP);
        return Ok(());
    };
    std::fs::create_dir_all(&options.directory)?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut report = Report::default();
    // Dropping the run stops its servers and deletes their data.
    let result = tokio::select! {
        result = timeout(options.time_limit, run(&options, &mut report)) => result,
        _ = tokio::signal::ctrl_c() => bail!("interrupted"),
        _ = terminate.recv() => bail!("terminated"),
    };
    report.finish(&options.directory.join("server.json"))?;
    result.context("out of time; select fewer sections or raise --minutes")?
}

async fn run(options: &Options, report: &mut Report) -> Result<()> {
    println!(
        "{} connections, {}-byte keys, {}-byte values, fsync on unless stated, {} cores",
        load::CONNECTIONS,
        load::KEY_BYTES,
        load::VALUE_BYTES,
        std::thread::available_parallelism()?
    );
    if options.selects("etcd") {
        comparison::etcd(options, report).await?;
    }
    if options.selects("valkey") {
        comparison::valkey(options, report).await?;
    }
    if options.selects("processes") {
        processes::against_etcd(options, report).await?;
    }
    if options.selects("failure") {
        processes::with_a_dead_node(options, report).await?;
    }
    if options.selects("batch") {
        bulk::batches(options, report).await?;
    }
    if options.selects("client") {
        clients::run(options, report).await?;
    }
    if let Some(binary) = options
        .baseline
        .as_ref()
        .filter(|_| options.selects("baseline"))
    {
        baseline::run(binary, options, report).await?;
    }
    if options.selects("import") {
        bulk::import(options, report).await?;
    }
    if options.selects("scale") || options.selects("changes") {
        scale::run(options, report).await?;
    }
    if options.selects("growth") {
        growth::run(options, report).await?;
    }
    // Last, so that a missing strace or twemproxy does not cost the other sections.
    if options.selects("light") {
        light::run(options, report).await?;
    }
    if options.selects("gateway") {
        gateway::run(options, report).await?;
    }
    Ok(())
}
