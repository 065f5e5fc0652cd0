//! Every call ends, whatever the settings, the quorums and the faults.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::programs::programs;
use super::{SECOND, three};
use crate::kv::{Code, WriteOptions};
use crate::property::holds;

/// Several times what the longest call takes, which is one that waits a minute for a deadline.
const STEPS_PER_CALL_MAX: u64 = 30_000;

#[test]
fn a_sloppy_put_without_enough_nodes_fails() {
    for (gossip, waited) in [("on", 0), ("on", 60), ("off", 0)] {
        let builder = three().setting("strictness", "sloppy");
        let builder = builder.setting("gossip", gossip);
        let builder = builder.setting("fallback-patience", "1 ms");
        let mut cluster = builder
            .setting("request-deadline", "1 min")
            .build()
            .unwrap();
        cluster.crash("a").unwrap();
        cluster.advance(waited * SECOND);
        cluster.driver.steps_left = 1_000;
        let error = cluster.put_with("k", "1", WriteOptions::new().w(3));
        let error = error.unwrap_err();
        assert_eq!(error.code(), Code::QuorumUnreachable, "{error}");
        assert!(error.may_be_stored());
    }
}

#[test]
#[ignore = "long campaign"]
fn every_call_of_a_random_program_ends() {
    holds("cluster::tests::ending", 600, programs(), |program| {
        let mut session = program.start();
        for call in &program.calls {
            session.cluster.driver.steps_left = STEPS_PER_CALL_MAX;
            let result = session.call(call);
            let mut nodes = session.cluster.driver.nodes().values();
            proptest::prop_assert!(nodes.all(|node| node.requests_in_flight() == 0));
            for code in ["Internal", "Timeout"] {
                proptest::prop_assert!(!result.contains(code), "{:?}: {}", call, result);
            }
        }
        Ok(())
    });
}
