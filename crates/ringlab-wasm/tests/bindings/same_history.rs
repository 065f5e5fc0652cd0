//! Repeats the npm consumer tests in Rust, to check that both get the same owners and history.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::hash::token;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab_sim::internal::engine::Engine;
use ringlab_sim::internal::engine::protocol::{
    ClusterSpec, Command, Fault, KeySource, NewNode, Request, User,
};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

/// The expected results, shared with `npm/consumers/exercise.mjs`.
const EXPECTED: &str = include_str!("../../npm/consumers/expected.json");

#[test]
fn owners_match_javascript() {
    let names = ["amber", "birch", "cedar"];
    let node = |(id, name): (u32, &str)| NodeSpec {
        id: NodeId(id),
        name: name.parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    };
    let ring = Ring::with_nodes(160, (0..).zip(names).map(node)).unwrap();
    let mut counts = [0; 3];
    for key in 0..10_000 {
        let owner = ring.primary(token(format!("key-{key}").as_bytes()));
        counts[owner.unwrap().0 as usize] += 1;
    }
    let [amber, birch, cedar] = counts;
    expect(&format!("\"owners\": [{amber}, {birch}, {cedar}]"));
}

#[test]
fn history_matches_javascript() {
    let mut spec = ClusterSpec::fresh(7);
    spec.settings.virtual_nodes = 64;
    spec.keys = KeySource::Own {
        label: "keys".to_owned(),
        keys: 0,
    };
    spec.nodes.truncate(5);
    for node in &mut spec.nodes {
        node.zone = Zone::default();
    }
    spec.next_id = 6;
    let mut engine = Engine::new(spec, Arc::new(Keyspace::default())).unwrap();
    put(&mut engine, User::Ada, "tea");
    put(&mut engine, User::Ben, "milk");
    engine.handle(Command::Fault(Fault::Crash(NodeId(2))));
    submit(&mut engine, Request::Get { key: cart() });
    let name = Some("walnut".parse().unwrap());
    let node = NewNode {
        name,
        ..NewNode::default()
    };
    engine.handle(Command::Fault(Fault::Heal));
    engine.handle(Command::Add(vec![node]));
    engine.handle(Command::Settle);
    engine.advance(Duration::from_secs(5));
    assert_eq!(engine.take_refusals(), []);
    let history = engine.history();
    let (events, digest) = (history.events(), history.digest());
    expect(&format!("\"history\": [{events}, \"{digest}\"]"));
}

fn put(engine: &mut Engine, user: User, value: &str) {
    let value = value.as_bytes().to_vec();
    let request = Request::Put { key: cart(), value };
    engine.handle(Command::Request(user, request));
    engine.run_until_answered();
}

fn submit(engine: &mut Engine, request: Request) {
    engine.handle(Command::Request(User::Ada, request));
    engine.run_until_answered();
}

fn cart() -> Vec<u8> {
    b"cart".to_vec()
}

fn expect(line: &str) {
    assert!(EXPECTED.contains(line), "{line} is not in {EXPECTED}");
}
