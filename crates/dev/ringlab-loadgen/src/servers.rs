//! Starts the servers under test on loopback, and stops them when they are dropped.

use std::fs::{self, File};
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::load::System;
use crate::protocol::{Endpoint, http};

const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
const SETTLE_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) enum Persistence {
    Off,
    EveryWrite,
}

pub(crate) struct Server {
    child: Child,
    log: PathBuf,
    pub(crate) address: SocketAddr,
    endpoint: Endpoint,
}

impl Server {
    fn spawn(
        command: &mut Command,
        protocol: fn(SocketAddr) -> Endpoint,
        address: SocketAddr,
        directory: &Path,
    ) -> Result<Self> {
        let log = directory.join(format!("{}.log", address.port()));
        let file = File::create(&log)?;
        // Both Ringlab and etcd would take options from the environment.
        command
            .env_clear()
            .envs(std::env::vars_os().filter(|(name, _)| name == "PATH"));
        // A gateway is also measured on a Valkey without persistence. A baseline may lack the flag.
        if command
            .get_args()
            .any(|arg| arg.to_string_lossy().starts_with("--backend="))
        {
            command.env("RINGLAB_BACKEND_VOLATILE", "true");
        }
        let child = command.stdout(file.try_clone()?).stderr(file).spawn();
        let child =
            child.with_context(|| format!("cannot start {}", command.get_program().display()))?;
        Ok(Self {
            child,
            log,
            address,
            endpoint: protocol(address),
        })
    }

    /// Returns the system that consists of this server alone.
    pub(crate) fn alone(&self) -> System {
        system([self], [self])
    }

    /// Waits until the server accepts a write.
    async fn ready(&mut self) -> Result<()> {
        let endpoint = self.endpoint;
        let probe = async || endpoint.connect().await?.put("probe", b"1").await;
        let started = timeout(START_TIMEOUT, async {
            while let Ok(None) = self.child.try_wait() {
                if probe().await.is_ok() {
                    return true;
                }
                sleep(POLL_INTERVAL).await;
            }
            false
        });
        ensure!(
            started.await == Ok(true),
            "a server did not start:\n{}",
            fs::read_to_string(&self.log)?
        );
        Ok(())
    }

    /// Runs the `import` command of `binary` against this server.
    pub(crate) async fn import(&self, binary: &Path, backup: &Path) -> Result<()> {
        let mut command = Command::new(binary.canonicalize().as_deref().unwrap_or(binary));
        let url = format!("--url=http://{}", self.address);
        command.env_clear().args(["import", &url]).arg(backup);
        let output = spawn_blocking(move || command.output()).await??;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "the import failed: {errors}");
        Ok(())
    }

    pub(crate) fn signal(&self, signal: Signal) -> Result<()> {
        Ok(kill_process(Pid::from_child(&self.child), signal)?)
    }

    /// Returns the peak resident memory since the process started, in MB. Requires Linux.
    pub(crate) fn peak_megabytes(&self) -> Option<f64> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id())).ok()?;
        let field = status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:"))?;
        let kibibytes: f64 = field.split_whitespace().next()?.parse().ok()?;
        Some(kibibytes * 1024.0 / 1e6)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

/// Returns the system whose clients connect to `contacted`, and whose work is done by `all`.
pub(crate) fn system<'a>(
    contacted: impl IntoIterator<Item = &'a Server>,
    all: impl IntoIterator<Item = &'a Server>,
) -> System {
    System {
        endpoints: contacted.into_iter().map(|one| one.endpoint).collect(),
        processes: all.into_iter().map(|one| one.child.id()).collect(),
    }
}

/// Starts Ringlab with default settings and its data in `directory/ringlab`.
pub(crate) async fn ringlab(binary: &Path, nodes: u32, directory: &Path) -> Result<Server> {
    serve(
        binary,
        &["--data=ringlab".into(), format!("--nodes={nodes}")],
        directory,
    )
    .await
}

/// Starts a cluster with one node per process, and returns them in the order of their ids.
pub(crate) async fn ringlab_processes(
    binary: &Path,
    count: u32,
    directory: &Path,
) -> Result<Vec<Server>> {
    let founder = free_addresses(1)?[0];
    let mut nodes = Vec::new();
    for id in 1..=count {
        let role = if id == 1 { "peer-listen" } else { "join" };
        let flags = [
            format!("--data=ringlab-{id}"),
            format!("--{role}={founder}"),
        ];
        nodes.push(serve(binary, &flags, directory).await?);
        settle(&nodes[0]).await?;
    }
    Ok(nodes)
}

pub(crate) async fn gateway(binary: &Path, valkey: &Server, directory: &Path) -> Result<Server> {
    serve(
        binary,
        &[format!("--backend=redis://{}", valkey.address)],
        directory,
    )
    .await
}

async fn serve(binary: &Path, flags: &[String], directory: &Path) -> Result<Server> {
    let command = Command::new(binary.canonicalize().as_deref().unwrap_or(binary));
    serve_with(command, flags, directory).await
}

/// Starts three nodes under strace, which adds `delay` to each sync, and logs it in the file `trace`.
pub(crate) async fn ringlab_on_slow_disk(
    binary: &Path,
    delay: Duration,
    trace: &str,
    directory: &Path,
) -> Result<Server> {
    let mut command = Command::new("strace");
    // With -D, the child process is the server itself.
    command
        .args([
            "-D",
            "-f",
            "--seccomp-bpf",
            "--trace=fsync,fdatasync",
            "-o",
            trace,
        ])
        .arg(format!(
            "--inject=fsync,fdatasync:delay_enter={}",
            delay.as_micros()
        ))
        .arg(binary.canonicalize().as_deref().unwrap_or(binary));
    serve_with(command, &["--data=ringlab".into()], directory).await
}

async fn serve_with(mut command: Command, flags: &[String], directory: &Path) -> Result<Server> {
    let address = free_addresses(1)?[0];
    command
        .current_dir(directory)
        .args(["serve", &format!("--listen={address}")])
        .args(flags);
    let mut server = Server::spawn(&mut command, Endpoint::Ringlab, address, directory)?;
    server.ready().await?;
    Ok(server)
}

/// Waits until no change is in progress and every node is live. `--minutes` bounds the wait.
pub(crate) async fn settle(server: &Server) -> Result<()> {
    loop {
        sleep(SETTLE_INTERVAL).await;
        let status: Value = http::fetch(server.address, "GET", "/v1/admin/status", "")
            .await?
            .parse()?;
        let mut nodes = status["nodes"].as_array().into_iter().flatten();
        if status["change"].is_null() && nodes.all(|node| node["state"] == "live") {
            return Ok(());
        }
    }
}

pub(crate) async fn twemproxy(valkey: &Server, directory: &Path) -> Result<Server> {
    let addresses = free_addresses(2)?;
    let (address, statistics, backend) = (addresses[0], addresses[1].port(), valkey.address);
    let config = directory.join("nutcracker.yml");
    let pool = format!("pool:\n  listen: {address}\n  redis: true\n  servers:\n   - {backend}:1\n");
    fs::write(&config, pool)?;
    let mut command = Command::new("nutcracker");
    command.arg("--conf-file").arg(config);
    command.args([
        "--stats-addr=127.0.0.1",
        &format!("--stats-port={statistics}"),
    ]);
    let mut server = Server::spawn(&mut command, Endpoint::Valkey, address, directory)
        .context("install twemproxy (Debian: nutcracker, in /usr/sbin) and put it on PATH")?;
    server.ready().await?;
    Ok(server)
}

pub(crate) async fn valkey(persistence: Persistence, directory: &Path) -> Result<Server> {
    let mut server = spawn_valkey(persistence, &[], directory)?;
    server.ready().await?;
    Ok(server)
}

/// Starts a primary and two replicas, with the settings that a gateway requires.
pub(crate) async fn replicated_valkey(directory: &Path) -> Result<[Server; 3]> {
    let spawn = |name: &str, flags: &[&str]| {
        let directory = directory.join(name);
        fs::create_dir(&directory)?;
        let shared = [
            "--min-replicas-to-write",
            "1",
            "--repl-diskless-sync-delay",
            "0",
        ];
        spawn_valkey(
            Persistence::EveryWrite,
            &[&shared, flags].concat(),
            &directory,
        )
    };
    let mut primary = spawn("primary", &[])?;
    let port = primary.address.port().to_string();
    let replica = |name| spawn(name, &["--replicaof", "127.0.0.1", &port]);
    let (first, second) = (replica("first")?, replica("second")?);
    primary.ready().await?;
    Ok([primary, first, second])
}

fn spawn_valkey(persistence: Persistence, flags: &[&str], directory: &Path) -> Result<Server> {
    let mut command = Command::new(find_or_install("valkey-server")?);
    let address = free_addresses(1)?[0];
    command.args(["--bind", "127.0.0.1", "--port", &address.port().to_string()]);
    if matches!(persistence, Persistence::EveryWrite) {
        command.args(["--appendonly", "yes", "--appendfsync", "always"]);
    }
    command
        .args(flags)
        .args(["--save", "", "--dir"])
        .arg(directory);
    Server::spawn(&mut command, Endpoint::Valkey, address, directory)
}

/// Starts three etcd members with default settings and returns them, the leader first.
pub(crate) async fn etcd(directory: &Path) -> Result<Vec<Server>> {
    let program = find_or_install("etcd")?;
    let addresses = free_addresses(6)?;
    let (clients, peers) = addresses.split_at(3);
    let name = |peer: &SocketAddr| format!("etcd-{}", peer.port());
    let cluster: Vec<_> = peers
        .iter()
        .map(|peer| format!("{}=http://{peer}", name(peer)))
        .collect();
    let mut members = Vec::new();
    for (client, peer) in clients.iter().zip(peers) {
        let mut command = Command::new(&program);
        command.arg("--data-dir").arg(directory.join(name(peer)));
        command.args([
            format!("--name={}", name(peer)),
            format!("--listen-client-urls=http://{client}"),
            format!("--advertise-client-urls=http://{client}"),
            format!("--listen-peer-urls=http://{peer}"),
            format!("--initial-advertise-peer-urls=http://{peer}"),
            format!("--initial-cluster={}", cluster.join(",")),
        ]);
        command.args(["--logger=zap", "--log-level=error"]);
        members.push(Server::spawn(
            &mut command,
            Endpoint::Etcd,
            *client,
            directory,
        )?);
    }
    for member in &mut members {
        member.ready().await?;
    }
    for (index, client) in clients.iter().enumerate() {
        let metrics = http::fetch(*client, "GET", "/metrics", "").await?;
        if metrics.contains("\netcd_server_is_leader 1") {
            members.swap(0, index);
            return Ok(members);
        }
    }
    bail!("etcd has no leader")
}

fn free_addresses(count: usize) -> Result<Vec<SocketAddr>> {
    // Holding all the listeners at once keeps the ports distinct.
    let listeners: Vec<_> = (0..count)
        .map(|_| TcpListener::bind("127.0.0.1:0"))
        .collect();
    listeners
        .into_iter()
        .map(|listener| Ok(listener?.local_addr()?))
        .collect()
}

/// Finds a program on `PATH` or installs the conda-forge package of that name. Prints its version.
fn find_or_install(name: &str) -> Result<PathBuf> {
    let prefix = std::path::absolute("target/tools")?.join(name);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let program = std::env::split_paths(&path)
        .map(|directory| directory.join(name))
        .find(|program| program.is_file())
        .unwrap_or_else(|| prefix.join("bin").join(name));
    if !program.is_file() {
        eprintln!("installing {name} from conda-forge in {}", prefix.display());
        let status = Command::new("micromamba")
            .args(["create", "--yes", "--quiet", "--override-channels"])
            .args(["--channel", "conda-forge", name, "--prefix"])
            .arg(&prefix)
            .stdout(Stdio::null())
            .status();
        ensure!(
            status.is_ok_and(|status| status.success()),
            "{name} is not on PATH and micromamba could not install it; install either of them"
        );
    }
    let version = String::from_utf8(Command::new(&program).arg("--version").output()?.stdout)?;
    println!("\n{}", version.lines().next().unwrap_or(name));
    Ok(program)
}
