//! The Valkey gateway next to an empty HTTP handler, Valkey itself and twemproxy.

use anyhow::Result;

use crate::bare_hyper::{self, Threads};
use crate::comparison::rates;
use crate::load::{self, Workload};
use crate::options::Options;
use crate::report::{Goal, Report};
use crate::servers::{self, Persistence, system};

pub(crate) async fn run(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let valkey = servers::valkey(Persistence::Off, directory.path()).await?;
    let gateway = servers::gateway(&options.binary, &valkey, directory.path()).await?;
    let twemproxy = servers::twemproxy(&valkey, directory.path()).await?;
    let systems = [
        (
            "ringlab gateway (HTTP/1.1)",
            &system([&gateway], [&gateway, &valkey]),
        ),
        ("bare hyper", &bare_hyper::start(Threads::PerCore)?),
        ("Valkey (RESP)", &valkey.alone()),
        (
            "twemproxy (RESP)",
            &system([&twemproxy], [&twemproxy, &valkey]),
        ),
    ];
    let keys = options.few_keys();
    load::fill(systems[0].1, 0..keys).await?;
    report.table(format!("One Valkey without persistence, {keys} keys"));
    for workload in [Workload::Put, Workload::Get] {
        let [ours, empty, ..] = rates(systems, workload, keys, options, report).await?;
        let name = format!(
            "{}, gateway: rate relative to an empty handler",
            workload.name()
        );
        report.target(name, Goal::AtLeast(0.5), ours / empty);
    }
    Ok(())
}
