//! Tests of the client context encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;
use crate::ring::NodeId;
use crate::store::model::version::{Actor, Dot};

fn contexts() -> impl Strategy<Value = VersionVector> {
    let dot = (any::<u32>(), 0_u64..9, 1_u64..u64::MAX);
    vec(dot, 0..8).prop_map(|dots| {
        let mut context = VersionVector::default();
        for (node, since, counter) in dots {
            let node = NodeId(node);
            let actor = Actor { node, since };
            context.include(Dot { actor, counter });
        }
        context
    })
}

#[test]
fn decodes_only_in_issuing_cluster() {
    let test = "version::context::tests::decodes_only_in_issuing_cluster";
    holds(
        test,
        500,
        (contexts(), any::<u64>(), any::<u64>()),
        |(context, cluster, other)| {
            let (cluster, other) = (ClusterId(cluster), ClusterId(other));
            let bytes = context.encode(cluster);
            prop_assert_eq!(VersionVector::decode(&bytes, cluster), Ok(context));
            if cluster != other {
                let expected = ContextError::OtherCluster {
                    theirs: cluster,
                    ours: other,
                };
                prop_assert_eq!(VersionVector::decode(&bytes, other), Err(expected));
            }
            Ok(())
        },
    );
}

#[test]
fn detects_bit_flips_and_truncation() {
    let test = "version::context::tests::detects_bit_flips_and_truncation";
    holds(test, 100, contexts(), |context| {
        let cluster = ClusterId(3);
        let bytes = context.encode(cluster);
        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            let decoded = VersionVector::decode(&flipped, cluster);
            prop_assert_eq!(decoded, Err(ContextError::Corrupt));
        }
        for end in 0..bytes.len() {
            let decoded = VersionVector::decode(&bytes[..end], cluster);
            prop_assert_eq!(decoded, Err(ContextError::Corrupt));
        }
        Ok(())
    });
}
