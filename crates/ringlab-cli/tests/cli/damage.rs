//! Damages each file of a real server in each way, while it runs and while it is stopped. It must then
//! have every acknowledged write, or name the file and a remedy that works.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::thread;

use ringlab_testkit::free_port;

use crate::support::{Contents, Server, files, wait_until};

/// The cases mostly wait.
const THREADS: usize = 8;
const DATA: &str = "ringlab-data";
const SECRETS: &str = "secrets";
/// The copies of those two, oldest first.
const COPIES: [&str; 2] = ["first", "second"];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Shape {
    /// No replica can make up for the damage.
    OneNode,
    ThreeNodes,
    /// A cluster of one process, which has a secret and a founding.
    Peer,
    /// An only node that has accepted a loss, and is large enough to save its counts.
    Seasoned,
}

#[derive(Clone, Copy, Debug)]
enum Damage {
    Deleted,
    Zeroed,
    OneByteChanged,
    OwnCopy,
    Older,
}

#[derive(Debug)]
struct Case {
    shape: Shape,
    /// A path in which a numbered file has only its extension.
    kind: PathBuf,
    damage: Damage,
    is_running: bool,
}

#[test]
#[ignore = "slow"]
fn damage_to_any_file_of_an_only_node() {
    check(Shape::OneNode, |_| true);
}

#[test]
#[ignore = "slow"]
fn damage_to_any_file_of_one_replica() {
    check(Shape::ThreeNodes, |kind| {
        kind.starts_with("ringlab-data/node-1")
    });
}

#[test]
#[ignore = "slow"]
fn damage_to_any_file_that_only_a_peer_has() {
    let common = kinds(Shape::OneNode);
    check(Shape::Peer, |kind| {
        !common.contains(kind) || kind.ends_with("cluster.json")
    });
}

#[test]
#[ignore = "slow"]
fn damage_to_any_file_that_a_node_gains_later() {
    let common = kinds(Shape::OneNode);
    let later = &kinds(Shape::Seasoned) - &common;
    for name in ["counts", "possible-loss"] {
        assert!(later.iter().any(|kind| kind.ends_with(name)), "{later:?}");
    }
    check(Shape::Seasoned, |kind| later.contains(kind));
}

fn check(shape: Shape, is_wanted: impl Fn(&Path) -> bool) {
    use Damage::{Deleted, Older, OneByteChanged, OwnCopy, Zeroed};

    let mut cases = Vec::new();
    for kind in kinds(shape).into_iter().filter(|kind| is_wanted(kind)) {
        for damage in [Deleted, Zeroed, OneByteChanged, OwnCopy, Older] {
            // What a running node does about its other files does not depend on replicas.
            let only_stopped = shape == Shape::ThreeNodes && !kind.ends_with(".table");
            let states = [false, true]
                .into_iter()
                .filter(|&runs| !(runs && only_stopped));
            cases.extend(states.map(|is_running| Case {
                shape,
                kind: kind.clone(),
                damage,
                is_running,
            }));
        }
    }
    assert!(cases.len() >= 20, "{cases:?}");
    let (cases, failures) = (Mutex::new(cases), Mutex::new(Vec::new()));
    let next = || cases.lock().unwrap().pop();
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                while let Some(case) = next() {
                    // A panic shows the name of its thread.
                    let name = format!("{case:?}");
                    let thread = thread::Builder::new().name(name.clone());
                    if thread.spawn(move || case.run()).unwrap().join().is_err() {
                        failures.lock().unwrap().push(name);
                    }
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{failures:#?}");
}

fn kinds(shape: Shape) -> BTreeSet<PathBuf> {
    let (mut server, _) = start(shape);
    server.stop();
    let found = [DATA, SECRETS]
        .map(|name| files(&server.path(name)))
        .concat();
    found
        .iter()
        .map(|path| kind_of(path, &server.path("")))
        .collect()
}

fn kind_of(path: &Path, root: &Path) -> PathBuf {
    let path = path.strip_prefix(root).unwrap();
    let name = path.file_name().unwrap().to_str().unwrap();
    path.with_file_name(name.trim_start_matches(|char: char| char.is_ascii_digit()))
}

/// Starts a server that has keys in a table and in its log, and copies its files on the way.
fn start(shape: Shape) -> (Server, Contents) {
    let mut server = Server::new(&[]);
    server.shell(&format!("mkdir {SECRETS} {}", COPIES.join(" ")));
    server.args = match shape {
        Shape::OneNode | Shape::Seasoned => vec!["--nodes=1".into()],
        Shape::ThreeNodes => Vec::new(),
        Shape::Peer => {
            let secret = format!("--cluster-secret={SECRETS}/secret");
            server.ok(&["init", &secret]);
            let address = format!("127.0.0.1:{}", free_port());
            let (listen, join) = (
                format!("--peer-listen={address}"),
                format!("--join={address}"),
            );
            vec![secret, listen, join, "--expect=1".into()]
        }
    };
    server.restart();
    let mut expected = Contents::new();
    for (first, copy) in [0, 20].into_iter().zip(COPIES) {
        if shape == Shape::Seasoned {
            server.ok(&["settings", "memtable-bytes=1024"]);
            accept_a_possible_loss(&mut server);
        }
        expected.extend(server.fill(first..first + 30, &copy.repeat(20)));
        server.ok(&["compact"]);
        server.shell_while_paused(&format!("cp -a {DATA} {SECRETS} {copy}"));
    }
    expected.extend(server.fill(40..60, &"last".repeat(20)));
    (server, expected)
}

/// Leaves an only node with an accepted report, although it has lost nothing.
fn accept_a_possible_loss(server: &mut Server) {
    server.stop();
    fs::write(server.node_directory(1).join("possible-loss"), "corrupt").unwrap();
    server.restart();
    server.ok(&["node", "accept-loss", "1"]);
}

impl Case {
    fn run(&self) {
        let (mut server, mut expected) = start(self.shape);
        if !self.is_running {
            server.stop();
        }
        let name = self.apply(&server);
        if self.is_running {
            expected.extend(server.fill(55..70, "after the damage"));
            server.stop();
        }
        server.spawn();
        while let Some(message) = await_refusal(&mut server) {
            assert!(message.contains(&name), "{name} is not named in {message}");
            if !self.follow_remedy(&mut server, &message, &expected) {
                return;
            }
        }
        assert_eq!(server.contents(), expected);
        let status = server.ok(&["status"]);
        assert!(!status.contains("accept-loss"), "{status}");
    }

    /// Returns the latest file of this kind under `root`.
    fn find(&self, root: &Path) -> Option<PathBuf> {
        let found = files(root.join(&self.kind).parent().unwrap()).into_iter();
        found.filter(|path| kind_of(path, root) == self.kind).max()
    }

    /// Damages the file, and returns its name.
    fn apply(&self, server: &Server) -> String {
        let path = self.find(&server.path("")).unwrap();
        let mut bytes = fs::read(&path).unwrap();
        let replace = |bytes| {
            fs::write(server.path("replacement"), bytes).unwrap();
            fs::rename(server.path("replacement"), &path).unwrap();
        };
        match self.damage {
            Damage::Deleted => fs::remove_file(&path).unwrap(),
            Damage::Zeroed => overwrite(&path, &vec![0; bytes.len()]),
            Damage::OneByteChanged => {
                // Another digit still parses, so it is the hardest to notice.
                let end = bytes.iter().rposition(|&byte| byte != 0).unwrap_or(0);
                let digit = (end / 2..end).find(|&index| bytes[index].is_ascii_digit());
                if let Some(byte) = bytes.get_mut(digit.unwrap_or(end / 2)) {
                    *byte ^= 1;
                }
                overwrite(&path, &bytes);
            }
            Damage::OwnCopy => replace(bytes),
            Damage::Older => {
                let copies = COPIES
                    .iter()
                    .rev()
                    .filter_map(|copy| self.find(&server.path(copy)));
                let older = copies
                    .map(|path| fs::read(path).unwrap())
                    .find(|older| *older != bytes);
                replace(older.unwrap_or(bytes));
            }
        }
        path.file_name().unwrap().to_str().unwrap().to_owned()
    }

    /// Does what `message` advises. Returns whether the server was then started again.
    fn follow_remedy(&self, server: &mut Server, message: &str, expected: &Contents) -> bool {
        if message.contains("clear this warning") {
            assert_eq!(&server.contents(), expected);
            server.ok(&["node", "accept-loss", "1"]);
            server.stop();
            server.spawn();
            return true;
        }
        server.kill();
        let path = server.path("").join(&self.kind);
        let advises = |texts: &[&str]| texts.iter().any(|text| message.contains(text));
        if self.kind.starts_with(SECRETS) && advises(&["copy"]) {
            fs::copy(self.find(&server.path(COPIES[0])).unwrap(), path).unwrap();
        } else if advises(&["to have it rebuilt", "remove it if", "so remove that"]) {
            fs::remove_file(path).unwrap();
        } else if self.shape == Shape::ThreeNodes && advises(&["move the node's directory away"]) {
            fs::rename(server.node_directory(1), server.path("away")).unwrap();
        } else if self.shape == Shape::OneNode
            && (self.kind.ends_with(".table") || self.kind.ends_with(".wal"))
        {
            // The only copy of some writes is gone.
            assert!(advises(&["accept-loss"]), "{message}");
            return false;
        } else {
            assert!(
                self.shape == Shape::OneNode
                    && advises(&["--salvage"])
                    && !advises(&["accept-loss"]),
                "{message}"
            );
            assert_eq!(&server.salvage(), expected);
            return false;
        }
        server.spawn();
        true
    }
}

/// Writes without truncating, so that the file is never shorter.
fn overwrite(path: &Path, bytes: &[u8]) {
    let mut file = fs::File::options().write(true).open(path).unwrap();
    std::io::Write::write_all(&mut file, bytes).unwrap();
}

/// Waits until every node is live, or else returns the log and the status that say why not.
fn await_refusal(server: &mut Server) -> Option<String> {
    let mut is_open = false;
    wait_until("the server opens its data or gives up", || {
        is_open = server.log().contains("opened the cluster");
        is_open || server.has_exited() || server.log().contains("waiting for the cluster secret")
    });
    if !is_open {
        return Some(server.log());
    }
    server.read_url();
    let (http, mut refusal) = (server.http(), None);
    wait_until("the nodes are live or need an operator", || {
        let status = http.cluster();
        let states = || {
            status["nodes"]
                .as_array()
                .unwrap()
                .iter()
                .map(|node| &node["state"])
        };
        if states().any(|state| state == "down") || status.to_string().contains("accept-loss") {
            refusal = Some(format!("{}{status}", server.log()));
        }
        refusal.is_some() || states().all(|state| state == "live")
    });
    refusal
}
