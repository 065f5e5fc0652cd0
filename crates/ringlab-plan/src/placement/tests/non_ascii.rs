//! Tests for non-ASCII keys in systems that hash signed C `char` values.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// The expected owners were recorded from nutcracker 0.5.0 and libmemcached 1.1.4 on x86-64.
#[test]
fn non_ascii_bytes_are_sign_extended() {
    let nodes = |weights: &[u32]| {
        let node = |(port, &weight): (u32, &u32)| {
            WeightedNode::with_weight(&format!("127.0.0.1:{port}"), weight).unwrap()
        };
        (19_001..).zip(weights).map(node).collect::<Vec<_>>()
    };
    let characters = ["é", "ß", "日本", "👍", "ÿ"];
    let key = |index: usize| format!("user:{}{}", characters[index % 5], index / 5);
    let owners = |system, weights: &[u32]| -> String {
        let placement = Compatible::with_settings(system, nodes(weights)).unwrap();
        let owner = |index| {
            placement
                .primary(key(index).as_bytes())
                .unwrap()
                .to_string()
        };
        (0..50).map(owner).collect()
    };
    assert_eq!(
        owners(System::Twemproxy, &[1; 8]),
        "53017530175301753017530175301753017530175301753017"
    );
    assert_eq!(
        owners(System::LibmemcachedKetama, &[1; 8]),
        "45045325635672462025636221342736705171054474534277"
    );
    assert_eq!(
        owners(System::LibmemcachedWeighted, &[0, 1, 1]),
        "10202002112200002100102201202212111211100002000212",
        "weight 0 is treated as 1"
    );
}
