//! Measures how fast a lab simulates, and how much faster seeking is than replaying.
//!
//! `cargo run --release -p ringlab-sim --example timeline` runs ten simulated minutes of 100 nodes,
//! 100,000 keys and 1,000 requests per second, during which one node crashes and restarts. The
//! options `--nodes`, `--keys`, `--rate` and `--seconds` change that.

#![expect(
    clippy::disallowed_methods,
    reason = "a benchmark reads the wall clock"
)]

use std::error::Error;
use std::time::Duration;

use lexopt::prelude::*;
use ringlab_core::ring::{NodeId, NodeSpec};
use ringlab_core::time::Instant;
use ringlab_sim::dataset::loading::Loader;
use ringlab_sim::engine::protocol::Fault;
use ringlab_sim::lab::Lab;
use ringlab_sim::lab::protocol::{Control, Link, Poll, Watch};
use ringlab_sim::spec::{DatasetSpec, KeySource, Shape, numbered_name};
use ringlab_sim::world::random::SimRng;

const FRAME: Duration = Duration::from_micros(16_667);
const SEEKS: usize = 100;

fn main() -> Result<(), Box<dyn Error>> {
    let (mut nodes, mut keys, mut rate, mut seconds) = (100, 100_000, 1_000, 600_u32);
    let mut parser = lexopt::Parser::from_env();
    while let Some(argument) = parser.next()? {
        match argument {
            Long("nodes") => nodes = parser.value()?.parse()?,
            Long("keys") => keys = parser.value()?.parse()?,
            Long("rate") => rate = parser.value()?.parse()?,
            Long("seconds") => seconds = parser.value()?.parse()?,
            _ => return Err(argument.unexpected().into()),
        }
    }
    println!("{nodes} nodes, {keys} keys, {rate} requests/s, {seconds} simulated seconds");
    let dataset = DatasetSpec {
        shape: Shape::Zipf { exponent: 1_000 },
        keys,
        seed: 1,
    };
    let keyspace = Loader::generate(dataset)?.finish().keyspace;
    let (lab, startup) = timed(|| Lab::open(link(nodes, dataset, rate), keyspace.clone()));
    println!("startup  {startup:.1?}");

    let mut lab = lab?;
    let (visited, frames) = play(&mut lab, seconds.max(1) * 60);
    let (median, slowest) = median_and_max(frames);
    println!("frame    median {median:.1?}, slowest {slowest:.1?}");
    let link = lab.link();
    let (median, slowest) = median_and_max(seek_around(lab, &visited));

    let mut lab = Lab::open(link, keyspace)?;
    let (_, replay) = timed(|| lab.frame(&Watch::default()));
    println!(
        "replay   {replay:.1?}, {:.0}x real time",
        f64::from(seconds) / replay.as_secs_f64()
    );
    for (name, seek) in [("median", median), ("slowest", slowest)] {
        println!(
            "seek     {name} {seek:.1?}, {:.0}x faster than the replay",
            replay.div_duration_f64(seek)
        );
    }
    Ok(())
}

fn link(nodes: u32, dataset: DatasetSpec, rate: u32) -> Link {
    let mut link = Link::fresh(1);
    let template = link.spec.nodes[0].clone();
    let node = |id| NodeSpec {
        id: NodeId(id),
        name: numbered_name(id),
        ..template.clone()
    };
    link.spec.nodes = (1..=nodes).map(node).collect();
    link.spec.next_id = nodes + 1;
    link.spec.keys = KeySource::Generated(dataset);
    link.workload.rate = rate;
    link
}

/// Polls as a page would. Returns each frame's time and digest, and how long each took.
fn play(lab: &mut Lab, frames: u32) -> (Vec<(Instant, u64)>, Vec<Duration>) {
    let mut poll = Poll::new(Vec::new(), FRAME);
    let play_frame = |number| {
        let (frame, took) = timed(|| lab.poll(poll.clone(), || true));
        poll.seen = frame.snapshot.revisions;
        if number == frames / 3 {
            lab.control(Fault::Crash(NodeId(1)));
        } else if number == frames / 2 {
            lab.control(Fault::Heal);
        }
        ((lab.engine().now(), lab.engine().history().digest()), took)
    };
    (0..frames).map(play_frame).unzip()
}

/// Seeks to random frames and returns how long each seek took.
fn seek_around(mut lab: Lab, visited: &[(Instant, u64)]) -> Vec<Duration> {
    let mut rng = SimRng::new(1);
    let seek = |_| {
        let (at, digest) = visited[rng.up_to(visited.len() as u32 - 1) as usize];
        let poll = Poll::new(vec![Control::Seek(at)], Duration::ZERO);
        let (frame, took) = timed(|| lab.poll(poll, || true));
        assert_eq!(
            frame.snapshot.history, digest,
            "seeking changed the history"
        );
        took
    };
    (0..SEEKS).map(seek).collect()
}

fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let start = std::time::Instant::now();
    (work(), start.elapsed())
}

fn median_and_max(mut times: Vec<Duration>) -> (Duration, Duration) {
    times.sort_unstable();
    (times[times.len() / 2], times[times.len() - 1])
}
