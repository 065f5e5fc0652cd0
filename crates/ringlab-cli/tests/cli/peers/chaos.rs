//! Five processes under concurrent clients and faults, judged by the simulator's history checker.
//!
//! One round applies each fault once. `RINGLAB_CHAOS_SECONDS` adds rounds, with longer faults, until
//! that time is up. `RINGLAB_CHAOS_SEED` chooses their order and victims.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use fastrand::Rng;
use rustix::process::{Signal, WaitOptions, kill_process, waitpid};
use serde_json::Value;

use super::load::Load;
use super::processes::Processes;
use crate::directories::{restore, snapshot};
use crate::support::{files, wait_until};

const CLIENTS: usize = 8;
const CLIENT_PAUSE: Duration = Duration::from_millis(200);
/// Writes that must be acknowledged while a fault lasts.
const WRITES_PER_FAULT: u64 = 5;
/// Long enough for connections to time out and for gossip to declare a node down.
const LONG_FAULT_MS: u64 = 12_000;
/// How long after a write the peers certainly know that its node has moved on.
const CHECKPOINT_TIME: Duration = Duration::from_secs(3);

type Fault = fn(&mut Chaos, u32, u32);

const FAULTS: [(&str, Fault); 13] = [
    ("kill", |chaos, a, _| chaos.kill(&[a])),
    ("kill two", |chaos, a, b| chaos.kill(&[a, b])),
    ("pause", |chaos, a, _| chaos.pause(a)),
    ("partition", |chaos, a, b| {
        chaos.cut(|from, to| [a, b].contains(&from) != [a, b].contains(&to))
    }),
    ("one-way partition", |chaos, a, _| {
        chaos.cut(|_, to| to == a)
    }),
    ("join and leave", Chaos::join_and_leave),
    ("lose the lowest id", |chaos, _, _| chaos.lose_lowest()),
    ("rolling restart", |chaos, a, _| chaos.roll(a)),
    ("kill all", |chaos, _, _| chaos.kill_all()),
    ("restore a node's directory", |chaos, a, _| {
        chaos.restore(a, &chaos.cluster[a].node_directory(a.into()))
    }),
    // The manifest goes back too, so only the peers can notice.
    ("restore a machine", |chaos, a, _| {
        chaos.restore(a, &chaos.cluster[a].path("ringlab-data"))
    }),
    ("lose logs", Chaos::lose_logs),
    ("full disk", |chaos, a, _| chaos.fill_disk(a)),
];

struct Chaos {
    cluster: Processes,
    load: Load,
    fault_time: Duration,
}

#[test]
#[ignore = "slow"]
fn five_processes_lose_no_acknowledged_write() {
    let number = |name| env::var(name).map_or(0, |text| text.parse::<u64>().expect(name));
    let (seconds, seed) = (
        number("RINGLAB_CHAOS_SECONDS"),
        number("RINGLAB_CHAOS_SEED"),
    );
    println!("seed {seed}");
    let cluster = Processes::start(5);
    cluster[1].ok(&["settings", "request-deadline=1s"]);
    if seconds == 0 {
        // Each restart waits for gossip.
        cluster[1].ok(&["settings", "gossip-interval=200ms", "probe-timeout=100ms"]);
    }
    let (mut rng, epoch) = (Rng::with_seed(seed), Instant::now());
    let mut chaos = Chaos {
        load: Load::start(&cluster.urls, CLIENTS, CLIENT_PAUSE, &mut rng),
        cluster,
        fault_time: Duration::ZERO,
    };

    chaos.round(&mut rng, 0);
    while epoch.elapsed().as_secs() < seconds {
        chaos.round(&mut rng, LONG_FAULT_MS);
        println!(
            "{:.0?}: {:?} writes acknowledged",
            epoch.elapsed(),
            chaos.load.acknowledged()
        );
    }
    chaos.load.check();
}

impl Chaos {
    fn round(&mut self, rng: &mut Rng, fault_ms_max: u64) {
        let mut faults = FAULTS;
        rng.shuffle(&mut faults);
        for (name, fault) in faults {
            let mut ids = self.cluster.ids();
            rng.shuffle(&mut ids);
            self.fault_time = Duration::from_millis(rng.u64(..=fault_ms_max));
            println!("{name}: nodes {ids:?}, {:?}", self.fault_time);
            fault(self, ids[0], ids[1]);
            self.cluster.settle();
            self.await_writes();
        }
    }

    fn await_writes(&self) {
        self.load.await_writes(WRITES_PER_FAULT);
    }

    fn endure(&self) {
        thread::sleep(self.fault_time);
        self.await_writes();
    }

    fn kill(&mut self, ids: &[u32]) {
        ids.iter().for_each(|&id| self.cluster.take_down(id).kill());
        self.endure();
        ids.iter().for_each(|&id| self.cluster.restart(id, &[]));
    }

    fn kill_all(&mut self) {
        let ids = self.cluster.ids();
        ids.iter().for_each(|&id| self.cluster.take_down(id).kill());
        ids.iter().for_each(|&id| self.cluster.restart(id, &[]));
    }

    fn pause(&self, id: u32) {
        kill_process(self.cluster[id].pid(), Signal::STOP).unwrap();
        self.endure();
        kill_process(self.cluster[id].pid(), Signal::CONT).unwrap();
    }

    /// Takes `directory` back to a copy from before some acknowledged writes.
    fn restore(&mut self, id: u32, directory: &Path) {
        let pid = self.cluster[id].pid();
        kill_process(pid, Signal::STOP).unwrap();
        waitpid(Some(pid), WaitOptions::UNTRACED).unwrap();
        let copy = snapshot(directory);
        kill_process(pid, Signal::CONT).unwrap();
        self.await_stored(id);
        thread::sleep(CHECKPOINT_TIME);
        self.endure();
        self.cluster.take_down(id).kill();
        restore(directory, &copy);
        self.cluster.restart(id, &[]);
        super::await_log(&self.cluster[id], "refill finished");
    }

    /// Deletes the write-ahead log or cuts it short, depending on `other`.
    fn lose_logs(&mut self, id: u32, other: u32) {
        self.await_stored(id);
        self.cluster.take_down(id).kill();
        let mut logs = files(&self.cluster[id].node_directory(id.into()));
        logs.retain(|path| path.extension() == Some("wal".as_ref()));
        assert!(!logs.is_empty());
        for log in logs {
            let bytes = fs::read(&log).unwrap();
            if other < id {
                fs::remove_file(log).unwrap();
            } else {
                fs::write(log, &bytes[..bytes.len() / 2]).unwrap();
            }
        }
        self.endure();
        self.cluster.restart(id, &[]);
    }

    /// Lets no file grow, which needs no privileges.
    #[cfg(target_os = "linux")]
    fn fill_disk(&self, id: u32) {
        use rustix::process::Resource;

        let await_problem = |is_wanted: bool| {
            wait_until("the node reports its disk", || {
                self.node_status(id)["problem"].is_string() == is_wanted
            });
        };
        crate::exhaustion::with_limit(&self.cluster[id], Resource::Fsize, 0, || {
            await_problem(true);
            self.endure();
        });
        await_problem(false);
    }

    #[cfg(not(target_os = "linux"))]
    fn fill_disk(&self, _id: u32) {
        println!("skipped: only Linux can limit the files of another process");
    }

    /// Waits until node `id` has stored another key.
    fn await_stored(&self, id: u32) {
        let keys = || self.node_status(id)["keys"].as_u64().unwrap();
        let before = keys();
        wait_until("the node stores a key", || keys() > before);
    }

    fn node_status(&self, id: u32) -> Value {
        let status = self.cluster[id].http().cluster();
        let mut nodes = status["nodes"].as_array().unwrap().iter();
        nodes.find(|node| node["id"] == id).unwrap().clone()
    }

    fn cut(&self, is_cut: impl Fn(u32, u32) -> bool) {
        self.cluster.cut(is_cut);
        self.endure();
        self.cluster.cut(|_, _| false);
    }

    /// Also kills a bystander just after the leave has begun.
    fn join_and_leave(&mut self, leaver: u32, other: u32) {
        self.cluster.join();
        self.await_writes();
        self.cluster[other].ok(&["node", "remove", &leaver.to_string(), "--no-wait"]);
        self.kill(&[other]);
        self.cluster[other].settle();
        self.cluster.destroy(leaver);
    }

    fn lose_lowest(&mut self) {
        let ids = self.cluster.ids();
        self.cluster.destroy(ids[0]);
        self.endure();
        self.cluster[ids[3]].ok(&["node", "remove", &ids[0].to_string()]);
        self.cluster.join();
    }

    fn roll(&mut self, moved: u32) {
        for id in self.cluster.ids() {
            self.cluster.stop(id);
            if id == moved {
                self.cluster.change_address(id);
            }
            self.cluster.restart(id, &[]);
            self.await_writes();
        }
    }
}
