//! Runs the executable as a server and as its client.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Seek, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use base64::prelude::{BASE64_STANDARD, Engine};
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};
use serde_json::{Value, json};
use tempfile::TempDir;
use ureq::Agent;
use ureq::http::{Request, Response};

/// Only a hang takes this long, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Each key's values.
pub(crate) type Contents = BTreeMap<String, Vec<String>>;

/// The executable that Cargo builds with these tests, even if [`binary`] is another one.
pub(crate) const CARGO_BINARY: &str = env!("CARGO_BIN_EXE_ringlab");

pub(crate) fn binary() -> PathBuf {
    env::var_os("RINGLAB_TEST_BINARY").map_or(CARGO_BINARY.into(), PathBuf::from)
}

pub(crate) struct KillOnDrop(pub(crate) Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

/// A server process in a temporary working directory, which outlives restarts.
pub(crate) struct Server {
    directory: TempDir,
    /// The executable that serves.
    pub(crate) program: PathBuf,
    pub(crate) args: Vec<String>,
    /// The server's environment variables.
    pub(crate) environment: Vec<(String, String)>,
    child: Option<Child>,
    pub(crate) url: String,
}

impl Server {
    /// Prepares a server without starting it.
    pub(crate) fn new(args: &[&str]) -> Self {
        Self {
            directory: tempfile::tempdir().unwrap(),
            program: binary(),
            args: args.iter().map(ToString::to_string).collect(),
            environment: Vec::new(),
            child: None,
            url: String::new(),
        }
    }

    pub(crate) fn start(args: &[&str]) -> Self {
        let mut server = Self::new(args);
        server.restart();
        server
    }

    /// Starts the process, after killing any earlier one, and waits until it is ready.
    pub(crate) fn restart(&mut self) {
        self.spawn();
        self.read_url();
        let http = self.http();
        wait_until("the server is ready", || {
            http.status("GET", "/readyz", "") == Some(200)
        });
    }

    pub(crate) fn spawn(&mut self) {
        self.kill();
        let log = fs::File::create(self.path("log")).unwrap();
        let mut command = self.command(&self.program);
        command.arg("serve");
        if self.args.iter().any(|arg| arg == "--backend") {
            // Most tests' Valkey has no append-only file. Released gateways ignore the variable.
            command.env("RINGLAB_BACKEND_VOLATILE", "true");
        } else {
            command.arg("--set=request-deadline=20s");
        }
        command.args(&self.args).envs(self.environment.clone());
        self.child = Some(command.stdout(Stdio::piped()).stderr(log).spawn().unwrap());
    }

    pub(crate) fn read_url(&mut self) {
        let stdout = self.child.as_mut().unwrap().stdout.take().unwrap();
        let line = BufReader::new(stdout)
            .lines()
            .next()
            .expect("the server starts")
            .unwrap();
        self.url = line.strip_prefix("listening on ").unwrap().to_owned();
    }

    /// Sends SIGKILL.
    pub(crate) fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
            assert!(
                thread::panicking() || !self.log().contains("panicked"),
                "{}",
                self.log()
            );
        }
    }

    /// Sends SIGTERM and expects a clean exit.
    pub(crate) fn stop(&mut self) {
        kill_process(self.pid(), Signal::TERM).unwrap();
        let child = self.child.as_mut().unwrap();
        wait_until("the server exits", || child.try_wait().unwrap().is_some());
        assert!(child.wait().unwrap().success());
    }

    pub(crate) fn has_exited(&mut self) -> bool {
        self.child.as_mut().unwrap().try_wait().unwrap().is_some()
    }

    /// Runs a shell script while the process is paused, so that it sees files that do not change.
    pub(crate) fn shell_while_paused(&self, script: &str) {
        kill_process(self.pid(), Signal::STOP).unwrap();
        waitpid(Some(self.pid()), WaitOptions::UNTRACED).unwrap();
        self.shell(script);
        kill_process(self.pid(), Signal::CONT).unwrap();
    }

    pub(crate) fn pid(&self) -> Pid {
        Pid::from_child(self.child.as_ref().unwrap())
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.path("log")).unwrap_or_default()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub(crate) fn node_directory(&self, id: u64) -> PathBuf {
        self.path(&format!("ringlab-data/node-{id}"))
    }

    /// Creates a command whose environment refers to this server and to no other.
    pub(crate) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let path = format!(
            "{}:{}",
            binary().parent().unwrap().display(),
            env::var("PATH").unwrap()
        );
        let mut command = Command::new(program);
        command
            .current_dir(&self.directory)
            .env_clear()
            .env("PATH", path);
        command
            .env("RINGLAB_URL", &self.url)
            .env("RINGLAB_LISTEN", "127.0.0.1:0");
        command
    }

    pub(crate) fn run(&self, args: &[&str], input: &[u8]) -> Output {
        let mut stdin = tempfile::tempfile().unwrap();
        stdin.write_all(input).unwrap();
        stdin.rewind().unwrap();
        self.command(binary())
            .args(args)
            .stdin(stdin)
            .output()
            .unwrap()
    }

    /// Runs a shell script in which every command must succeed, and returns its stdout.
    #[track_caller]
    pub(crate) fn shell(&self, script: &str) -> String {
        let output = self.command("sh").args(["-ec", script]).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a subcommand that must succeed, and returns its stdout.
    #[track_caller]
    pub(crate) fn ok(&self, args: &[&str]) -> String {
        let output = self.run(args, b"");
        assert!(
            output.status.success(),
            "{args:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).unwrap()
    }

    #[track_caller]
    pub(crate) fn json(&self, args: &[&str]) -> Value {
        self.ok(&[args, &["--json"]].concat()).parse().unwrap()
    }

    /// Runs a subcommand that must exit with `status` and mention `message` on stderr.
    #[track_caller]
    pub(crate) fn fails(&self, args: &[&str], status: i32, message: &str) {
        let output = self.run(args, b"");
        assert_eq!(output.status.code(), Some(status), "{args:?}: {output:?}");
        assert!(
            String::from_utf8_lossy(&output.stderr).contains(message),
            "{args:?}: {output:?}"
        );
    }

    /// Starts `ringlab watch`, and returns the first `count` lines as it prints them.
    pub(crate) fn watch(&self, key: &str, count: usize) -> impl Iterator<Item = String> + use<> {
        let mut command = self.command(binary());
        command.args(["watch", key, &format!("--count={count}")]);
        let mut process = KillOnDrop(command.stdout(Stdio::piped()).spawn().unwrap());
        let lines = BufReader::new(process.0.stdout.take().unwrap()).lines();
        lines.map(move |line| {
            let _running = &process;
            line.unwrap()
        })
    }

    /// Imports numbered keys that all have `value`, and returns them.
    pub(crate) fn fill(&self, numbers: Range<u32>, value: &str) -> Contents {
        let contents: Contents = numbers
            .map(|n| (format!("key-{n}"), vec![value.into()]))
            .collect();
        let siblings =
            json!([{ "content_type": "text/plain", "value": BASE64_STANDARD.encode(value) }]);
        let lines = contents
            .keys()
            .map(|key| json!({ "key": key, "siblings": siblings }).to_string());
        let output = self.run(&["import"], lines.collect::<Vec<_>>().join("\n").as_bytes());
        assert!(output.status.success(), "{output:?}");
        contents
    }

    /// Exports every key, even while the cluster warns of lost writes.
    #[track_caller]
    pub(crate) fn contents(&self) -> Contents {
        let output = self.run(&["export"], b"");
        let errors = String::from_utf8_lossy(&output.stderr);
        let has_every_key = errors.contains("the backup has all that the cluster holds");
        assert!(output.status.success() || has_every_key, "{errors}");
        contents_of(&String::from_utf8(output.stdout).unwrap())
    }

    /// Exports whatever can be read in the stopped server's directory.
    #[track_caller]
    pub(crate) fn salvage(&self) -> Contents {
        self.exported(&["export", "--data=ringlab-data", "--salvage"])
    }

    #[track_caller]
    pub(crate) fn exported(&self, args: &[&str]) -> Contents {
        contents_of(&self.ok(args))
    }

    /// Waits until no change is in progress and every node is live. Returns the nodes' status.
    pub(crate) fn settle(&self) -> Vec<Value> {
        let (http, mut nodes) = (self.http(), Vec::new());
        wait_until("the cluster settles", || {
            let status = http.cluster();
            nodes.clone_from(status["nodes"].as_array().unwrap());
            status["change"].is_null() && nodes.iter().all(|node| node["state"] == "live")
        });
        nodes
    }

    pub(crate) fn http(&self) -> Http {
        Http::new(&self.url)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if thread::panicking() {
            self.directory.disable_cleanup(true);
            eprintln!(
                "kept {}, with this log:\n{}",
                self.path("").display(),
                self.log()
            );
        }
        self.kill();
    }
}

/// An HTTP client that keeps its connection open.
pub(crate) struct Http {
    agent: Agent,
    url: String,
}

impl Http {
    pub(crate) fn new(url: &str) -> Self {
        let config = Agent::config_builder()
            .proxy(None)
            .http_status_as_error(false)
            .max_redirects(0)
            .timeout_per_read(Some(TIMEOUT));
        Self {
            agent: config.build().new_agent(),
            url: url.to_owned(),
        }
    }

    /// Returns the response's status and body, or `None` if the connection failed.
    pub(crate) fn send(&self, method: &str, path: &str, body: &str) -> Option<(u16, String)> {
        let response = self.exchange(method, path, &[], body)?;
        Some((response.status().as_u16(), response.into_body()))
    }

    /// Like [`Self::send`], with the headers of the request and of the response.
    pub(crate) fn exchange(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Option<Response<String>> {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url));
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        let response = match body {
            "" => self.agent.run(request.body(()).unwrap()),
            _ => self.agent.run(request.body(body).unwrap()),
        };
        let (head, mut body) = response.ok()?.into_parts();
        Some(Response::from_parts(head, body.read_to_string().ok()?))
    }

    pub(crate) fn status(&self, method: &str, path: &str, body: &str) -> Option<u16> {
        self.send(method, path, body).map(|(status, _)| status)
    }

    pub(crate) fn cluster(&self) -> Value {
        self.send("GET", "/v1/admin/status", "")
            .unwrap()
            .1
            .parse()
            .unwrap()
    }
}

fn contents_of(backup: &str) -> Contents {
    let lines = backup.lines().map(|line| line.parse::<Value>().unwrap());
    lines
        .filter_map(|line| Some((line["key"].as_str()?.to_owned(), siblings(&line))))
        .collect()
}

/// Decodes and sorts the values of an exported record or a 300 response.
pub(crate) fn siblings(document: &Value) -> Vec<String> {
    let decode = |sibling: &Value| {
        let bytes = BASE64_STANDARD
            .decode(sibling["value"].as_str().unwrap())
            .unwrap();
        String::from_utf8(bytes).unwrap()
    };
    let mut values: Vec<_> = document["siblings"]
        .as_array()
        .unwrap()
        .iter()
        .map(decode)
        .collect();
    values.sort();
    values
}

/// Lists the files under `directory`, skipping any that disappear meanwhile.
pub(crate) fn files(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    paths
        .flat_map(|path| {
            if path.is_dir() {
                files(&path)
            } else {
                vec![path]
            }
        })
        .collect()
}

#[track_caller]
pub(crate) fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "timed out waiting until {what}");
        thread::sleep((start.elapsed() / 20).min(Duration::from_millis(100)));
    }
}
