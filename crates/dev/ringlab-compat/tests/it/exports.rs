//! Links and exported histories from earlier releases open with all their data.

use ringlab_campaign::history_checker::check_history;
use ringlab_campaign::operation_history::OperationHistory;
use ringlab_core::store::model::settings::Setting;
use ringlab_sim::internal::spec::{ClusterSpec, DatasetSpec, KeySource, Shape};

/// Opens a link and checks the contents that both format versions share.
fn open_link(fragment: &str) -> ClusterSpec {
    let spec = ClusterSpec::from_fragment(fragment.trim_end()).unwrap();
    assert_eq!((spec.seed, spec.nodes.len(), spec.next_id), (42, 7, 9));
    assert_eq!(spec.nodes[0].name, "cache-é".parse().unwrap());
    assert_eq!(spec.nodes[0].weight.thousandths(), 2_500);
    assert_eq!(spec.nodes[1].zone, "b".parse().unwrap());
    assert_eq!(spec.settings.virtual_nodes, 64);
    let quorum = [Setting::N, Setting::R, Setting::W, Setting::Spread];
    assert_eq!(
        quorum.map(|setting| spec.settings.get(setting)),
        [5, 2, 4, 1]
    );
    let dataset = DatasetSpec {
        shape: Shape::Zipf { exponent: 1_100 },
        keys: 1_000,
        seed: 7,
    };
    assert_eq!(spec.keys, KeySource::Generated(dataset));
    assert_eq!(
        spec.writes,
        [
            (b"cart"[..].into(), Some(b"tea"[..].into())),
            (b"deleted"[..].into(), None)
        ]
    );
    spec
}

#[test]
fn v1_link_opens() {
    open_link(include_str!("../../fixtures/fad1435/link.txt"));
}

#[test]
fn v2_link_opens() {
    let spec = open_link(include_str!("../../fixtures/1719b52/link.txt"));
    assert_eq!(spec.settings.get(Setting::SiblingsMax), 17);
}

#[test]
fn v1_history_round_trips_and_passes_checker() {
    let text = include_str!("../../fixtures/1719b52/history.jsonl");
    let history = OperationHistory::read(text).unwrap();
    assert_eq!(history.write().unwrap(), text);
    assert!(check_history(&history).is_empty());
}
