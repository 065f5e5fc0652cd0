//! Stepping, seeking, branching and the limits on memory.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn acting_in_the_past_starts_a_branch_and_keeps_the_original() {
    let mut lab = lab(10);
    let original = lab.wait(25);
    lab.control(Control::Seek(at(12)));
    let branched = lab.then(Fault::Crash(NodeId(3)), 10);
    let label = "Crash node-3".to_owned();
    assert_eq!(
        branched.branches[1],
        BranchInfo {
            id: 2,
            label,
            start: at(12),
            end: at(22)
        }
    );
    assert_eq!(
        lab.frame(&Watch {
            overlay: Some(1),
            ..Watch::default()
        })
        .overlay,
        original.series
    );

    for expected in [original, branched] {
        let frame = lab.then(Control::Switch(expected.branch), 0);
        assert_eq!(frame.snapshot.history, expected.snapshot.history);
        assert_eq!(frame.series, expected.series);
    }
}

#[test]
fn a_link_and_a_saved_timeline_restore_every_branch() {
    let mut lab = lab(10);
    lab.wait(2);
    let original = lab.then(add_node(), 2);
    assert_eq!(lab.saved_timeline(), None);
    lab.then(Control::Seek(at(3)), 0);
    let branched = lab.then(Fault::Crash(NodeId(3)), 2);
    lab.then(Control::Seek(at(1)), 0);

    let saved = lab.saved_timeline().unwrap();
    let mut restored = open(lab.link());
    restored.restore_timeline(saved.clone());
    let watch = Watch {
        overlay: Some(1),
        ..Watch::default()
    };
    let [before, after] = [&mut lab, &mut restored].map(|lab| {
        let frame = lab.frame(&watch);
        let charts = (frame.series, frame.overlay);
        (frame.snapshot.history, frame.branch, frame.branches, charts)
    });
    assert_eq!(before, after);
    for expected in [original, branched] {
        let frame = restored.then(Control::Switch(expected.branch), 0);
        assert_eq!(frame.snapshot.history, expected.snapshot.history);
    }
    restored.then(Control::Seek(at(1)), 0);
    assert_eq!(restored.then(add_node(), 0).branch, 3);

    let mut other = open(restored.link());
    other.restore_timeline(saved);
    assert_eq!(other.wait(0).branches.len(), 1);
}

#[test]
fn a_saved_timeline_keeps_what_was_undone_and_what_waits() {
    let restore = |lab: &Lab| {
        let mut restored = open(lab.link());
        restored.restore_timeline(lab.saved_timeline().unwrap());
        restored
    };
    let mut lab = lab(0);
    lab.then(Fault::Crash(NodeId(3)), 1);
    lab.then(add_node(), 1);
    let queued = lab.then(Command::VirtualNodes(2), 1).queued;
    assert!(!queued.is_empty());
    assert_eq!(restore(&lab).wait(0).queued, queued);

    for _ in 0..3 {
        lab.then(Control::Undo { keep: 0 }, 0);
    }
    let mut restored = restore(&lab);
    for _ in 0..3 {
        let [before, after] = [&mut lab, &mut restored].map(|lab| {
            let frame = lab.then(Control::Redo, 1);
            (frame.snapshot.history, frame.undoable, frame.redoable)
        });
        assert_eq!(before, after);
    }
}

#[test]
fn a_branch_that_makes_room_is_named_until_the_next_action() {
    let mut lab = lab(0);
    lab.wait(20);
    for second in (1..=8).rev() {
        lab.then(Control::Seek(at(second)), 0);
        let notices = lab.then(Fault::Crash(NodeId(3)), 1).notices;
        assert_eq!(notices.concat().contains("1 (Original)"), second == 1);
    }
    assert!(lab.then(Fault::Heal, 1).notices.is_empty());
}

#[test]
fn playing_from_the_past_repeats_the_actions_and_keeps_the_charts() {
    let mut lab = lab(10);
    lab.wait(2);
    let end = lab.then(add_node(), 2);
    let rewound = lab.then(Control::Seek(at(1)), 0);
    assert_eq!(
        (rewound.health.nodes, rewound.end, rewound.series),
        (8, at(4), end.series)
    );
    assert_eq!(lab.wait(3).snapshot.history, end.snapshot.history);
}

#[test]
fn rejected_controls_leave_no_trace() {
    let mut lab = lab(10);
    lab.wait(2);
    lab.control(Control::Seek(at(1)));
    lab.control(Fault::Crash(NodeId(99)));
    lab.control(Action::Slow(NodeId(0), 5));
    lab.control(Action::PacketLoss(101));
    let frame = lab.then(Control::Switch(5), 0);
    assert_eq!(frame.snapshot.refusals.len(), 2);
    assert_eq!(
        frame.errors[0].to_string(),
        "the packet loss in percent is 101; it must be from 0 to 100"
    );
    assert_eq!(frame.errors[1], LabError::NoSuchBranch(5));
    assert_eq!((frame.branches.len(), lab.link().actions.len()), (1, 0));
}

#[test]
fn a_seek_reports_progress_and_can_be_cancelled() {
    let mut lab = lab(10);
    lab.control(Control::Seek(at(1_000)));
    let [first, second] = [(); 2].map(|()| {
        lab.poll(Poll::default(), || false)
            .seeking
            .unwrap()
            .fraction
    });
    assert!(0.0 < first && first < second && second < 0.01);
    let now = lab.engine().now();
    let frame = lab.then(Control::CancelSeek, 0);
    assert_eq!((frame.seeking, frame.snapshot.now), (None, now));
}

#[test]
fn a_step_delivers_one_message() {
    let mut lab = lab(0);
    // Let the messages that nodes send when they start arrive.
    lab.advance(Duration::from_millis(20));
    let sent = lab.then(get(User::Ada, "key-1"), 0).sequence.unwrap();
    assert_eq!(sent.messages[0].delivery, Delivery::InFlight);
    let stepped = lab.then(Control::Step, 0);
    assert_eq!(
        stepped.sequence.unwrap().messages[0].delivery,
        Delivery::Arrived(stepped.snapshot.now)
    );
}

#[test]
#[ignore = "nightly: long campaign"]
fn a_long_run_has_bounded_series_and_evenly_thinned_checkpoints() {
    let mut lab = open(start(1, &[(Setting::Gossip, 0), (Setting::AntiEntropy, 0)]));
    let frame = lab.wait(3_600);
    assert_eq!(frame.total(|sample| sample.ok), 3_600);
    let samples = frame.series.unwrap().samples;
    assert_eq!(
        (samples.len(), samples[0].start, samples[300].start),
        (600, at(0), at(3_300))
    );
    assert!(samples.is_sorted_by(|a, b| a.start + a.length == b.start));

    let mut starts = Vec::new();
    for target in (0..360).rev().map(|tens| at(10 * tens + 9)) {
        lab.control(Control::Seek(target));
        assert!(target - lab.engine().now() < 120 * SECOND, "{target:?}");
        starts.push(lab.engine().now());
    }
    starts.dedup();
    assert!(starts.len() <= 65);
}

#[test]
fn a_ninth_branch_replaces_the_least_recently_visited() {
    let mut lab = lab(0);
    lab.wait(2);
    for delay in 1..=8 {
        lab.control(Control::Switch(1));
        lab.control(Control::Seek(at(1)));
        lab.then(Action::Delay(delay), 0);
    }
    assert!(
        lab.wait(0)
            .branches
            .iter()
            .map(|branch| branch.id)
            .eq([1, 3, 4, 5, 6, 7, 8, 9])
    );
}

#[test]
fn a_full_log_is_cleared_without_losing_the_cluster() {
    let mut lab = lab(0);
    lab.then(add_node(), 1);
    lab.then(put(User::Ada, "cart", "tea"), 1);
    for _ in 2..ACTIONS_MAX {
        lab.control(Action::Delay(0));
    }
    assert_eq!(lab.then(Action::Delay(1), 0).errors, [LabError::LogFull]);
    let spec = lab.spec();
    lab.control(Control::ClearHistory);
    assert_eq!(lab.then(Action::Delay(1), 0).impairments.delay_ms, 1);
    assert_eq!(lab.link().spec, *spec);
}

#[test]
fn large_sections_are_sent_only_when_they_change() {
    let mut lab = lab(10);
    lab.wait(2);
    let mut seen = lab.then(add_node(), 12).snapshot.revisions;
    let mut sections_at = |seconds| {
        lab.control(Control::Seek(at(seconds)));
        let frame = lab.poll(
            Poll {
                seen,
                ..Poll::default()
            },
            || true,
        );
        seen = frame.snapshot.revisions;
        (
            frame.ownership.map(|ring| ring.points.len()),
            frame.series.is_some(),
        )
    };
    assert_eq!(sections_at(14), (None, false));
    assert_eq!(sections_at(15), (None, true));
    assert_eq!(sections_at(11), (None, false));
    assert_eq!(sections_at(1).0, Some(64));
    assert_eq!(sections_at(11).0, Some(72));
}

#[test]
fn running_to_a_reply_leaves_a_change_unfinished() {
    let mut lab = lab(0);
    lab.control(add_node());
    lab.control(get(User::Ada, "key-1"));
    let frame = lab.then(Control::RunToReply, 0);
    assert!(frame.user_requests[0].answer.is_some() && frame.snapshot.transfer.is_some());
}
