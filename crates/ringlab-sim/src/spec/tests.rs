//! Tests for spec validation and link encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use proptest::prelude::*;

use ringlab_core::store::model::settings::Setting;

use super::*;

fn fragment_of_bytes(bytes: &[u8]) -> String {
    let packed = miniz_oxide::deflate::compress_to_vec(bytes, 9);
    format!("v2.{}", URL_SAFE_NO_PAD.encode(packed))
}

fn with(change: impl FnOnce(&mut ClusterSpec)) -> ClusterSpec {
    let mut spec = ClusterSpec::fresh(1);
    change(&mut spec);
    spec
}

fn thousand_nodes() -> ClusterSpec {
    with(|spec| {
        let first = spec.nodes[0].clone();
        spec.nodes = (1..=1_000)
            .map(|id| NodeSpec {
                id: NodeId(id),
                name: numbered_name(id),
                ..first.clone()
            })
            .collect();
        spec.next_id = 1_001;
    })
}

#[test]
fn fragment_round_trip() {
    let written = with(|spec| {
        spec.writes
            .push(([0, 255, 10].into(), Some(b"value"[..].into())));
        spec.writes.push((b"gone"[..].into(), None));
        spec.keys = KeySource::Own {
            label: "keys.csv".into(),
            keys: 12,
        };
    });
    let overrides = Setting::ALL
        .into_iter()
        .map(|setting| (setting, setting.default()));
    let non_default = |(setting, value)| match setting {
        Setting::ProbeTimeout | Setting::HintLifetime | Setting::ValueBytesMax => {
            (setting, value - 1)
        }
        Setting::TombstoneGrace => (setting, value + 1),
        Setting::GossipInterval => (setting, 60_000),
        setting => (setting, setting.maximum()),
    };
    let overrides: Vec<_> = overrides.map(non_default).collect();
    let set = with(|spec| spec.settings = spec.settings.with(&overrides).unwrap());
    assert_eq!(set.settings.chosen.len(), overrides.len());
    for spec in [ClusterSpec::fresh(u64::MAX), thousand_nodes(), written, set] {
        let fragment = spec.to_fragment().unwrap();
        assert_eq!(ClusterSpec::from_fragment(&fragment).unwrap(), spec);
    }
}

#[test]
fn thousand_node_link_is_short_enough_for_email() {
    let bytes = thousand_nodes().to_fragment().unwrap().len();
    assert!(bytes < 8_000, "{bytes} bytes");
}

#[test]
fn rejects_spec_too_large_for_link() {
    // Incompressible bytes from a linear congruential generator.
    let mut state = 1_u64;
    let mut noise = || {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 56) as u8
    };
    let value = (0..100_000).map(|_| noise()).collect();
    let large = with(|spec| spec.writes.push((b"key"[..].into(), Some(value))));
    let error = large.to_fragment().unwrap_err();
    assert!(
        matches!(error, FragmentError::TooLong { bytes } if bytes > 100_000),
        "{error}"
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn rejects_corrupt_fragments() {
    let good = ClusterSpec::fresh(1).to_fragment().unwrap();
    let long = format!("v2.{}", "A".repeat(FRAGMENT_BYTES_MAX));
    let bomb = fragment_of_bytes(&vec![0; 64 << 20]);
    for (fragment, expected) in [
        ("", FragmentError::Broken),
        ("v2", FragmentError::Broken),
        ("v2.", FragmentError::Broken),
        ("v2.***", FragmentError::Broken),
        ("v1.***", FragmentError::Broken),
        (&good[..good.len() / 2], FragmentError::Broken),
        ("v3.AAAA", FragmentError::Version("v3".into())),
        (
            &long,
            FragmentError::TooLong {
                bytes: long.len() as u64,
            },
        ),
        (
            &bomb,
            if bomb.len() > FRAGMENT_BYTES_MAX {
                FragmentError::TooLong {
                    bytes: bomb.len() as u64,
                }
            } else {
                FragmentError::Broken
            },
        ),
    ] {
        assert_eq!(
            ClusterSpec::from_fragment(fragment),
            Err(expected),
            "{:.40}",
            fragment
        );
    }
}

#[test]
fn range_errors_name_the_field() {
    let with_setting = |setting, value| {
        with(|spec| {
            spec.settings.chosen.insert(setting, value);
        })
    };
    let cases: [(&str, ClusterSpec); 9] = [
        (
            "virtual nodes: 4000000000",
            with(|s| s.settings.virtual_nodes = 4_000_000_000),
        ),
        ("n is 0", with_setting(Setting::N, 0)),
        ("n is 9", with_setting(Setting::N, 9)),
        ("r is 4", with_setting(Setting::R, 4)),
        ("w is 0", with_setting(Setting::W, 0)),
        (
            "memtable-bytes is 1 B",
            with_setting(Setting::MemtableBytes, 1),
        ),
        (
            "keys: 0",
            with(|s| {
                s.keys = KeySource::Generated(DatasetSpec {
                    shape: Shape::Uniform,
                    keys: 0,
                    seed: 1,
                });
            }),
        ),
        ("node-1", with(|s| s.nodes[1].name = numbered_name(1))),
        ("nodes: 0", with(|s| s.nodes.clear())),
    ];
    for (expected, spec) in cases {
        let fragment = spec.to_fragment().unwrap();
        let error = ClusterSpec::from_fragment(&fragment).unwrap_err();
        assert!(error.to_string().contains(expected), "{expected}: {error}");
    }
}

/// The bytes encode seed 7, 64 virtual nodes, N = 4, R = 3, W = 2, zone-aware placement, the sample
/// dataset, two nodes and one delete.
#[test]
fn decodes_v1_link() {
    let bytes = [
        &[7, 64, 4, 3, 2, 1, 0, 2][..],
        &[
            1, 1, b'a', 0xe8, 7, 1, b'x', 2, 1, b'b', 0xe8, 7, 1, b'y', 3,
        ],
        &[1, 1, b'k', 0],
    ]
    .concat();
    let packed = miniz_oxide::deflate::compress_to_vec(&bytes, 9);
    let link = format!("v1.{}", URL_SAFE_NO_PAD.encode(packed));
    let spec = ClusterSpec::from_fragment(&link).unwrap();
    let settings = &spec.settings;
    assert_eq!((spec.seed, settings.virtual_nodes), (7, 64));
    for (setting, value) in [
        (Setting::N, 4),
        (Setting::R, 3),
        (Setting::W, 2),
        (Setting::Spread, 1),
        (Setting::Gossip, 1),
    ] {
        assert_eq!(settings.get(setting), value);
    }
    assert_eq!(settings.chosen.len(), 4, "W is the default");
    assert_eq!(spec.nodes[1].name.as_str(), "b");
    assert_eq!(spec.writes, [(b"k"[..].into(), None)]);
    let reencoded = spec.to_fragment().unwrap();
    assert!(reencoded.starts_with("v2."));
    assert_eq!(ClusterSpec::from_fragment(&reencoded).unwrap(), spec);
}

#[test]
fn rejects_unknown_setting() {
    let head = (
        1_u64,
        256_u32,
        vec![("number-of-things", 3_u64)],
        KeySource::Sample,
    );
    let rest = (ClusterSpec::fresh(1).nodes, 9_u32, Vec::<Write>::new());
    let bytes = postcard::to_vec(&(head, rest)).unwrap();
    let error = ClusterSpec::from_fragment(&fragment_of_bytes(&bytes)).unwrap_err();
    assert_eq!(error.to_string(), "unknown setting \"number-of-things\"");
}

#[test]
fn rejects_unallocated_id_and_zero_total_weight() {
    let unallocated = with(|spec| spec.next_id = 8);
    assert_eq!(unallocated.check(), Err(SpecError::Id(NodeId(8))));
    let weightless = with(|spec| {
        for node in &mut spec.nodes {
            node.weight = Weight::ZERO;
        }
    });
    assert_eq!(weightless.check(), Err(SpecError::NoStorage));
}

#[test]
fn rejects_invalid_and_duplicate_writes() {
    let write = |key: &[u8]| (key.into(), None);
    let checked = |writes: Vec<Write>| with(|spec| spec.writes = writes).check();
    assert_eq!(checked(vec![write(b"a"), write(b"b")]), Ok(()));
    let error = |number| Err(SpecError::Write { number });
    assert_eq!(checked(vec![write(b"a"), write(b"a")]), error(1));
    assert_eq!(checked(vec![write(b"")]), error(0));
    assert_eq!(checked(vec![write(&[b'k'; KEY_BYTES_MAX + 1])]), error(0));
    let large = (b"a"[..].into(), Some(vec![0; VALUE_BYTES_MAX + 1].into()));
    assert_eq!(checked(vec![large]), error(0));
}

#[test]
fn arbitrary_fragment_does_not_panic() {
    let config = ProptestConfig {
        failure_persistence: None,
        rng_seed: proptest::test_runner::RngSeed::Fixed(0),
        ..ProptestConfig::default()
    };
    proptest!(config, |(text in "v[12]\\.[A-Za-z0-9_-]{0,200}")| {
        if let Ok(spec) = ClusterSpec::from_fragment(&text) {
            prop_assert!(spec.check().is_ok());
        }
    });
}
