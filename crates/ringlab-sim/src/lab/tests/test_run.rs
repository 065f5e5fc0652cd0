//! Runs of an application's test, and their replay. The npm package's tests cover the API's rules.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::lab::test_run::{FaultKind, TestOptions, TestRun};

fn start_run(seed: u64, faults: &[FaultKind]) -> TestRun {
    TestRun::new(TestOptions::new(seed, 5, faults.to_vec())).unwrap()
}

fn operation(op: OperationKind, value: &str) -> Operation {
    Operation {
        op,
        key: b"cart".to_vec(),
        value: value.into(),
        content_type: Some("text/plain".to_owned()),
        ..Operation::default()
    }
}

fn read() -> Operation {
    operation(OperationKind::Get, "")
}

fn write(value: &str) -> Operation {
    operation(OperationKind::Put, value)
}

fn call(run: &mut TestRun, client: &str, operation: Operation) -> OperationResult {
    run.send(client, vec![operation]).unwrap();
    run.advance(TIME_MAX).unwrap().unwrap().results.remove(0)
}

/// Opens the run's link, after encoding it.
fn replay(run: &TestRun) -> Lab {
    let fragment = run.failure_link(None, "no").to_fragment().unwrap();
    assert!(fragment.starts_with("v4."));
    Lab::open(Link::from_fragment(&fragment).unwrap(), keyspace(0)).unwrap()
}

fn report(lab: &mut Lab) -> TestHistory {
    lab.frame(&Watch::default());
    lab.test_history()
}

#[test]
#[ignore = "long campaign"]
fn a_link_replays_the_same_responses_even_after_rewinding() {
    let mut failures = 0;
    for seed in 0..10 {
        let mut run = start_run(seed, &FaultKind::ALL);
        let mut responses = Vec::new();
        for round in 0..60 {
            let conditional = Operation {
                if_match: Some("*".to_owned()),
                ttl: Some(1),
                ..write("conditional")
            };
            run.send("ada", vec![write(&round.to_string()), read()])
                .unwrap();
            run.send("ben", vec![conditional]).unwrap();
            run.send("ben", vec![operation(OperationKind::List, "")])
                .unwrap();
            let until = run.engine().now() + SECOND / 4;
            responses.extend(std::iter::from_fn(|| run.advance(until).unwrap()));
        }
        let results = responses.iter().flat_map(|response| &response.results);
        failures += results.filter(|result| result.status == 503).count();

        let mut lab = replay(&run);
        // The second seek starts from the checkpoint at ten seconds.
        for target in [at(15), at(12), at(15)] {
            lab.control(Control::Seek(target));
            lab.advance(Duration::ZERO);
        }
        let application = &lab.timeline.run.application;
        let replayed: Vec<_> = (0..)
            .map_while(|index| application.response(index))
            .collect();
        assert_eq!(replayed, responses, "seed {seed}");
        assert!(!report(&mut lab).has_diverged, "seed {seed}");
    }
    assert!(failures > 0);
}

#[test]
fn a_replay_with_another_history_says_so() {
    let mut run = start_run(1, &[]);
    call(&mut run, "ada", write("tea"));
    let mut link = run.failure_link(None, "no");
    link.spec.seed += 1;
    assert!(report(&mut Lab::open(link, keyspace(0)).unwrap()).has_diverged);
}

#[test]
fn only_a_write_over_an_unread_version_is_a_lost_update() {
    let mut run = start_run(1, &[]);
    for (client, operation) in [
        ("ada", write("no read before")),
        ("ben", write("no read before")),
        ("ada", read()),
        ("ben", read()),
        ("ada", write("over what she read")),
        ("ada", write("over her own")),
        ("ben", write("over hers")),
        ("ada", read()),
    ] {
        call(&mut run, client, operation);
    }
    let mut lab = replay(&run);
    let report = report(&mut lab);
    let replaced: Vec<_> = report
        .operations
        .iter()
        .map(|summary| &summary.replaced[..])
        .collect();
    assert_eq!(replaced, [&[][..], &[1], &[], &[], &[2], &[5], &[6], &[]]);
    let (read, lost, write) = (4, 6, 7);
    assert_eq!(
        report.findings(),
        [Finding::LostUpdate { read, lost, write }]
    );
    assert_eq!(
        report.operations[7].found,
        [("over hers".to_owned(), Some(7))]
    );
    assert_eq!(
        lab.test_sequence(8).unwrap().messages.last().unwrap().label,
        "\"over hers\""
    );
}

#[test]
fn a_rebuild_ends_the_calls_in_flight_and_frees_their_keys() {
    let mut run = start_run(1, &[]);
    let exclusive = Operation {
        if_none_match: Some("*".to_owned()),
        ..write("tea")
    };
    run.send("ada", vec![exclusive, write("milk"), read()])
        .unwrap();
    let mut lab = replay(&run);
    let first = Watch {
        operation: Some(1),
        ..Watch::default()
    };
    while lab.frame(&first).test.unwrap().selected.is_none() {
        lab.control(Control::Step);
    }
    lab.then(Command::VirtualNodes(4), 1);
    let operations = lab.test_history().operations;
    assert_eq!(operations[0].error.as_ref().unwrap().code, "timeout");
    assert_eq!(operations[2].found[0].0, "milk");
}

#[test]
fn racing_plain_puts_leave_siblings_only_in_a_cluster_of_processes() {
    let most_siblings = |processes| {
        let counts = (0..30).map(|seed| {
            let mut options = TestOptions::new(seed, 5, Vec::new());
            options.processes = processes;
            let mut run = TestRun::new(options).unwrap();
            run.send("ada", vec![write("tea")]).unwrap();
            call(&mut run, "ben", write("milk"));
            run.advance(TIME_MAX).unwrap();
            call(&mut run, "ada", read()).siblings.len()
        });
        counts.max()
    };
    assert_eq!([false, true].map(most_siblings), [Some(1), Some(2)]);
}

#[test]
fn a_coordinator_that_crashes_fails_its_write_and_frees_the_key() {
    let mut run = start_run(1, &[]);
    let exclusive = Operation {
        if_none_match: Some("*".to_owned()),
        ..write("tea")
    };
    run.send("ada", vec![exclusive, write("milk"), read()])
        .unwrap();
    let mut lab = replay(&run);
    let first = Watch {
        operation: Some(1),
        ..Watch::default()
    };
    let Party::Node(coordinator) = (loop {
        match lab.frame(&first).test.unwrap().selected {
            Some(traced) => break traced.sequence.messages[0].to,
            None => lab.control(Control::Step),
        };
    }) else {
        panic!("a request goes to a node");
    };
    lab.then(Fault::Crash(coordinator), 1);
    let operations = lab.test_history().operations;
    let error = operations[0].error.as_ref().unwrap();
    assert_eq!((error.status, error.may_be_stored), (504, true));
    assert_eq!(operations[2].found[0].0, "milk");
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn a_full_run_still_fits_in_a_file() {
    let mut run = start_run(1, &[]);
    let error = std::iter::repeat_with(|| run.send("ada", vec![read()])).find_map(Result::err);
    assert_eq!(error, Some(LabError::LogFull));
    let link = run.failure_link(None, &"é".repeat(FAILURE_BYTES_MAX));
    assert_eq!(link.to_fragment(), Err(LinkError::TooLong));
    assert_eq!(Link::from_file(&link.to_file().unwrap()), Ok(link));
}

#[test]
fn a_call_over_a_limit_is_refused() {
    let mut run = start_run(1, &[]);
    for (client, operations) in [
        ("ada", 0),
        ("ada", ringlab_core::internal::batch::OPERATIONS_MAX + 1),
        ("", 1),
    ] {
        let sent = run.send(client, vec![read(); operations]);
        assert!(matches!(sent, Err(LabError::OutOfRange { .. })));
    }
}

#[test]
fn the_report_shows_conditions_and_the_values_that_expired() {
    let mut run = start_run(1, &[]);
    let lease = |owner| Operation {
        if_none_match: Some("*".to_owned()),
        ttl: Some(2),
        ..write(owner)
    };
    call(&mut run, "ada", lease("ada"));
    assert_eq!(call(&mut run, "ben", lease("ben")).status, 412);
    run.advance(at(3)).unwrap();
    let etag = call(&mut run, "ben", lease("ben")).etag;
    let renewal = Operation {
        if_match: etag,
        ..write("ben")
    };
    call(&mut run, "ben", renewal);
    run.advance(at(9)).unwrap();

    let operations = report(&mut replay(&run)).operations;
    let facts = operations.iter().map(|operation| {
        let deadline = operation.expires_at.map(|at| at.0 / 1_000_000);
        (
            operation.condition,
            deadline,
            operation.expiry(at(9)).is_some(),
        )
    });
    let absent = Some(WriteCondition::Absent);
    assert_eq!(
        facts.collect::<Vec<_>>(),
        [
            (absent, Some(2), true),
            (absent, None, false),
            (absent, Some(5), false),
            (Some(WriteCondition::Unchanged), None, false),
        ]
    );
}
