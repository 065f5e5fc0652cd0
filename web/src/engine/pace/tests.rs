//! Tests of simulation pacing.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;
use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{Request, Step, User};

use super::*;

/// Returns the wall-clock milliseconds that a transfer of `length` takes at 60 frames per second.
fn wall_ms(length: Duration, pace: Pace) -> f64 {
    const FRAME_MS: f64 = 1_000.0 / 60.0;
    let mut pacer = Pacer::default();
    let mut left = length;
    let mut elapsed_ms = 0.0;
    while !left.is_zero() {
        let activity = Activity {
            transfer: Some((2, left)),
            ..Activity::default()
        };
        left = left.saturating_sub(pacer.tick(FRAME_MS, pace, activity));
        elapsed_ms += FRAME_MS;
        assert!(elapsed_ms < 60_000.0, "{length:?} does not end");
    }
    elapsed_ms
}

#[test]
fn change_takes_about_four_seconds() {
    for length in [
        Duration::from_millis(40),
        Duration::from_secs(3),
        Duration::from_secs(7_200),
    ] {
        let normal = wall_ms(length, Pace::Normal);
        assert!(
            (3_000.0..8_000.0).contains(&normal),
            "{length:?}: {normal} ms"
        );
        let fast = wall_ms(length, Pace::Fast);
        assert!(
            (700.0..2_500.0).contains(&fast),
            "{length:?} fast: {fast} ms"
        );
    }
}

#[test]
fn late_frame_is_capped() {
    let activity = Activity {
        transfer: Some((2, Duration::from_secs(40))),
        ..Activity::default()
    };
    let jump = Pacer::default().tick(30_000.0, Pace::Normal, activity);
    assert!(jump <= Duration::from_secs(1), "{jump:?}");
}

#[test]
fn request_duration_depends_on_pace() {
    // The duration of a put within a data centre: a read followed by a write.
    const PUT: Duration = Duration::from_millis(4);
    let activity = Activity {
        pending: true,
        ..Activity::default()
    };
    let frames = |pace| {
        let frame = Pacer::default().tick(16.0, pace, activity);
        PUT.as_micros().div_ceil(frame.as_micros())
    };
    assert!(frames(Pace::Fast) <= 10);
    assert!(frames(Pace::Normal) <= 20, "a few hundred milliseconds");
    assert!(frames(Pace::Slow) > 200, "slow enough to be read");
}

fn at(now: u64) -> Snapshot {
    Snapshot {
        now: Instant(now),
        ..Snapshot::default()
    }
}

#[test]
fn faults_speed_up_time_except_during_requests() {
    let degraded = Activity {
        is_degraded: true,
        ..Activity::default()
    };
    assert!(degraded.is_active());
    let in_a_second = |activity| {
        let mut pacer = Pacer::default();
        let frames = (0..60).map(|_| pacer.tick(1_000.0 / 60.0, Pace::Normal, activity));
        frames.sum::<Duration>()
    };
    assert!(in_a_second(degraded) >= Duration::from_secs(1));
    let requested = Activity {
        pending: true,
        ..degraded
    };
    assert!(in_a_second(requested) < Duration::from_millis(100));
    let waiting = Activity {
        is_request_stalled: true,
        ..requested
    };
    assert!(
        in_a_second(waiting) >= Duration::from_secs(1),
        "a stalled request should reach its deadline quickly"
    );
}

#[test]
fn trace_is_pending_until_all_replicas_reply() {
    let step = |at: u64, what: StepKind| Step {
        at: Instant(at),
        what,
    };
    let mut trace = Trace {
        user: User::Ada,
        fallbacks: Vec::new(),
        id: 1,
        request: Request::Get { key: b"k".to_vec() },
        token: Token(1),
        coordinator: NodeId(1),
        steps: vec![step(
            0,
            StepKind::Ask {
                replicas: vec![NodeId(1), NodeId(2)],
                needed: 1,
            },
        )],
        answer: None,
    };
    let pending = |trace: &Trace, now| Activity::from_snapshot(&at(now), Some(trace)).pending;
    assert!(pending(&trace, 10));
    let reply = StepKind::Reply {
        from: NodeId(1),
        counted: 1,
        needed: 1,
    };
    trace
        .steps
        .extend([step(20, reply), step(21, StepKind::Answer)]);
    assert!(pending(&trace, 30), "one reply is outstanding");
    assert!(
        !pending(&trace, 60_000),
        "the wait for late replies is bounded"
    );
    trace
        .steps
        .push(step(40, StepKind::Late { from: NodeId(2) }));
    assert!(!pending(&trace, 50));
}
