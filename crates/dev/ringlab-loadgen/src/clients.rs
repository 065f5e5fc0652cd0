//! What the async Rust client costs its program: CPU time beside the JavaScript client's, and connections.

use std::net::SocketAddr;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use ringlab_client::Client;
use ringlab_client::kv::{Operation, Store};
use rustix::time::{ClockId, clock_gettime};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Barrier, watch};
use tokio::task::{JoinSet, spawn_blocking};

use crate::load::{CONNECTIONS, VALUE_BYTES};
use crate::options::Options;
use crate::report::{Goal, Report};
use crate::servers;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/client.mjs");
const WATCHES: usize = 1000;
/// How often every watched key changes.
const CHANGES: u8 = 5;

pub(crate) async fn run(options: &Options, report: &mut Report) -> Result<()> {
    report.table(format!("Clients of three nodes, {CONNECTIONS} tasks"));
    let directory = tempfile::tempdir_in(&options.directory)?;
    let server = servers::ringlab(&options.binary, 3, directory.path()).await?;
    let url = format!("http://{}", server.address);
    let client = Client::new(&url)?;
    for operation in ["put", "get"] {
        let mut rounds = Vec::new();
        for _ in 0..options.rounds {
            let rust = rust_micros(&client, operation, options.duration).await?;
            rounds.push((
                rust,
                javascript_micros(&url, operation, options.duration).await?,
            ));
        }
        rounds.sort_by(|one, other| (one.0 / one.1).total_cmp(&(other.0 / other.1)));
        let (rust, javascript) = rounds[rounds.len() / 2];
        report.figure(&format!("{operation}, Rust client's CPU time, µs"), rust);
        report.figure(
            &format!("{operation}, JavaScript client's CPU time, µs"),
            javascript,
        );
        let name =
            format!("{operation}: the Rust client's CPU time relative to the JavaScript client's");
        report.target(name, Goal::AtMost(0.25), rust / javascript);
    }
    let connections = watch_connections(server.address, &client).await?;
    report.figure(
        "connections opened for watches, in all",
        connections.opened.into(),
    );
    let name = format!("connections open at once for {WATCHES} watches");
    report.target(name, Goal::AtMost(2.0), connections.most_open.into());
    Ok(())
}

/// Returns this process's CPU time for a call.
async fn rust_micros(client: &Client, operation: &'static str, duration: Duration) -> Result<f64> {
    let cpu_time = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime));
    let (before, end) = (cpu_time()?, Instant::now() + duration);
    let task = |number| {
        let (client, key) = (client.clone(), format!("client-{number}"));
        async move {
            let mut calls = 0_u32;
            while Instant::now() < end {
                match operation {
                    "put" => drop(client.put(&key, [0; VALUE_BYTES]).await?),
                    _ => ensure!(client.get(&key).await?.is_some(), "{key} is missing"),
                }
                calls += 1;
            }
            Ok(calls)
        }
    };
    let calls = JoinSet::from_iter((0..CONNECTIONS).map(task))
        .join_all()
        .await;
    let calls = calls.into_iter().sum::<Result<u32>>()?;
    Ok((cpu_time()? - before).as_secs_f64() * 1e6 / f64::from(calls))
}

async fn javascript_micros(url: &str, operation: &str, duration: Duration) -> Result<f64> {
    let mut command = Command::new("node");
    command.args([SCRIPT, url, operation]);
    command.args([CONNECTIONS.to_string(), duration.as_secs_f64().to_string()]);
    let output = spawn_blocking(move || command.output())
        .await?
        .context("cannot start node")?;
    ensure!(
        output.status.success(),
        "{SCRIPT} failed: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(str::from_utf8(&output.stdout)?.trim().parse()?)
}

#[derive(Clone, Copy, Default)]
struct Connections {
    opened: u32,
    open: u32,
    most_open: u32,
}

/// Follows keys through a relay that counts connections, while `writer` changes them all a few times.
async fn watch_connections(server: SocketAddr, writer: &Client) -> Result<Connections> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let client = Client::new(format!("http://{}", listener.local_addr()?))?;
    let (counter, connections) = watch::channel(Connections::default());
    let keys = Vec::from_iter((0..WATCHES).map(|number| format!("watched-{number}")));
    let all_have_seen = Arc::new(Barrier::new(WATCHES + 1));
    let mut tasks = JoinSet::new();
    tasks.spawn(relay(listener, server, counter));
    for key in &keys {
        let (mut states, all_have_seen) = (client.watch(key), all_have_seen.clone());
        tasks.spawn(async move {
            while let Some(state) = states.next().await {
                state?;
                all_have_seen.wait().await;
            }
            Ok(())
        });
    }
    all_have_seen.wait().await;
    for change in 0..CHANGES {
        for result in writer
            .batch(keys.iter().map(|key| Operation::put(key, [change])))
            .await
        {
            result?;
        }
        all_have_seen.wait().await;
    }
    Ok(*connections.borrow())
}

async fn relay(
    listener: TcpListener,
    server: SocketAddr,
    counter: watch::Sender<Connections>,
) -> Result<()> {
    loop {
        let (mut client, _) = listener.accept().await?;
        let (mut server, counter) = (TcpStream::connect(server).await?, counter.clone());
        counter.send_modify(|count| {
            (count.opened, count.open) = (count.opened + 1, count.open + 1);
            count.most_open = count.most_open.max(count.open);
        });
        tokio::spawn(async move {
            // Either side may reset the connection.
            let _ = copy_bidirectional(&mut client, &mut server).await;
            counter.send_modify(|count| count.open -= 1);
        });
    }
}
