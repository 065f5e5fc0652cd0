//! How one node's restart, memory and ordered pages grow with ten times the keys.

use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::load::{self, Workload, pair};
use crate::options::Options;
use crate::protocol::{Endpoint, http};
use crate::report::{Goal, Report};
use crate::servers::{self, Server};

/// What is measured at each size, and the most that it should grow.
const FIGURES: [(&str, f64); 6] = [
    ("restart until the first get and page, ms", 2.0),
    ("peak memory under load, MB", 1.5),
    ("peak memory while starting, MB", 1.5),
    ("a page of ten keys, ms", 2.0),
    ("the first page behind the deleted keys, ms", 2.0),
    ("later pages behind them, ms", 2.0),
];
const PAGE_KEYS: u64 = 10;
const PAGES: usize = 500;
const DELETES_PER_BATCH: usize = 1_000;

pub(crate) async fn run(options: &Options, report: &mut Report) -> Result<()> {
    let sizes = [options.keys, 10 * options.keys];
    let [small, large] = measure(sizes, options).await?.map(Node::figures);
    println!("\n| One node | {} keys | {} keys |", sizes[0], sizes[1]);
    println!("|---|--:|--:|");
    for ((name, goal), (small, large)) in FIGURES.into_iter().zip(small.into_iter().zip(large)) {
        println!("| {name} | {small:.2} | {large:.2} |");
        report.target(format!("{name}: growth"), Goal::AtMost(goal), large / small);
    }
    Ok(())
}

/// A filled node and its measurements so far. Times are in milliseconds, and memory in MB.
struct Node {
    keys: u64,
    server: Server,
    directory: TempDir,
    restarts: Vec<f64>,
    memory_under_load: f64,
    memory_at_start: f64,
    pages: Vec<f64>,
    pages_behind_deleted: Vec<f64>,
}

impl Node {
    async fn fill(keys: u64, options: &Options) -> Result<Self> {
        let directory = tempfile::tempdir_in(&options.directory)?;
        let server = servers::ringlab(&options.binary, 1, directory.path()).await?;
        load::fill_in_batches(Endpoint::Ringlab(server.address), 0..keys + PAGE_KEYS).await?;
        Ok(Self {
            keys,
            server,
            directory,
            restarts: Vec::new(),
            memory_under_load: 0.0,
            memory_at_start: 0.0,
            pages: Vec::new(),
            pages_behind_deleted: Vec::new(),
        })
    }

    async fn kill_under_load_and_restart(mut self, options: &Options) -> Result<Self> {
        let peak = |server: &Server| server.peak_megabytes().context("memory needs Linux");
        let wait = load::wait(options.duration);
        load::during(&self.server.alone(), Workload::Mixed, self.keys, wait).await?;
        self.memory_under_load = self.memory_under_load.max(peak(&self.server)?);
        // This sends SIGKILL.
        drop(self.server);
        let start = Instant::now();
        self.server = restart(&options.binary, self.directory.path()).await?;
        self.restarts.push(milliseconds(start));
        self.memory_at_start = self.memory_at_start.max(peak(&self.server)?);
        Ok(self)
    }

    /// Returns the measurements in the order of [`FIGURES`].
    fn figures(self) -> [f64; 6] {
        [
            median(self.restarts),
            self.memory_under_load,
            self.memory_at_start,
            median(self.pages),
            self.pages_behind_deleted[0],
            median(self.pages_behind_deleted),
        ]
    }
}

/// Measures a node of each size. They take turns, so that a change in the host's speed affects both.
async fn measure(sizes: [u64; 2], options: &Options) -> Result<[Node; 2]> {
    let mut small = Node::fill(sizes[0], options).await?;
    let mut large = Node::fill(sizes[1], options).await?;
    for _ in 0..options.rounds {
        small = small.kill_under_load_and_restart(options).await?;
        large = large.kill_under_load_and_restart(options).await?;
    }
    let mut nodes = [small, large];
    for _ in 0..PAGES {
        for node in &mut nodes {
            let start = fastrand::u64(..node.keys);
            let time = read_page(&node.server, start, start).await?;
            node.pages.push(time);
        }
    }
    for start in (0..options.keys).step_by(DELETES_PER_BATCH) {
        for node in &nodes {
            delete(&node.server, (start..options.keys).take(DELETES_PER_BATCH)).await?;
        }
    }
    for _ in 0..PAGES {
        for node in &mut nodes {
            let time = read_page(&node.server, 0, options.keys).await?;
            node.pages_behind_deleted.push(time);
        }
    }
    Ok(nodes)
}

async fn restart(binary: &Path, directory: &Path) -> Result<Server> {
    let server = servers::ringlab(binary, 1, directory).await?;
    let mut connection = Endpoint::Ringlab(server.address).connect().await?;
    let (key, value) = pair(0);
    connection.verify(&key, &value).await?;
    read_page(&server, 0, 0).await?;
    Ok(server)
}

/// Lists a page from the key numbered `start`, which must begin with `expected`. Returns the time.
async fn read_page(server: &Server, start: u64, expected: u64) -> Result<f64> {
    let (began, mut keys, mut cursor) = (Instant::now(), Vec::new(), String::new());
    let first = format!("/v1/keys?start={}&limit={PAGE_KEYS}", pair(start).0);
    while keys.len() < PAGE_KEYS as usize {
        let page = http::fetch(server.address, "GET", &format!("{first}{cursor}"), "").await?;
        let page: Value = page.parse()?;
        keys.extend(page["keys"].as_array().into_iter().flatten().cloned());
        let Some(next) = page["cursor"].as_str() else {
            break;
        };
        cursor = format!("&cursor={next}");
    }
    let elapsed = milliseconds(began);
    let expected = (expected..expected + PAGE_KEYS).map(|number| json!(pair(number).0));
    keys.truncate(PAGE_KEYS as usize);
    ensure!(expected.eq(keys), "the page from key {start} is wrong");
    Ok(elapsed)
}

async fn delete(server: &Server, numbers: impl Iterator<Item = u64>) -> Result<()> {
    let operations = numbers.map(|number| json!({ "op": "delete", "key": pair(number).0 }));
    let batch = json!({ "operations": Vec::from_iter(operations) });
    http::fetch(server.address, "POST", "/v1/batch", &batch.to_string()).await?;
    Ok(())
}

fn milliseconds(since: Instant) -> f64 {
    since.elapsed().as_secs_f64() * 1000.0
}

fn median(mut samples: Vec<f64>) -> f64 {
    samples.sort_by(f64::total_cmp);
    samples[samples.len() / 2]
}
