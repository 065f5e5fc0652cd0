//! Takes gateways through each fault of each deployment, and compares this build with the last two
//! releases. `RINGLAB_RELEASED_BINARIES` lists the released binaries like `PATH`, oldest first.
//!
//! With `--nocapture`, each test prints its part of the table.

mod deployment;
mod load;
mod results;

use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{env, thread};

use self::deployment::{Deployment, Fault, Layout};
use self::load::Load;
use self::results::{Counts, Runs};
use crate::support::binary;

const RELEASES_MAX: usize = 2;
const RUNS: usize = 3;
const FAULTS: [Fault; 3] = [
    Fault::PlannedFailover,
    Fault::KilledPrimary,
    Fault::LostReplica,
];
const WARM_UP: Duration = Duration::from_secs(1);
/// How long the load continues after a fault begins. A client can fail twice within it.
const FAULT_TIME_MIN: Duration = Duration::from_secs(15);
/// How long it continues after Valkey has recovered.
const RECOVERY_TIME_MIN: Duration = Duration::from_secs(2);

/// The tests take turns, because each runs up to 18 deployments at once.
static TURN: Mutex<()> = Mutex::new(());

#[test]
#[ignore = "release: needs released binaries"]
fn one_server() {
    compare(Layout::OneServer);
}

#[test]
#[ignore = "release: needs released binaries and HAProxy"]
fn a_gateway_beside_each_server() {
    compare(Layout::Sidecars);
}

#[test]
#[ignore = "release: needs released binaries and HAProxy"]
fn a_proxy() {
    compare(Layout::Proxy);
}

#[test]
#[ignore = "release: needs released binaries and HAProxy"]
fn sentinel() {
    compare(Layout::Sentinel);
}

#[test]
#[ignore = "release: needs released binaries"]
fn a_cluster() {
    compare(Layout::Cluster);
}

#[test]
#[ignore = "release: needs HAProxy"]
fn the_manuals_haproxy_never_leads_to_a_restarted_primary() {
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    concurrently(FAULTS, |fault| {
        let mut deployment = Deployment::start(Layout::DocumentedSentinel, &binary(), 2);
        let counts = measure(&mut deployment, fault);
        println!("{fault:?}: {counts:?}");
        assert_eq!(deployment.returns_of_first_primary(), 0, "{fault:?}");
        // Sentinel's planned failover does not pause the old primary, so it can lose writes.
        if fault != Fault::PlannedFailover {
            assert_eq!(
                (counts.lost_writes, counts.stale_reads),
                (0, 0),
                "{fault:?}"
            );
        }
    });
}

/// Runs all builds through each fault at the same time, so that a busy machine affects them alike.
fn compare(layout: Layout) {
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let programs = [releases(), vec![binary()]].concat();
    let mut regressions = Vec::new();
    for fault in FAULTS {
        let run = |w, program: &Path| measure(&mut Deployment::start(layout, program, w), fault);
        let cells = concurrently([1, 2], |w| {
            let repeat =
                |program: &PathBuf| Runs::new(program, concurrently(0..RUNS, |_| run(w, program)));
            (w, concurrently(&programs, repeat))
        });
        for (w, builds) in cells {
            let cell = format!("{layout:?}, {fault:?}, w={w}");
            println!("{cell}");
            builds.iter().for_each(|runs| println!("  {runs}"));
            let (ours, released) = builds.split_last().unwrap();
            let worse = ours.regressions(released).into_iter();
            regressions.extend(worse.map(|finding| format!("{cell}: {finding}")));
        }
    }
    assert!(regressions.is_empty(), "{regressions:#?}");
}

fn releases() -> Vec<PathBuf> {
    let list = env::var_os("RINGLAB_RELEASED_BINARIES").expect("RINGLAB_RELEASED_BINARIES is set");
    let all = Vec::from_iter(env::split_paths(&list));
    all[all.len().saturating_sub(RELEASES_MAX)..].to_vec()
}

fn measure(deployment: &mut Deployment, fault: Fault) -> Counts {
    let load = Load::start(&deployment.url(), deployment.writers(fault));
    thread::sleep(WARM_UP);
    let began = Instant::now();
    deployment.inject(fault, &load);
    thread::sleep(RECOVERY_TIME_MIN.max(FAULT_TIME_MIN.saturating_sub(began.elapsed())));
    load.finish(|| deployment.stored_keys())
}

fn concurrently<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    action: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    thread::scope(|scope| {
        let action = &action;
        let spawn = |item| scope.spawn(move || action(item));
        let threads = Vec::from_iter(items.into_iter().map(spawn));
        Vec::from_iter(threads.into_iter().map(|thread| thread.join().unwrap()))
    })
}
