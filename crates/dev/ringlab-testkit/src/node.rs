//! One server process.

use std::fs::{self, File};
use std::process::{Child, Command};

use redis::{Client, Connection, FromRedisValue, InfoDict, RedisResult, ToRedisArgs, cmd};
use tempfile::TempDir;

use crate::{Host, free_port, installed, program, wait_until};

/// The password of every node. It needs escaping in URLs, shells and `valkey-cli`.
pub const PASSWORD: &str = "open \"sesame\"/$1";
/// The options with which a node syncs each write, as a gateway requires.
pub const DURABLE: [&str; 4] = ["--appendonly", "yes", "--appendfsync", "always"];
const URL_PASSWORD: &str = "open%20%22sesame%22%2F%241";

/// A server process with a temporary directory.
pub struct Node {
    /// The address of its host.
    pub ip: String,
    /// The port for clients, without TLS.
    pub port: u16,
    command: Command,
    child: Child,
    directory: TempDir,
}

impl Node {
    /// Starts a server with extra command-line `options`.
    pub fn start(options: &[&str]) -> Self {
        Self::start_on(&Host::loopback(), options)
    }

    /// Like [`start`](Self::start), on another host.
    pub fn start_on(host: &Host, options: &[&str]) -> Self {
        Self::spawn(host, host.command(&program("server")), directory(), options)
    }

    /// Starts Redis 6.2.6, or the usual server where conda-forge's build of that is not available.
    pub fn start_oldest(options: &[&str]) -> Self {
        match installed("redis-6.2/bin/redis-server") {
            oldest if oldest.is_file() => Self::spawn(
                &Host::loopback(),
                Command::new(oldest),
                directory(),
                options,
            ),
            _ => Self::start(options),
        }
    }

    /// Starts a Sentinel that watches `primary` as `main`, and waits until it knows the replicas. It
    /// begins a failover by itself once the primary has been silent for two seconds.
    pub fn start_sentinel(primary: &Self) -> Self {
        let timings = "sentinel down-after-milliseconds main 2000\n\
                       sentinel failover-timeout main 10000\n";
        Self::start_sentinel_on(&Host::loopback(), primary, 1, timings)
    }

    /// Starts one of several Sentinels, of which `quorum` must agree, with further lines of `settings`.
    pub fn start_sentinel_on(host: &Host, primary: &Self, quorum: u32, settings: &str) -> Self {
        let (directory, Self { ip, port, .. }) = (directory(), primary);
        let config = format!(
            "sentinel monitor main {ip} {port} {quorum}\n\
             sentinel auth-pass main '{PASSWORD}'\n{settings}"
        );
        fs::write(directory.path().join("sentinel.conf"), config).expect("a configuration file");
        let mut command = host.command(&program("server"));
        command.arg("sentinel.conf");
        let sentinel = Self::spawn(host, command, directory, &["--sentinel"]);
        let replicas = format!("slaves={},", primary.info("connected_slaves"));
        wait_until("Sentinel knows the replicas", || {
            sentinel.info("master0").contains(&replicas)
        });
        sentinel
    }

    fn spawn(host: &Host, mut command: Command, directory: TempDir, options: &[&str]) -> Self {
        let port = free_port();
        command
            .args(["--bind", &host.ip, "--port", &port.to_string()])
            .args(["--requirepass", PASSWORD, "--masterauth", PASSWORD])
            .args(["--save", "", "--repl-diskless-sync", "no"])
            .args(options)
            .current_dir(&directory)
            .stdout(File::create(directory.path().join("log")).expect("a log file"));
        let child = command.spawn().expect("the server starts");
        let mut node = Self {
            ip: host.ip.clone(),
            port,
            command,
            child,
            directory,
        };
        node.wait_until_serving();
        node
    }

    /// Returns the host and port.
    pub fn address(&self) -> String {
        format!("{}:{}", self.ip, self.port)
    }

    /// Returns the URL, with the password.
    pub fn url(&self) -> String {
        format!("redis://default:{URL_PASSWORD}@{}", self.address())
    }

    /// Runs a command on a new connection.
    #[track_caller]
    pub fn query<T: FromRedisValue>(&self, command: impl ToRedisArgs) -> T {
        let reply = redis::Cmd::new().arg(command).query(&mut self.connection());
        reply.expect("the command succeeds")
    }

    /// Like [`query`](Self::query), but returns `None` if the command or the connection fails.
    pub fn try_query<T: FromRedisValue>(&self, command: impl ToRedisArgs) -> Option<T> {
        let mut connection = self.connect().ok()?;
        redis::Cmd::new().arg(command).query(&mut connection).ok()
    }

    /// Runs a command and ignores its reply.
    #[track_caller]
    pub fn run(&self, command: impl ToRedisArgs) {
        self.query(command)
    }

    /// Opens a connection, which stays usable when the node accepts no others.
    #[track_caller]
    pub fn connection(&self) -> Connection {
        self.connect().expect("the node is running")
    }

    /// Returns a field of `INFO`, or an empty string.
    pub fn info(&self, field: &str) -> String {
        self.query::<InfoDict>("INFO")
            .get(field)
            .unwrap_or_default()
    }

    /// Returns the node's id in its cluster.
    pub fn id(&self) -> String {
        self.query(("CLUSTER", "MYID"))
    }

    /// Makes this node a replica of `primary`, and waits until it is in sync.
    pub fn follow(&self, primary: &Self) {
        self.run(("REPLICAOF", &primary.ip, primary.port));
        let online = format!("port={},state=online", self.port);
        wait_until("the replica is in sync", || {
            primary.query::<String>("INFO").contains(&online)
                && self.info("master_link_status") == "up"
        });
    }

    /// Sends a signal, such as `KILL`, `STOP` or `CONT`.
    pub fn signal(&self, name: &str) {
        let script = format!("kill -s {name} {}", self.child.id());
        let status = Command::new("sh").args(["-c", &script]).status();
        assert!(status.is_ok_and(|status| status.success()));
    }

    /// Kills the process and starts it again on the same port and directory.
    pub fn restart(&mut self) {
        self.kill();
        self.child = self.command.spawn().expect("the server starts");
        self.wait_until_serving();
    }

    fn kill(&mut self) {
        // These fail only if the process is already gone.
        self.child.kill().and_then(|()| self.child.wait()).ok();
    }

    fn connect(&self) -> RedisResult<Connection> {
        Client::open(self.url())?.get_connection()
    }

    fn wait_until_serving(&mut self) {
        wait_until("the node answers", || {
            if let Ok(Some(status)) = self.child.try_wait() {
                let log = fs::read_to_string(self.directory.path().join("log"));
                panic!("the server ended with {status}: {log:?}");
            }
            self.connect()
                .and_then(|mut connection| cmd("PING").exec(&mut connection))
                .is_ok()
        });
    }
}

fn directory() -> TempDir {
    tempfile::tempdir().expect("a temporary directory")
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}
