//! Measures simulator speed relative to real time, alternating between the standard and the
//! profile-guided build.

use std::fs;
use std::path::Path;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::program::Program;
use crate::tools;

const PROGRAM: Program = Program {
    kind: "--example",
    folder: "release/examples",
    name: "crowd",
    training: &[],
};
/// Runs per build. Each run reports several samples.
const RUNS: usize = 12;

/// The samples of one build, as multiples of real time.
struct Speed {
    build: &'static str,
    samples: Vec<u32>,
}

/// Measures both builds and prints their quartiles.
pub(super) fn run(checkout: &Checkout) -> Result<(), Failure> {
    let programs = [PROGRAM.release(checkout)?, PROGRAM.trained(checkout)?];
    let mut speeds = ["usual", "trained"].map(|build| Speed {
        build,
        samples: Vec::new(),
    });
    for _ in 0..RUNS {
        for (program, speed) in programs.iter().zip(&mut speeds) {
            speed.samples.extend(samples(checkout, program)?);
        }
    }
    for speed in &mut speeds {
        speed.samples.sort_unstable();
        println!("{}", speed.summary());
    }
    let json = checkout.path("target/bench/crowd.json");
    let text = speeds.map(|speed| format!("\"{}\": {:?}", speed.build, speed.samples));
    fs::write(&json, format!("{{{}}}\n", text.join(", ")))
        .map_err(|error| Failure::File { path: json, error })
}

fn samples(checkout: &Checkout, program: &Path) -> Result<Vec<u32>, Failure> {
    let mut command = checkout.command(program);
    let output = process::stdout(&mut command).unwrap_or_default();
    let samples: Vec<u32> = output.lines().filter_map(parse_speedup).collect();
    if samples.is_empty() {
        let message = format!("{} printed no measurement", program.display());
        return Err(Failure::Missing(message));
    }
    Ok(samples)
}

/// Parses `50 nodes, ...: 100 s simulated in 0.33 s, 301 times as fast; ...`.
fn parse_speedup(line: &str) -> Option<u32> {
    let (before, _) = line.split_once(" times as fast")?;
    before.rsplit(' ').next()?.parse().ok()
}

impl Speed {
    /// Formats the quartiles. The samples must be sorted.
    fn summary(&self) -> String {
        let at = |quarter: usize| self.samples[(self.samples.len() - 1) * quarter / 4];
        format!(
            "{:<8} {:>4}x real time (median of {}; quartiles {} and {}; best {})",
            self.build,
            at(2),
            self.samples.len(),
            at(1),
            at(3),
            at(4),
        )
    }
}

/// Builds the benchmark for a web worker, with the dashboard's profile.
pub(super) fn for_worker(checkout: &Checkout) -> Result<(), Failure> {
    const PROFILE: &str = "web";
    process::run(
        checkout
            .cargo()
            .args(["build", "--profile", PROFILE])
            .args(["--target", tools::WASM_TARGET, "--target-dir"])
            .arg(checkout.path("target"))
            .args(["--package", "ringlab-sim", PROGRAM.kind, PROGRAM.name]),
    )?;
    let built = format!(
        "target/{}/{PROFILE}/examples/{}.wasm",
        tools::WASM_TARGET,
        PROGRAM.name
    );
    process::run(
        checkout
            .command("wasm-bindgen")
            .args(["--target", "web", "--no-typescript", "--out-dir"])
            .arg(checkout.path("target/bench/crowd"))
            .arg(checkout.path(&built)),
    )
}

#[test]
fn parses_speedup() {
    let line = "50 nodes, 9 events: 100 s simulated in 0.33 s, 301 times as fast; 301204 operations a second";
    assert_eq!(parse_speedup(line), Some(301));
    assert_eq!(parse_speedup("thread 'main' panicked"), None);
}
