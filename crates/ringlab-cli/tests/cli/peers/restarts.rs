//! Graceful stops.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, RwLock};
use std::thread;

use rustix::process::{Signal, kill_process};

use super::processes::Processes;
use crate::support::{Server, wait_until};

#[test]
#[ignore = "nightly: slow"]
fn a_rolling_restart_fails_no_request() {
    let mut cluster = Processes::start(5);
    // Only a request that is lost, and not one that is slow, may fail.
    cluster[1].ok(&["settings", "suspicion-multiplier=32"]);
    let (served, is_done) = (
        Arc::new(AtomicU32::new(0)),
        Arc::new(AtomicBool::new(false)),
    );
    // Like a load balancer, this lets a node's requests finish before it is stopped.
    let targets: Vec<_> = cluster.ids().iter().map(|&id| cluster[id].http()).collect();
    let targets = Arc::new(Vec::from_iter(targets.into_iter().map(RwLock::new)));
    let client = |index: usize| {
        let (targets, served, is_done) = (targets.clone(), served.clone(), is_done.clone());
        thread::spawn(move || {
            while !is_done.load(Relaxed) {
                let path = format!("/v1/keys/{}", served.load(Relaxed));
                let response = targets[index].read().unwrap().send("PUT", &path, "x");
                assert_eq!(response, Some((204, String::new())));
                served.fetch_add(1, Relaxed);
            }
        })
    };
    let clients: Vec<_> = (0..targets.len()).map(client).collect();
    for (id, target) in cluster.ids().into_iter().zip(&*targets) {
        let goal = served.load(Relaxed) + 20;
        wait_until("requests are served", || {
            served.load(Relaxed) >= goal || clients.iter().any(|client| client.is_finished())
        });
        let mut http = target.write().unwrap();
        cluster.stop(id);
        cluster.restart(id, &[]);
        *http = cluster[id].http();
        wait_until("the node is ready", || {
            http.status("GET", "/readyz", "") == Some(200)
        });
    }
    is_done.store(true, Relaxed);
    for client in clients {
        client.join().unwrap();
    }
}

#[test]
#[ignore = "nightly: slow"]
fn during_the_shutdown_delay_only_readiness_fails() {
    let server = Server::start(&["--shutdown-delay=600"]);
    let http = server.http();
    kill_process(server.pid(), Signal::TERM).unwrap();
    wait_until("the node is not ready", || {
        http.status("GET", "/readyz/node", "") == Some(503)
    });
    assert_eq!(http.status("GET", "/healthz", ""), Some(200));
    assert_eq!(http.status("PUT", "/v1/keys/late", "x"), Some(204));
}
