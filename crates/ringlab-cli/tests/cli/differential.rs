//! Sends the same programs to a real server and to the simulation behind `ringlab/testing`.

mod targets;
mod programs;
mod concurrent;

use std::collections::BTreeSet;

use self::programs::{Call, Reuse};
use self::targets::{Answer, RealServer, Simulation, Target};

/// With every write on every replica, no answer depends on which replica is the fastest.
const SETTINGS: &[(&str, &str)] = &[("w", "3")];
const SEEDS: u64 = 12;

#[test]
fn random_sequential_programs_get_the_same_answers() {
    let mut server = RealServer::start(SETTINGS);
    let mut statuses = BTreeSet::new();
    for seed in 1..=SEEDS {
        statuses.extend(compare(&mut server, seed, &programs::random(seed)));
    }
    assert_eq!(
        statuses,
        [200, 204, 300, 400, 404, 409, 412, 413, 414].into()
    );
}

#[test]
#[ignore = "nightly: large input"]
fn both_stop_at_the_same_number_and_size_of_siblings() {
    let mut server = RealServer::start(SETTINGS);
    for (bytes, allowed) in [(1, 100), (1_000_000, 8)] {
        let statuses = compare(&mut server, 1, &programs::siblings(bytes, allowed + 2));
        let expected = [vec![404], vec![204; allowed], vec![409; 2]].concat();
        assert_eq!(statuses, expected, "siblings of {bytes} bytes");
    }
}

#[test]
#[ignore = "nightly: large input"]
fn both_stop_reading_when_the_response_of_a_batch_is_full() {
    let statuses = compare(
        &mut RealServer::start(SETTINGS),
        1,
        &programs::large_batch(),
    );
    let expected = [vec![204], vec![200; 12], vec![413; 5]].concat();
    assert_eq!(statuses, expected);
}

/// Runs a program on the server and on a new simulation, and returns the status of each operation.
fn compare(server: &mut RealServer, seed: u64, program: &[Call]) -> Vec<u16> {
    let real = run(server, program);
    let simulated = run(&mut Simulation::start(seed, SETTINGS), program);
    let steps = program.iter().flatten();
    assert_eq!(real.len(), simulated.len());
    for (index, (step, (real, simulated))) in steps.zip(real.iter().zip(&simulated)).enumerate() {
        assert_eq!(
            real.comparable(server.is_gateway),
            simulated.comparable(server.is_gateway),
            "the server (left) and the simulation differ in seed {seed}, step {index}: {step}"
        );
    }
    real.iter().map(|answer| answer.status).collect()
}

fn run(target: &mut impl Target, program: &[Call]) -> Vec<Answer> {
    let mut answers: Vec<Answer> = Vec::new();
    for call in program {
        let operations = call.iter().map(|step| {
            let mut operation = step.operation.clone();
            match step.reuse {
                None => {}
                Some(Reuse::Context(index)) => operation.context = answers[index].context.clone(),
                Some(Reuse::ETag(index, pattern)) => {
                    let etag = answers[index].etag.as_ref();
                    operation.if_match = etag.map(|etag| pattern.replace("{}", etag));
                }
            }
            operation
        });
        answers.extend(target.call(operations.collect()));
    }
    answers
}

mod real_services {
    use ringlab_testkit::Cluster;

    use super::*;

    #[test]
    #[ignore = "nightly: needs other servers"]
    fn a_gateway_to_a_valkey_cluster_gives_the_same_answers_to_programs_without_siblings() {
        let cluster = Cluster::start();
        let mut gateway = RealServer::gateway(&cluster.url());
        let mut statuses = BTreeSet::new();
        for seed in 1..=SEEDS {
            let program = programs::without_siblings(programs::random(seed));
            statuses.extend(compare(&mut gateway, seed, &program));
        }
        assert_eq!(statuses, [200, 204, 400, 404, 409, 412, 413, 414].into());
        concurrent::check_server(&gateway);
    }
}
