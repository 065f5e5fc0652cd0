//! Starts the servers under test on loopback, and stops them when they are dropped.

use std::fs::{self, File};
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use tokio::time::{sleep, timeout};

use crate::protocol::{Endpoint, http};

const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) struct Server {
    child: Child,
    log: PathBuf,
    pub(crate) address: SocketAddr,
}

impl Server {
    fn spawn(command: &mut Command, address: SocketAddr, directory: &Path) -> Result<Self> {
        let log = directory.join(format!("{}.log", address.port()));
        let file = File::create(&log)?;
        // Both Ringlab and etcd would take options from the environment.
        command
            .env_clear()
            .envs(std::env::vars_os().filter(|(name, _)| name == "PATH"));
        let child = command.stdout(file.try_clone()?).stderr(file).spawn();
        let child =
            child.with_context(|| format!("cannot start {}", command.get_program().display()))?;
        Ok(Self {
            child,
            log,
            address,
        })
    }

    /// Waits until the server accepts a write.
    async fn ready(&mut self, endpoint: fn(SocketAddr) -> Endpoint) -> Result<()> {
        let endpoint = endpoint(self.address);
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

/// Starts Ringlab with default settings and its data in `directory/ringlab`.
pub(crate) async fn ringlab(binary: &Path, nodes: u32, directory: &Path) -> Result<Server> {
    let address = free_addresses(1)?[0];
    let mut command = Command::new(binary);
    command
        .args(["serve", "--data"])
        .arg(directory.join("ringlab"));
    command.args([format!("--listen={address}"), format!("--nodes={nodes}")]);
    let mut server = Server::spawn(&mut command, address, directory)?;
    server.ready(Endpoint::Ringlab).await?;
    Ok(server)
}

pub(crate) async fn valkey(directory: &Path) -> Result<Server> {
    let mut command = Command::new(find_or_install("valkey-server")?);
    let address = free_addresses(1)?[0];
    command.args(["--bind", "127.0.0.1", "--port", &address.port().to_string()]);
    command.args(["--appendonly", "yes", "--appendfsync", "always"]);
    command.args(["--save", "", "--dir"]).arg(directory);
    let mut server = Server::spawn(&mut command, address, directory)?;
    server.ready(Endpoint::Valkey).await?;
    Ok(server)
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
        members.push(Server::spawn(&mut command, *client, directory)?);
    }
    for member in &mut members {
        member.ready(Endpoint::Etcd).await?;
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
