//! Tests for single-stepping an engine.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;

use super::*;
use crate::engine::protocol::{Answer, ClusterSpec, Command, Request, User};

#[test]
fn stepping_produces_same_history() {
    let engine = || Engine::new(ClusterSpec::fresh(7), Arc::new(Keyspace::default()));
    let (mut batched, mut stepped) = (engine().unwrap(), engine().unwrap());
    let request = Request::Put {
        key: b"cart".to_vec(),
        value: b"tea".to_vec(),
    };
    batched.handle(Command::Request(User::Ada, request.clone()));
    stepped.handle(Command::Request(User::Ada, request));
    batched.run_until_answered();
    assert_eq!(
        batched.trace().unwrap().answer,
        Some(Answer::Stored { beside: 0 })
    );
    while stepped.now() < batched.now() {
        assert!(stepped.step(Instant(u64::MAX)));
    }
    while stepped.history() != batched.history() {
        assert!(stepped.step(batched.now()), "histories diverged");
    }
    batched.handle(Command::Undo);
    batched.handle(Command::Undo);
    assert_eq!(batched.take_refusals().len(), 1);
    assert_eq!(batched.take_refusals(), []);
}
