//! The Valkey gateway next to an empty HTTP handler, Valkey itself and twemproxy.

use anyhow::Result;
use axum::Router;
use axum::body::Bytes;
use axum::routing::any;
use axum::serve::ListenerExt;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

use crate::comparison::rates;
use crate::load::{self, Workload};
use crate::options::Options;
use crate::protocol::Endpoint;
use crate::report::{Goal, Report};
use crate::servers::{self, Persistence};

pub(crate) async fn run(options: &Options, report: &mut Report) -> Result<()> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let valkey = servers::valkey(Persistence::Off, directory.path()).await?;
    let gateway = servers::gateway(&options.binary, &valkey, directory.path()).await?;
    let twemproxy = servers::twemproxy(&valkey, directory.path()).await?;
    let systems: [(_, &[_]); 4] = [
        (
            "ringlab gateway (HTTP/1.1)",
            &[Endpoint::Ringlab(gateway.address)],
        ),
        ("empty axum handler (HTTP/1.1)", &[start_empty_handler()?]),
        ("Valkey (RESP)", &[Endpoint::Valkey(valkey.address)]),
        ("twemproxy (RESP)", &[Endpoint::Valkey(twemproxy.address)]),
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

/// Serves on a runtime like the gateway's, until this process exits.
fn start_empty_handler() -> Result<Endpoint> {
    let socket = std::net::TcpListener::bind("127.0.0.1:0")?;
    socket.set_nonblocking(true)?;
    let address = socket.local_addr()?;
    // Reading the body keeps the connection reusable.
    let router = Router::new().route("/v1/keys/{*key}", any(async |_: Bytes| ()));
    std::thread::spawn(move || {
        Runtime::new()?.block_on(async {
            let listener =
                TcpListener::from_std(socket)?.tap_io(|stream| drop(stream.set_nodelay(true)));
            axum::serve(listener, router).await
        })
    });
    Ok(Endpoint::Empty(address))
}
