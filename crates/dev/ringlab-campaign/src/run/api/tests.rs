//! Tests that API trials pass, contain every call and fault, and catch a bug for each check.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;

use ringlab_core::internal::api::{Write, Written};
use ringlab_core::internal::protocol::Options;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::Step;
use ringlab_core::store::{Condition, Request};

use super::*;
use crate::checker::Exception;
use crate::fault::NodeIndex;
use crate::oracle::Flaw;
use crate::script::{Keep, MembershipAction};
use crate::trial::{Trial, TrialAction};
use crate::workload::api::{Hooks, Response};
use ringlab_sim::internal::world::fault::Fault;
use ringlab_sim::internal::world::settings::SMALL_SETTINGS;

const SEEDS: u64 = 150;

/// Returns how many of the seeds may use an exception: about half as many again as do.
const fn uses_max(exception: Exception) -> usize {
    match exception {
        Exception::DeclaredRestore => 90,
        Exception::LyingDisk => 35,
        _ => 2,
    }
}

/// Returns whether each kind of call and of disk fault took effect in a run, while it had faults.
fn coverage(run: &Run<'_>) -> Vec<(&'static str, bool)> {
    let calls = || run.api.history().iter();
    let answered =
        |is_match: fn(&Response) -> bool| calls().filter_map(CallRecord::response).any(is_match);
    let succeeded = |is_match: fn(Call) -> bool| {
        calls().any(|call| is_match(call.call) && call.response().is_some())
    };
    let failed = |is_match: fn(Call) -> bool| {
        calls().any(|call| {
            is_match(call.call) && matches!(&call.result, Some(Err(error)) if error.may_be_stored)
        })
    };
    let disks = run
        .cluster
        .nodes()
        .filter_map(|node| run.cluster.disk(node.id()));
    let disks: Vec<_> = disks.map(|disk| disk.borrow().fault_counts()).collect();
    // A step may be skipped, so damage counts for a kind of step only if the trial has no other.
    let damage = run
        .trial
        .steps
        .iter()
        .filter_map(|(_, action)| match action {
            TrialAction::Refill(..) => Some("wipe"),
            TrialAction::Restore { .. } => Some("restore"),
            TrialAction::LoseLog(..) => Some("lost log"),
            _ => None,
        });
    let is_damaged = !run.damaged.is_empty() && run.dead.is_none();
    let damaged_by = |kind| {
        (
            kind,
            is_damaged && damage.clone().all(|other| other == kind),
        )
    };
    vec![
        ("get", succeeded(|call| call == Call::Get)),
        ("confirmation", succeeded(|call| call == Call::Confirm)),
        ("direct get", run.api.direct_reads() > 0),
        ("put", succeeded(|call| matches!(call, Call::Put { .. }))),
        ("delete", succeeded(|call| matches!(call, Call::Delete(_)))),
        (
            "increment",
            succeeded(|call| matches!(call, Call::Increment(_))),
        ),
        (
            "touch",
            answered(|it| matches!(it, Response::Touched(Some(_)))),
        ),
        (
            "watch",
            answered(|it| matches!(it, Response::Read(read) if read.is_change)),
        ),
        (
            "failed increment",
            failed(|call| matches!(call, Call::Increment(_))),
        ),
        (
            "failed touch",
            failed(|call| matches!(call, Call::Touch { .. })),
        ),
        (
            "failed conditional put",
            failed(|call| {
                matches!(
                    call,
                    Call::Put {
                        replaces: Replaces::IfUnchanged,
                        ..
                    }
                )
            }),
        ),
        (
            "low w",
            calls().any(|call| call.quorums.has_low_w && call.response().is_some()),
        ),
        ("change of quorums", run.settings_bounds.changes_quorum()),
        damaged_by("wipe"),
        damaged_by("restore"),
        damaged_by("lost log"),
        ("disk error", disks.iter().any(|disk| disk.errors > 0)),
        ("full disk", disks.iter().any(|disk| disk.full > 0)),
        (
            "flipped bit",
            disks.iter().any(|disk| disk.flipped_bits > 0),
        ),
        (
            "misdirected write",
            disks.iter().any(|disk| disk.misdirected > 0),
        ),
        (
            "skipped sync",
            disks.iter().any(|disk| disk.lying_syncs > 0),
        ),
    ]
}

#[test]
#[ignore = "long campaign"]
fn seeds_pass_and_contain_every_call_and_fault() {
    let (mut covered, mut used) = (BTreeMap::new(), BTreeMap::new());
    for seed in 0..SEEDS {
        let trial = Trial::api_from_seed(seed);
        let mut run = Run::new(&trial, None);
        run.run_safety_phase(&Keep::All);
        for (name, is_covered) in coverage(&run) {
            *covered.entry(name).or_insert(0) += usize::from(is_covered);
        }
        run.run_liveness_phase();
        assert_eq!(
            run.verdict().violations,
            [],
            "replay: cargo xtask sim --api --seed {seed}"
        );
        for &exception in run.findings.exceptions() {
            *used.entry(exception).or_insert(0) += 1;
        }
    }
    assert!(covered.values().all(|&seeds| seeds >= 3), "{covered:?}");
    for (exception, seeds) in used {
        assert!(
            seeds <= uses_max(exception),
            "{seeds} seeds use {exception:?}, which may be hiding a bug"
        );
    }
}

#[test]
fn a_seed_repeats_its_history() {
    let history = || Trial::api_from_seed(1).run(&Keep::All).history;
    assert_eq!(history(), history());
}

/// A delete with a context replaces the renewal of a touch whose seal has reached one replica.
#[test]
fn a_watch_keeps_what_it_reports_beside_a_replaced_renewal() {
    let keep: Keep = "18,28-29,62,66,83,87,89-90,94,118".parse().unwrap();
    assert_eq!(Trial::api_from_seed(5_209_964).run(&keep).violations, []);
}

/// Two increments fail, each after reaching a different replica. A touch then reads the first one's
/// value, and fails too. The counter must still have only one value.
#[test]
fn a_failed_touch_does_not_keep_a_fenced_value_as_a_sibling() {
    let keep: Keep = "28-29,32-33,36,43-45,55-56".parse().unwrap();
    assert_eq!(Trial::api_from_seed(5_307_835).run(&keep).violations, []);
}

/// W rises from 2 to 3 while a confirmation waits for its turn, and later gets read one replica.
#[test]
fn a_confirmation_has_the_w_of_its_coordinator() {
    let keep = "51-54,60-61,85-87,89,94,100,103,124,130-131,133-134,250,254";
    let keep: Keep = keep.parse().unwrap();
    assert_eq!(Trial::api_from_seed(10_008_268).run(&keep).violations, []);
}

fn three_nodes() -> Trial {
    let mut trial = Trial::api_from_seed(0);
    (trial.setup.nodes, trial.setup.settings) = (3, SMALL_SETTINGS);
    trial
}

fn wait(run: &mut Run<'_>) {
    run.run_until(run.cluster.now() + Duration::from_secs(3));
}

#[test]
fn a_watch_reads_again_when_its_key_is_transferred() {
    let trial = three_nodes();
    let mut run = Run::new(&trial, None);
    for call in [PUT, Call::Watch] {
        run.call_api(ApiKey::Session(0), call);
        wait(&mut run);
    }
    let before = run.api.history().len();
    run.operator
        .request_change(MembershipAction::Replace(NodeIndex(1)), &mut run.cluster);
    wait(&mut run);
    assert!(run.cluster_state().layout.reads().node(NodeId(3)).is_some());
    let reads = &run.api.history()[before..];
    assert!(!reads.is_empty(), "the watch did not hear of the transfer");
    assert!(reads.iter().all(|call| !call.read().unwrap().is_change));
}

/// After its own disk has timed out, a coordinator has another replica store each put first. It then
/// cannot see the other puts in flight, so they must take turns or they would become siblings.
#[test]
fn racing_puts_overwrite_each_other_after_a_stall() {
    let trial = three_nodes();
    let mut run = Run::new(&trial, None);
    let key = ApiKey::Session(0);
    wait(&mut run);
    run.cluster
        .stall_disks(run.cluster.now() + Duration::from_millis(2500));
    for calls in [&[PUT][..], &[PUT; 3], &[Call::Get]] {
        for &call in calls {
            run.call_api(key, call);
        }
        wait(&mut run);
    }
    let [stalled, racing @ .., get] = run.api.history() else {
        panic!("five calls were made");
    };
    assert!(stalled.response().is_none(), "{stalled:?}");
    assert!(racing.iter().all(|put| put.response().is_some()));
    assert_eq!(get.found().unwrap().len(), 1, "{get:?}");
}

/// The write is on a majority of the old replicas, but a change may end without copying it.
#[test]
fn a_watch_reports_no_write_that_the_new_replicas_lack() {
    let trial = three_nodes();
    let mut run = Run::new(&trial, None);
    let key = ApiKey::Session(0);
    wait(&mut run);
    let one_replica = [Setting::N, Setting::R, Setting::W].map(|setting| (setting, 1));
    run.operator
        .request_settings(&one_replica, &mut run.cluster);
    let deadline = run.cluster.now() + Duration::from_secs(1);
    while !run
        .cluster
        .nodes()
        .all(|node| node.layout().unwrap().stage().step == Step::Announced)
    {
        assert!(run.cluster.step(deadline), "the change was not announced");
    }
    let new_owner = run
        .cluster_state()
        .layout
        .reads()
        .primary(key.key().token())
        .unwrap();
    run.next_supervision = None;
    run.cluster.inject(Fault::Crash(new_owner));
    for call in [PUT, Call::Get, Call::Watch] {
        run.call_api(key, call);
        wait(&mut run);
    }
    let [put, get, watch, ..] = run.api.history() else {
        panic!("three calls were made");
    };
    assert!(put.has_failed_with(Code::QuorumUnreachable), "{put:?}");
    assert!(get.found().unwrap()[0].bytes == "0", "{get:?}");
    assert!(watch.has_failed_with(Code::QuorumUnreachable), "{watch:?}");

    run.cluster.inject(Fault::Restart(new_owner));
    wait(&mut run);
    assert!(run.api.history().last().unwrap().read().is_some());
}

/// Puts a value and touches it, while one replica misses the calls from `first_missed` on. Once the
/// first deadline has passed, reads only that replica, and puts another value with that context.
fn put_after_stale_get(run: &mut Run<'_>, first_missed: usize) {
    let key = ApiKey::Session(0);
    let put = |ttl, replaces| Call::Put { ttl, replaces };
    run.next_supervision = None;
    for (index, call) in [put(8, Replaces::Current), TOUCH].into_iter().enumerate() {
        if index == first_missed {
            run.cluster.inject(Fault::Crash(NodeId(0)));
        }
        wait(run);
        run.call_api(key, call);
        wait(run);
    }
    let others = [1, 2].map(NodeId);
    others
        .into_iter()
        .for_each(|node| run.cluster.inject(Fault::Crash(node)));
    run.cluster.inject(Fault::Restart(NodeId(0)));
    wait(run);
    let mut one = Quorums::default();
    (one.asked.r, one.has_low_r) = (Some(1), true);
    run.call_api_with(key, Call::Get, one);
    wait(run);
    assert_eq!(run.api.history()[2].found(), Some(&[][..]));
    for node in others {
        run.cluster.inject(Fault::Restart(node));
    }
    for call in [put(LONG_TTL_SECONDS, Replaces::LastRead), Call::Get] {
        wait(run);
        run.call_api(key, call);
    }
}

#[test]
fn a_context_that_missed_a_touch_replaces_the_value() {
    let trial = three_nodes();
    let mut run = Run::new(&trial, None);
    put_after_stale_get(&mut run, 1);
    wait(&mut run);
    assert_eq!(run.api.history()[4].found().unwrap().len(), 1);
    assert_eq!(run.verdict().violations, []);
}

#[test]
fn catches_a_context_that_replaces_a_value_whose_put_it_missed() {
    let trial = three_nodes();
    let mut run = Run::new(&trial, None);
    put_after_stale_get(&mut run, 0);
    run.api.hooks.on_read = |found| found.objects.retain(|object| object.bytes != "0");
    wait(&mut run);
    let violations = run.verdict().violations;
    assert!(
        violations[0].what.contains("0 is missing"),
        "{violations:?}"
    );
}

/// Injects a bug into the simulated server, and asserts that some seed then reports a violation whose
/// message contains `evidence`.
fn assert_caught(evidence: &str, inject: fn(&mut Hooks)) {
    assert_caught_among(0..SEEDS, evidence, inject);
}

/// Like [`assert_caught`], with the seeds that have outages of a key's replicas.
fn assert_caught_in_outages(evidence: &str, inject: fn(&mut Hooks)) {
    assert_caught_among((5..10 * SEEDS).step_by(6), evidence, inject);
}

fn assert_caught_among(
    mut seeds: impl Iterator<Item = u64>,
    evidence: &str,
    inject: fn(&mut Hooks),
) {
    let is_caught = seeds.any(|seed| {
        let trial = Trial::api_from_seed(seed);
        let mut run = Run::new(&trial, None);
        inject(&mut run.api.hooks);
        let violations = run.execute(&Keep::All).violations;
        violations.iter().any(|it| it.what.contains(evidence))
    });
    assert!(is_caught, "no seed reports `{evidence}`");
}

#[test]
#[ignore = "nightly: long campaign"]
fn catches_each_effect_of_a_failed_write_without_fencing() {
    for evidence in [
        "the counter has siblings",
        "conditional writes became siblings",
    ] {
        assert_caught(evidence, |hooks| hooks.has_fencing = false);
    }
    for evidence in ["did not keep the deadline", "which had gone"] {
        assert_caught_among(0..20 * SEEDS, evidence, |hooks| hooks.has_fencing = false);
    }
}

#[test]
fn catches_a_wrong_value_in_a_get_even_after_a_disk_has_lost_data() {
    for (key, write, has_lost_data, evidence) in [
        (
            ApiKey::Counter(0),
            Call::Increment(1),
            false,
            "counted too much",
        ),
        (
            ApiKey::Counter(0),
            Call::Increment(1),
            true,
            "no increments add up",
        ),
        (ApiKey::Session(0), PUT, true, "never put"),
    ] {
        let trial = three_nodes();
        let mut run = Run::new(&trial, None);
        run.api_checker.has_lost_data = has_lost_data;
        run.api.hooks.on_read = |found| {
            for object in &mut found.objects {
                object.bytes = "7".into();
            }
        };
        for call in [write, Call::Get] {
            run.call_api(key, call);
            wait(&mut run);
        }
        let violations = run.verdict().violations;
        assert!(violations[0].what.contains(evidence), "{violations:?}");
    }
}

#[test]
fn catches_a_confirmation_that_is_a_plain_read() {
    assert_caught_among((3..10 * SEEDS).step_by(5), "had confirmed", |hooks| {
        hooks.on_confirm = |request| Request::get(request.command().key().clone());
    });
}

#[test]
fn catches_a_failed_increment_that_is_acknowledged() {
    assert_caught("lost an increment", |hooks| {
        hooks.on_updated = |result| {
            if result.is_err() {
                *result = Ok(Written::default());
            }
        }
    });
}

#[test]
#[ignore = "slow"]
fn catches_a_failed_increment_that_is_repeated() {
    assert_caught("counted too much", |hooks| {
        hooks.on_updated = |result| {
            if result.as_ref().is_err_and(|error| error.may_be_stored) {
                *result = Err(Code::PreconditionFailed.error("try again"));
            }
        }
    });
}

#[test]
fn catches_a_refused_increment_that_counts() {
    assert_caught("counted too much", |hooks| {
        hooks.on_updated = |result| {
            if let Err(error) = result {
                error.may_be_stored = false;
            }
        }
    });
}

#[test]
fn catches_an_increment_that_moves_the_deadline() {
    assert_caught("did not keep the deadline", |hooks| {
        hooks.on_update = |write| {
            if let Some(object) = &mut write.object {
                object.expires_at = object.expires_at.map(|deadline| deadline - 1);
            }
        }
    });
}

#[test]
#[ignore = "slow"]
fn catches_a_touch_that_ends_early() {
    assert_caught("too early a deadline", |hooks| {
        hooks.on_update = |write| write.ttl = write.ttl.map(|ttl| ttl / 2)
    });
    assert_caught("is missing", |hooks| {
        hooks.on_update = |write| {
            if write.key.starts_with(b"session") {
                write.ttl = Some(Duration::from_millis(100));
            }
        }
    });
}

#[test]
fn catches_a_touch_that_changes_the_content_type() {
    assert_caught("never put", |hooks| {
        hooks.on_update = |write| {
            if let Some(object) = &mut write.object {
                object.content_type.clear();
            }
        }
    });
}

fn store_as_put(write: &mut Write) {
    let mut put = Write::replacing(write.key.clone(), write.object.take(), write.quorum);
    (put.ttl, put.condition) = (write.ttl, write.condition.take());
    *write = put;
}

/// The write keeps its condition, so only an old context or a failure can expose it.
#[test]
fn catches_a_touch_that_is_not_a_renewal() {
    assert_caught("replaced or deleted", |hooks| {
        hooks.on_update = store_as_put
    });
}

#[test]
#[ignore = "nightly: runs seeds until one fails"]
fn catches_a_failed_touch_whose_fence_takes_a_watch_backwards() {
    assert_caught_in_outages("went backwards", |hooks| hooks.on_update = store_as_put);
}

#[test]
#[ignore = "nightly: runs seeds until one fails"]
fn catches_a_fence_that_drops_a_write_with_one_copy() {
    assert_caught_in_outages("has been erased", |hooks| hooks.hides_low_w = true);
}

#[test]
#[ignore = "nightly: runs seeds until one fails"]
fn catches_an_epoch_that_goes_back() {
    assert_caught_in_outages("does not see the write", |hooks| {
        hooks.recovers_epoch = false
    });
}

#[test]
#[ignore = "nightly: runs seeds until one fails"]
fn catches_a_get_that_always_confirms_an_expiry() {
    assert_caught("a get wrote", |hooks| {
        hooks.on_get =
            |get| Request::delete(get.command().key().clone()).with_condition(Condition::Absent)
    });
}

#[test]
fn catches_a_value_that_vanishes_and_returns() {
    static READS: AtomicU32 = AtomicU32::new(0);
    assert_caught("had gone", |hooks| {
        hooks.on_read = |found| {
            if READS.fetch_add(1, Relaxed).is_multiple_of(5) {
                found.objects.clear();
            }
        }
    });
}

/// The checkers let a renewal vanish, but only beside a write that has replaced its origin.
#[test]
fn catches_a_replica_that_drops_a_renewal() {
    let trial = Trial::api_from_seed(0);
    let mut run = Run::new(&trial, None);
    let key = ApiKey::Session(1);
    let [original, renewed] = [PUT, TOUCH].map(|call| {
        run.call_each_key(&[], &[call]);
        let mut gets = run.read_api_keys();
        let get = gets.find(|&get| run.api.history()[get].key == key).unwrap();
        run.api.history()[get].read().unwrap().record.clone()
    });
    let history = run.oracle.history(&key.key()).unwrap();
    let renewal = renewed.versions()[0].dot;
    assert!(history.flaws(&original).contains(&Flaw::Lost(1)));
    assert_eq!(history.unseen(history.acknowledged(), &original), [1]);
    assert!(!history.is_ended_renewal(renewal, &renewed));
    assert!(!history.ends_renewal(renewal));
}

#[test]
#[ignore = "slow"]
fn catches_a_watch_that_reads_one_replica() {
    assert_caught("went backwards", |hooks| {
        hooks.on_watch = |request| {
            request.with_options(Options {
                r: Some(1),
                ..Options::default()
            })
        }
    });
}

#[test]
fn catches_a_watch_that_hears_of_no_writes() {
    assert_caught("missed the change", |hooks| hooks.reports_writes = false);
}

#[test]
#[ignore = "slow"]
fn catches_a_watch_that_reports_tombstones() {
    assert_caught("invented a change", |hooks| {
        hooks.on_read = |found| {
            found.etag.get_or_insert_with(|| found.context.clone());
        }
    });
}

#[test]
fn catches_writes_of_one_key_with_different_coordinators() {
    assert_caught("left siblings", |hooks| {
        hooks.route = |_, id| NodeId(id.number as u32 % 3)
    });
}

#[test]
#[ignore = "slow"]
fn catches_a_direct_get_that_does_not_check_for_unsynced_data() {
    assert_caught("has not synced", |hooks| {
        hooks.look = |node, key, _| node.cell(key)
    });
}

#[test]
fn catches_calls_that_keep_failing() {
    assert_caught("after the faults had ended", |hooks| {
        hooks.on_update = |write| write.quorum.w = Some(7)
    });
}
