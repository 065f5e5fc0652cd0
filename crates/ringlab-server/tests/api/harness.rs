//! Runs a server on a temporary directory.

use std::collections::BTreeMap;
use std::io::Write;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, thread};

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_server::{Config, Server};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::client::{Response, head};

/// Only a broken test waits this long.
const TIMEOUT: Duration = Duration::from_secs(90);

pub(crate) struct TestServer {
    pub(crate) config: Config,
    pub(crate) address: SocketAddr,
    runtime: Runtime,
    shutdown: Option<oneshot::Sender<()>>,
    task: Option<JoinHandle<()>>,
    pub(crate) scratch: TempDir,
}

impl TestServer {
    pub(crate) fn stopped(nodes: u32) -> Self {
        let scratch = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        config.data = scratch.path().join("data");
        config.listen.set_port(0);
        config.nodes = Some(nodes);
        // A busy machine must not look like a failure.
        (config.client_timeout, config.shutdown_timeout) = (TIMEOUT, TIMEOUT);
        config.settings = vec![
            ("request-deadline".into(), "20 s".into()),
            ("suspicion-multiplier".into(), "32".into()),
        ];
        Self {
            address: config.listen,
            config,
            runtime: Runtime::new().unwrap(),
            shutdown: None,
            task: None,
            scratch,
        }
    }

    pub(crate) fn new(nodes: u32) -> Self {
        Self::with(nodes, |_| {})
    }

    pub(crate) fn with(nodes: u32, configure: impl FnOnce(&mut Config)) -> Self {
        let mut server = Self::stopped(nodes);
        configure(&mut server.config);
        server.start();
        server
    }

    pub(crate) fn start(&mut self) {
        let server = self
            .runtime
            .block_on(Server::start(self.config.clone()))
            .unwrap();
        let (shutdown, signal) = oneshot::channel();
        self.address = server.local_addr();
        self.shutdown = Some(shutdown);
        self.task = Some(
            self.runtime
                .spawn(server.run(async { signal.await.unwrap_or_default() })),
        );
    }

    #[track_caller]
    pub(crate) fn assert_cannot_start(&self, reason: &str) -> String {
        let error = self
            .runtime
            .block_on(Server::start(self.config.clone()))
            .unwrap_err();
        let message = error.to_string();
        assert!(message.contains(reason), "{message}");
        assert!(
            !message.split(' ').any(|word| word.starts_with("--")),
            "{message}"
        );
        message
    }

    pub(crate) fn begin_shutdown(&mut self) {
        self.shutdown = None;
    }

    pub(crate) fn stop(&mut self) {
        self.begin_shutdown();
        if let Some(task) = self.task.take() {
            self.runtime.block_on(task).unwrap();
        }
    }

    pub(crate) fn node(&self, id: u32) -> PathBuf {
        self.config.data.join(format!("node-{id}"))
    }

    /// Restarts with plain files in place of these nodes' directories.
    pub(crate) fn restart_without(&mut self, nodes: &[u32]) {
        self.stop();
        for &id in nodes {
            fs::remove_dir_all(self.node(id)).unwrap();
            fs::write(self.node(id), "").unwrap();
        }
        self.start();
    }

    /// Connects and sends `text`.
    pub(crate) fn open(&self, text: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.address).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.write_all(text.as_bytes()).unwrap();
        stream
    }

    pub(crate) fn send(&self, target: &str, headers: &[&str], body: impl AsRef<[u8]>) -> Response {
        let mut stream = self.open(&head(target, headers, body.as_ref().len()));
        // The server may refuse a request without reading its body.
        let _ = stream.write_all(body.as_ref());
        Response::read(stream)
    }

    pub(crate) fn call(&self, target: &str) -> Response {
        self.send(target, &[], "")
    }

    pub(crate) fn get(&self, key: &str) -> Response {
        self.call(&format!("GET /v1/keys/{key}"))
    }

    pub(crate) fn put(&self, key: &str, value: impl AsRef<[u8]>) -> Response {
        self.send(&format!("PUT /v1/keys/{key}"), &[], value)
    }

    /// Runs a batch, and returns its results.
    #[track_caller]
    pub(crate) fn batch(&self, operations: impl Into<Value>) -> Vec<Value> {
        let body = json!({ "operations": operations.into() });
        let mut response = self.post("/v1/batch", &body).assert(200).json();
        serde_json::from_value(response["results"].take()).unwrap()
    }

    pub(crate) fn set(&self, settings: &Value) -> Response {
        self.send(
            "PATCH /v1/admin/settings?wait=80",
            &[],
            settings.to_string(),
        )
    }

    pub(crate) fn status(&self) -> Value {
        self.call("GET /v1/admin/status").assert(200).json()
    }

    /// Returns the status of each check that is meant for a load balancer.
    pub(crate) fn balancer_checks(&self) -> [u16; 3] {
        ["GET /readyz/any", "OPTIONS /", "OPTIONS *"].map(|target| self.call(target).status)
    }

    /// Returns how much of a limit is in use, as the metrics have it.
    #[track_caller]
    pub(crate) fn used(&self, limit: &str) -> usize {
        let token = self.config.token.as_deref().unwrap_or_default();
        let metrics = self.send(
            "GET /metrics",
            &[&format!("authorization: Bearer {token}")],
            "",
        );
        let (text, name) = (
            metrics.text(),
            format!("ringlab_limit_used{{limit=\"{limit}\"}} "),
        );
        let used = text.lines().find_map(|line| line.strip_prefix(&name));
        used.unwrap().parse().unwrap()
    }

    /// Returns one field of every node's status.
    pub(crate) fn nodes(&self, field: &str) -> Vec<Value> {
        self.status()["nodes"]
            .as_array()
            .unwrap()
            .iter()
            .map(|node| node[field].clone())
            .collect()
    }

    #[track_caller]
    pub(crate) fn wait_for(&self, condition: impl Fn() -> bool) {
        let started = Instant::now();
        while !condition() {
            assert!(started.elapsed() < TIMEOUT, "{}", self.status());
            thread::sleep(Duration::from_millis(20));
        }
    }

    #[track_caller]
    pub(crate) fn wait_until_settled(&self) {
        self.wait_for(|| {
            self.status()["change"].is_null()
                && self.nodes("state").iter().all(|state| state == "live")
        });
    }

    /// Stores `value` under the keys `k0`, `k1` and so on.
    pub(crate) fn fill(&self, keys: usize, value: &str) {
        let siblings = json!([{"value": BASE64_STANDARD.encode(value)}]);
        let lines: Vec<_> = (0..keys)
            .map(|n| json!({"key": format!("k{n}"), "siblings": siblings}).to_string())
            .collect();
        self.send("POST /v1/admin/import", &[], lines.join("\n"))
            .assert(200);
    }

    #[track_caller]
    pub(crate) fn assert_filled(&self, keys: usize, value: &str) {
        for n in 0..keys {
            assert_eq!(self.get(&format!("k{n}")).assert(200).text(), value);
        }
    }

    /// Follows a listing to its end, and returns the sorted keys.
    pub(crate) fn list(&self, prefix: &str, limit: usize) -> Vec<String> {
        let mut keys = self.list_in_order(&format!("prefix={prefix}"), limit);
        keys.sort();
        keys
    }

    /// Follows a listing to its end, and returns the keys as they came.
    #[track_caller]
    pub(crate) fn list_in_order(&self, query: &str, limit: usize) -> Vec<String> {
        self.list_from("", query, limit)
    }

    /// Like [`Self::list_in_order`], starting at a cursor.
    #[track_caller]
    pub(crate) fn list_from(&self, cursor: &str, query: &str, limit: usize) -> Vec<String> {
        let (mut keys, mut cursor) = (Vec::new(), Some(cursor.to_owned()));
        while let Some(at) = cursor {
            let target = format!("GET /v1/keys?{query}&limit={limit}&cursor={at}");
            let page = self.call(&target).assert(200).json();
            let found: Vec<String> = serde_json::from_value(page["keys"].clone()).unwrap();
            assert!(found.len() <= limit);
            keys.extend(found);
            cursor = page["cursor"].as_str().map(str::to_owned);
        }
        keys
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> Response {
        self.send(&format!("POST {path}"), &[], body.to_string())
    }

    /// Starts to wait until `key` leaves the state `after`, and returns the connection.
    pub(crate) fn open_watch(&self, key: &str, after: &str) -> TcpStream {
        let body = json!({"keys": [{"key": key, "after": after}], "wait_ms": 55_000}).to_string();
        self.open(&(head("POST /v1/watch", &[], body.len()) + &body))
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Returns the status of each result of a batch.
pub(crate) fn statuses(results: &[Value]) -> Vec<u64> {
    let statuses = results.iter().map(|result| result["status"].as_u64());
    statuses.map(Option::unwrap).collect()
}

/// The contents of all files under a directory, by relative path.
pub(crate) type Files = BTreeMap<PathBuf, Vec<u8>>;

pub(crate) fn read_files(directory: &Path) -> Files {
    let mut files = Files::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let name = PathBuf::from(entry.file_name());
        if entry.path().is_dir() {
            files.extend(
                read_files(&entry.path())
                    .into_iter()
                    .map(|(path, bytes)| (name.join(path), bytes)),
            );
        } else {
            files.insert(name, fs::read(entry.path()).unwrap());
        }
    }
    files
}

pub(crate) fn replace_files(directory: &Path, files: &Files) {
    if directory.exists() {
        fs::remove_dir_all(directory).unwrap();
    }
    for (name, bytes) in files {
        let path = directory.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
}
