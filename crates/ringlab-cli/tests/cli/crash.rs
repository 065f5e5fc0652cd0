//! Kills the server under concurrent writes, restarts it, and looks for every acknowledged write.
//!
//! `RINGLAB_CRASH_ROUNDS` sets the number of kills. `RINGLAB_CRASH_SEED` selects other random
//! choices, though not its thread schedule. SIGKILL spares the page cache, so a missing fsync is
//! for the simulator to find.

mod writer;
pub(crate) mod linearizability;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{env, thread};

use fastrand::Rng;

use self::writer::Writer;
use crate::support::{Server, files, wait_until};

const WRITERS: usize = 8;
/// Small enough that flushes and compactions never stop.
const SETTINGS: &str = "--set=memtable-bytes=8192,log-segment-bytes=8192";
/// Gets take the direct path while there is a thread for each node. A join makes four nodes.
const DIRECT_GETS: &str = "--http-threads=4";
const GETS_BY_MESSAGES: &str = "--http-threads=2";
const MOMENTS_OF_THREE_NODES: [Moment; 4] = [
    Moment::Random,
    Moment::Change,
    Moment::NewTable,
    Moment::Change,
];

#[derive(Clone, Copy)]
enum Moment {
    /// Any time, and again while the server recovers.
    Random,
    /// When a flush or compaction has created its output file.
    NewTable,
    /// During a join or a leave.
    Change,
}

#[test]
#[ignore = "slow"]
fn three_nodes_keep_every_acknowledged_write() {
    run(3, GETS_BY_MESSAGES, &MOMENTS_OF_THREE_NODES);
}

#[test]
#[ignore = "slow"]
fn three_nodes_with_direct_gets_keep_every_acknowledged_write() {
    run(3, DIRECT_GETS, &MOMENTS_OF_THREE_NODES);
}

/// No replica can hide a loss here.
#[test]
#[ignore = "slow"]
fn one_node_keeps_every_acknowledged_write() {
    run(
        1,
        DIRECT_GETS,
        &[
            Moment::NewTable,
            Moment::Change,
            Moment::Change,
            Moment::Random,
        ],
    );
}

/// Returns the number of kills and the source of random choices, and prints its seed.
fn rounds_and_rng(test: &str, default_rounds: usize) -> (usize, Rng) {
    let number = |name| {
        env::var(name)
            .ok()
            .map(|text| text.parse::<u64>().expect(name))
    };
    let rounds = number("RINGLAB_CRASH_ROUNDS").map_or(default_rounds, |rounds| rounds as usize);
    let seed = number("RINGLAB_CRASH_SEED").unwrap_or(0);
    println!("{test}: RINGLAB_CRASH_SEED={seed}");
    (rounds, Rng::with_seed(seed))
}

fn run(nodes: usize, threads: &str, moments: &[Moment]) {
    let (rounds, mut rng) = rounds_and_rng(&format!("--nodes={nodes} {threads}"), 4);
    let mut server = Server::start(&[&format!("--nodes={nodes}"), threads, SETTINGS]);
    let mut writers: Vec<_> = (0..WRITERS).map(|id| Writer::new(id, rng.fork())).collect();
    let acknowledged = Arc::new(AtomicU64::new(0));
    let mut kills = BTreeMap::<String, u32>::new();

    for (round, &moment) in (1..=rounds).zip(moments.iter().cycle()) {
        let goal = acknowledged.load(Ordering::Relaxed) + rng.u64(50..200);
        let spawn = |writer: Writer| {
            let (http, acknowledged) = (server.http(), Arc::clone(&acknowledged));
            thread::spawn(move || writer.write_until_disconnected(&http, &acknowledged))
        };
        let threads: Vec<_> = writers.into_iter().map(spawn).collect();
        wait_until("writes succeed", || {
            acknowledged.load(Ordering::Relaxed) >= goal
        });
        let activity = match moment {
            Moment::Random => "writes, then recovery".to_owned(),
            Moment::NewTable => wait_for_table(&server),
            Moment::Change => start_change(&server, nodes, &mut rng),
        };
        server.kill();
        println!("--nodes={nodes}: round {round} killed during {activity}");
        *kills.entry(activity).or_default() += 1;
        writers = threads
            .into_iter()
            .map(|thread| thread.join().unwrap())
            .collect();
        if let Moment::Random = moment {
            server.spawn();
            thread::sleep(Duration::from_micros(rng.u64(..30_000)));
        }
        server.restart();
        // An interrupted change is still running during these reads.
        for writer in &mut writers {
            writer.check_recent(&server.http());
        }
        server.settle();
        let contents = server.contents();
        for writer in &writers {
            writer.check_all(&contents);
        }
    }
    println!("--nodes={nodes}: {acknowledged:?} acknowledged writes, none lost; kills: {kills:#?}");
}

fn wait_for_table(server: &Server) -> String {
    let tables = || -> BTreeSet<PathBuf> {
        let paths = files(&server.path("ringlab-data")).into_iter();
        paths
            .filter(|path| path.extension() == Some("table".as_ref()))
            .collect()
    };
    let before = tables();
    wait_until("a table is created", || !tables().is_subset(&before));
    "flush or compaction".to_owned()
}

/// Starts a join or a leave, waits for a random phase, and returns the last phase seen.
fn start_change(server: &Server, nodes: usize, rng: &mut Rng) -> String {
    const PHASES: [&str; 4] = ["announce", "transfer", "commit", "retire"];
    let (http, members) = (server.http(), server.settle());
    let (kind, response) = if members.len() > nodes {
        let id = &rng.choice(&members).unwrap()["id"];
        (
            "leave",
            http.send("DELETE", &format!("/v1/admin/nodes/{id}?wait=0"), ""),
        )
    } else {
        ("join", http.send("POST", "/v1/admin/nodes?wait=0", "{}"))
    };
    assert!(matches!(response, Some((200 | 202, _))), "{response:?}");
    let earlier = &PHASES[..rng.usize(..PHASES.len())];
    let (start, minimum) = (Instant::now(), Duration::from_millis(rng.u64(..20)));
    let mut phase = String::new();
    wait_until("the change advances", || {
        phase = http.cluster()["change"]["phase"]
            .as_str()
            .unwrap_or("done")
            .to_owned();
        start.elapsed() >= minimum && !earlier.contains(&phase.as_str())
    });
    format!("{kind} ({phase})")
}
