//! Takes gateways through each fault of each deployment, with the default settings and with a `w` of 1
//! and 2, and checks what the clients saw against fixed bounds.
//!
//! With `--nocapture`, each test prints its part of the table.

mod bounds;
mod deployment;
mod load;
#[cfg(target_os = "linux")]
mod hosts;
#[cfg(target_os = "linux")]
mod scenarios;

use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use self::deployment::{Deployment, Fault, Layout};
use self::load::{Counts, Load};

const FAULTS: [Fault; 3] = [
    Fault::PlannedFailover,
    Fault::KilledPrimary,
    Fault::LostReplica,
];
/// The gateways' `--backend-w`, which is left out first.
const COLUMNS: [Option<u32>; 3] = [None, Some(1), Some(2)];
const WARM_UP: Duration = Duration::from_secs(2);
/// How long the load continues after a fault begins. A client can fail twice within it.
const FAULT_TIME_MIN: Duration = Duration::from_secs(15);
/// How long it continues after Valkey has recovered.
const RECOVERY_TIME_MIN: Duration = Duration::from_secs(2);

/// The tests take turns, because each runs nine deployments at once.
static TURN: Mutex<()> = Mutex::new(());

#[derive(Clone, Copy, Debug)]
struct Cell {
    layout: Layout,
    fault: Fault,
    w: Option<u32>,
}

#[test]
#[ignore = "release: slow"]
fn one_server() {
    check(Layout::OneServer);
}

#[test]
#[ignore = "release: needs HAProxy"]
fn a_gateway_beside_each_server() {
    check(Layout::Sidecars);
}

#[test]
#[ignore = "release: needs HAProxy"]
fn a_proxy() {
    check(Layout::Proxy);
}

#[test]
#[ignore = "release: needs HAProxy"]
fn sentinel() {
    check(Layout::Sentinel);
}

#[test]
#[ignore = "release: needs HAProxy"]
fn sentinel_with_the_manuals_haproxy() {
    check(Layout::DocumentedSentinel);
}

#[test]
#[ignore = "release: needs HAProxy"]
fn sentinel_with_a_gateway_beside_each_server() {
    check(Layout::SentinelSidecars);
}

#[test]
#[ignore = "release: slow"]
fn a_cluster() {
    check(Layout::Cluster);
}

fn check(layout: Layout) {
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let cells = FAULTS.map(|fault| COLUMNS.map(|w| Cell { layout, fault, w }));
    let results = thread::scope(|scope| {
        let spawn = |&cell| scope.spawn(move || (cell, measure(cell)));
        let threads = Vec::from_iter(cells.as_flattened().iter().map(spawn));
        Vec::from_iter(threads.into_iter().map(|thread| thread.join().unwrap()))
    });
    let mut findings = Vec::new();
    for (cell, counts) in results {
        println!("{cell:?}: {counts:?}");
        let excesses = bounds::excesses(cell, counts);
        findings.extend(excesses.map(|excess| format!("{cell:?}: {excess}")));
    }
    assert!(findings.is_empty(), "{findings:#?}");
}

fn measure(cell: Cell) -> Counts {
    let mut deployment = Deployment::start(cell.layout, cell.w);
    let load = Load::start(&deployment.url(), cell.layout == Layout::Cluster);
    thread::sleep(WARM_UP);
    let began = Instant::now();
    deployment.inject(cell.fault);
    thread::sleep(RECOVERY_TIME_MIN.max(FAULT_TIME_MIN.saturating_sub(began.elapsed())));
    load.await_writes();
    if cell.layout == Layout::DocumentedSentinel {
        let returns = deployment.returns_of_first_primary();
        assert_eq!(returns, 0, "HAProxy has led to a former primary: {cell:?}");
    }
    load.finish(|| deployment.stored_keys())
}
