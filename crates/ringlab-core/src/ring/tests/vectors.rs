//! Golden-file test that keeps placement identical across platforms and releases.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::hash::token;
use crate::ring::vectors::{check, keys, to_hex};

/// Records three replicas of 1,000 keys under each spread policy, on 40 weighted nodes in four
/// zones.
#[test]
fn placement_vectors() {
    let node_params: Vec<NodeParams> = (0..40)
        .map(|name| {
            (
                name,
                [1_000, 500, 2_000, 0, 1_500][name as usize % 5],
                name as u8 % 4,
            )
        })
        .collect();
    let ring = Ring::with_nodes(160, specs(1, &node_params)).unwrap();
    let replica_names = |token, spread| {
        let list = ring.preference_list(token, Replication { n: 3, spread });
        let names = list.iter().map(|&id| ring.node(id).unwrap().name.as_str());
        names.collect::<Vec<_>>().join(",")
    };
    let line = |key: &Vec<u8>| {
        let token = token(key);
        let (any, zones) = (
            replica_names(token, Spread::Any),
            replica_names(token, Spread::Zones),
        );
        format!("{} {any} {zones}", to_hex(key))
    };
    let lines: Vec<String> = keys(10_000).iter().step_by(10).map(line).collect();
    check(
        "placement.txt",
        include_str!("../../../vectors/placement.txt"),
        &lines,
    );
}
