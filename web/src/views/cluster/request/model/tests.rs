//! Tests of the trace's view model.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{Request, Setting, Step, UndoAction};

use ringlab_sim::internal::engine::protocol::User;

use super::*;
use crate::views::cluster::summary::tests::report;

fn trace_at(at: u64) -> Trace {
    Trace {
        user: User::Ada,
        fallbacks: Vec::new(),
        id: 1,
        request: Request::Get { key: b"k".to_vec() },
        token: Token(1),
        coordinator: NodeId(0),
        steps: vec![Step {
            at: Instant(at),
            what: StepKind::Ask {
                replicas: vec![NodeId(1)],
                needed: 1,
            },
        }],
        answer: None,
    }
}

#[test]
fn layout_change_outdates_trace() {
    let during = ChangeReport {
        began: Instant(100),
        ended: None,
        ..report()
    };
    let after = ChangeReport {
        ended: Some(Instant(200)),
        ..during.clone()
    };
    assert!(is_current(&trace_at(50), None));
    assert!(!is_current(&trace_at(50), Some(&during)));
    assert!(
        is_current(&trace_at(150), Some(&during)),
        "old and new owners"
    );
    assert!(
        !is_current(&trace_at(150), Some(&after)),
        "only the new ones"
    );
    assert!(is_current(&trace_at(250), Some(&after)));
    // Only the latest change is known, and a node may have joined before W was set.
    let quorum = ChangeReport {
        action: UndoAction::Set(Setting::W, 3),
        ..after
    };
    assert!(!is_current(&trace_at(50), Some(&quorum)));
}

#[test]
fn trace_without_replicas_is_current() {
    let trace = Trace {
        steps: Vec::new(),
        ..trace_at(0)
    };
    assert!(is_current(&trace, Some(&report())));
}

#[test]
fn detects_preloaded_value() {
    let got = |values: &[&[u8]]| Trace {
        answer: Some(Answer::Values(values.iter().map(|v| v.to_vec()).collect())),
        ..trace_at(1)
    };
    let fresh = ClusterSpec::fresh(1);
    let written = ClusterSpec {
        writes: vec![(b"k".to_vec().into(), Some(b"mine".to_vec().into()))],
        ..fresh.clone()
    };
    assert!(is_preloaded(&got(&[b"7"]), &fresh));
    assert!(!is_preloaded(&got(&[]), &fresh), "the key is absent");
    assert!(!is_preloaded(&trace_at(1), &fresh), "no answer yet");
    assert!(!is_preloaded(&got(&[b"mine"]), &written));
    assert!(
        !is_preloaded(&got(&[b"mine"]), &fresh),
        "the value comes from a failed write"
    );
}
