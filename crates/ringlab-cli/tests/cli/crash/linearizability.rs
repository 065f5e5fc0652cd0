//! Records what concurrent clients see of conditional writes, across kills and membership changes,
//! and checks that the history is linearizable.

pub(crate) mod history;
pub(crate) mod user;

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread;

use fastrand::Rng;

use self::history::{History, Outcome};
use self::user::User;
use super::{DIRECT_GETS, GETS_BY_MESSAGES, Moment, rounds_and_rng, start_change};
use crate::support::{Server, wait_until};

const USERS: usize = 5;
/// The updates before each kill or membership change.
const UPDATES_PER_ROUND: u64 = 60;

#[test]
#[ignore = "slow"]
fn one_process_is_linearizable() {
    run_one_process(GETS_BY_MESSAGES);
}

#[test]
#[ignore = "slow"]
fn one_process_with_direct_gets_is_linearizable() {
    run_one_process(DIRECT_GETS);
}

fn run_one_process(threads: &str) {
    // With the default, a read may return before a quorum has the value that it returns.
    let server = Server::start(&["--set=read-repair=blocking", threads]);
    run(server, &[Moment::Random, Moment::Change, Moment::Change]);
}

mod real_services {
    use super::*;

    #[test]
    #[ignore = "nightly: needs other servers"]
    fn a_gateway_is_linearizable() {
        let valkey = ringlab_testkit::Node::start(&[]);
        run(
            Server::start(&["--backend", &valkey.url()]),
            &[Moment::Random],
        );
    }
}

#[test]
#[ignore = "nightly: slow"]
fn the_checks_reject_unconditional_read_modify_write() {
    let server = Server::start(&[]);
    for is_conditional in [true, false] {
        let (history, key) = (History::default(), is_conditional.to_string());
        let users = [0, 1].map(|id| User::new(id, &server.url, &history));
        users[0].overwrite(&key, false).unwrap();
        let reads = users.each_ref().map(|user| user.read(&key).unwrap());
        for (user, read) in users.iter().zip(&reads) {
            user.replace(&key, read, false, is_conditional).unwrap();
        }
        assert_eq!(history.nonlinearizable_key().is_none(), is_conditional);
        assert_eq!(history.reused_etag().is_none(), is_conditional);
    }
}

fn run(mut server: Server, moments: &[Moment]) {
    let (rounds, mut rng) = rounds_and_rng("linearizability", 6);
    let history = History::default();
    for &moment in moments.iter().cycle().take(rounds) {
        with_users(&server.url.clone(), &history, rng.fork(), || {
            wait_for_updates(&history);
            if let Moment::Change = moment {
                println!("killed during {}", start_change(&server, 3, &mut rng));
            }
            server.kill();
        });
        server.restart();
        if let Moment::Change = moment {
            with_users(&server.url, &history, rng.fork(), || drop(server.settle()));
        }
    }
    with_users(&server.url, &history, rng.fork(), || {
        wait_for_updates(&history);
    });
    check(&history);
}

pub(crate) fn check(history: &History) {
    let outcomes = [Outcome::Stored, Outcome::ConditionFailed, Outcome::Unknown];
    let [stored, failed, unknown] = outcomes.map(|outcome| history.count(&outcome));
    println!("writes: {stored} stored, {failed} with 412, {unknown} with an unknown outcome");
    assert!(stored > 0 && failed > 0);
    if let Some(records) = history.reused_etag() {
        panic!("one ETag succeeded twice:\n{records}");
    }
    if let Some(records) = history.nonlinearizable_key() {
        panic!("this history is not linearizable:\n{records}");
    }
}

fn wait_for_updates(history: &History) {
    let goal = history.updates.load(SeqCst) + UPDATES_PER_ROUND;
    wait_until("the users make progress", || {
        history.updates.load(SeqCst) >= goal
    });
}

/// Runs `action` while users work, each until it loses its connection.
fn with_users(url: &str, history: &History, mut rng: Rng, action: impl FnOnce()) {
    /// Stops the users even if `action` panics.
    struct StopOnDrop<'a>(&'a AtomicBool);
    impl Drop for StopOnDrop<'_> {
        fn drop(&mut self) {
            self.0.store(true, SeqCst);
        }
    }

    let stop = &AtomicBool::new(false);
    thread::scope(|scope| {
        let _guard = StopOnDrop(stop);
        for id in 0..USERS {
            let (user, mut rng) = (User::new(id, url, history), rng.fork());
            scope.spawn(move || {
                while !stop.load(SeqCst) {
                    match user.update(&mut rng) {
                        Err(error) if error.code() == ringlab_client::kv::Code::Network => return,
                        Err(error) => println!("{error:?}"),
                        Ok(()) => {}
                    }
                }
            });
        }
        action();
    });
}
