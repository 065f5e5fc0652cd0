//! Tests of anti-entropy with mismatched or changing settings.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// Runs an exchange and returns whether a bucket count mismatch stopped it before any comparison.
fn is_refused_for_buckets(pair: &mut NodePair) -> bool {
    let (end, tally) = pair.exchange();
    let reason = ExchangeRefusal::Trees(crate::store::protocol::merkle::ScopeMismatch::Buckets);
    let compared = (tally.compared, tally.keys, tally.sent);
    end == ExchangeEnd::Refused(reason) && compared == (0, 0, 0)
}

#[test]
fn rejects_mismatched_bucket_counts() {
    for buckets in [[64, 128], [128, 64]] {
        let mut pair = NodePair::new(storages(&one_sided_keys(3, 0)), buckets);
        assert!(is_refused_for_buckets(&mut pair));
        assert_eq!(pair.records(1).len(), 0);
    }
}

/// Injects a bug: the responder assumes that the initiator uses the same bucket count.
#[test]
fn catches_ignored_bucket_count_mismatch() {
    let mut pair = NodePair::new(storages(&one_sided_keys(3, 0)), [64, 128]);
    pair.tamper = |mut message| {
        if let AntiEntropyMessage::Digests { header, .. } = &mut message {
            header.scope.buckets = crate::store::model::settings::BucketCount::new(128).unwrap();
        }
        Some(message)
    };
    assert!(!is_refused_for_buckets(&mut pair));
}

#[test]
fn disabled_node_neither_responds_nor_initiates() {
    let mut pair = NodePair::new(storages(&one_sided_keys(3, 0)), [64; 2]);
    pair.configure(1, None);
    assert_eq!(
        pair.exchange().0,
        ExchangeEnd::Refused(ExchangeRefusal::Off)
    );
    pair.configure(0, None);
    let before = pair.events.len();
    pair.handle(0, START_EXCHANGE);
    assert_eq!(pair.events.len(), before);
}

/// New settings must apply at once instead of after the exchange times out.
#[test]
fn reconfiguring_ends_stalled_exchange() {
    let ended = |pair: &NodePair| match pair.events.last() {
        Some(&Event::ExchangeEnded { end, .. }) => Some(end),
        _ => None,
    };
    let faster = |buckets| AntiEntropy::new(EXCHANGE_INTERVAL / 2, buckets).ok();
    for (settings, reason) in [
        (None, ExchangeRefusal::Off),
        (faster(64), ExchangeRefusal::Reconfigured),
        (faster(32), ExchangeRefusal::Reconfigured),
    ] {
        let mut pair = NodePair::new(storages(&one_sided_keys(3, 0)), [64; 2]);
        pair.tamper =
            |message| (!matches!(message, AntiEntropyMessage::Records { .. })).then_some(message);
        pair.handle(0, START_EXCHANGE);
        assert_eq!(ended(&pair), None);
        pair.tamper = |message| panic!("{message:?}");
        pair.configure(0, settings);
        assert_eq!(ended(&pair), Some(ExchangeEnd::Refused(reason)));
        pair.tamper = Some;
        for node in [0, 1] {
            pair.configure(node, faster(32));
        }
        assert_eq!(pair.exchange().0, ExchangeEnd::Done);
        assert!(pair.records(0) == pair.records(1));
    }
}
