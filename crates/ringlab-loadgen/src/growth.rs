//! How one node's restart, memory and ordered pages grow with ten times the keys.

use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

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
    let small = measure(sizes[0], options).await?;
    let large = measure(sizes[1], options).await?;
    println!("\n| One node | {} keys | {} keys |", sizes[0], sizes[1]);
    println!("|---|--:|--:|");
    for ((name, goal), (small, large)) in FIGURES.into_iter().zip(small.into_iter().zip(large)) {
        println!("| {name} | {small:.2} | {large:.2} |");
        report.target(format!("{name}: growth"), Goal::AtMost(goal), large / small);
    }
    Ok(())
}

/// Fills one node with this many keys, and returns the measurements in the order of [`FIGURES`].
async fn measure(keys: u64, options: &Options) -> Result<[f64; 6]> {
    let directory = tempfile::tempdir_in(&options.directory)?;
    let peak = |server: &Server| server.peak_megabytes().context("memory needs Linux");
    let mut server = servers::ringlab(&options.binary, 1, directory.path()).await?;
    load::fill_in_batches(Endpoint::Ringlab(server.address), 0..keys + PAGE_KEYS).await?;
    let (mut restarts, mut under_load, mut starting) = (Vec::new(), 0f64, 0f64);
    for _ in 0..options.rounds {
        let wait = load::wait(options.duration);
        load::during(&server.alone(), Workload::Mixed, keys, wait).await?;
        under_load = under_load.max(peak(&server)?);
        // This sends SIGKILL.
        drop(server);
        let start = Instant::now();
        server = restart(&options.binary, directory.path()).await?;
        restarts.push(milliseconds(start));
        starting = starting.max(peak(&server)?);
    }
    let mut pages = Vec::new();
    for start in (0..PAGES).map(|_| fastrand::u64(..keys)) {
        pages.push(read_page(&server, start, start).await?);
    }
    delete_first(&server, options.keys).await?;
    let mut behind = Vec::new();
    for _ in 0..PAGES {
        behind.push(read_page(&server, 0, options.keys).await?);
    }
    let first_behind = behind[0];
    let [restart, page, behind] = [restarts, pages, behind].map(median);
    Ok([restart, under_load, starting, page, first_behind, behind])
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

async fn delete_first(server: &Server, count: u64) -> Result<()> {
    for start in (0..count).step_by(DELETES_PER_BATCH) {
        let numbers = (start..count).take(DELETES_PER_BATCH);
        let operations = numbers.map(|number| json!({ "op": "delete", "key": pair(number).0 }));
        let batch = json!({ "operations": Vec::from_iter(operations) });
        http::fetch(server.address, "POST", "/v1/batch", &batch.to_string()).await?;
    }
    Ok(())
}

fn milliseconds(since: Instant) -> f64 {
    since.elapsed().as_secs_f64() * 1000.0
}

fn median(mut samples: Vec<f64>) -> f64 {
    samples.sort_by(f64::total_cmp);
    samples[samples.len() / 2]
}
