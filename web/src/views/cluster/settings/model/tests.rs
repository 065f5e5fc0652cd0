//! Tests of setting groups and value formatting.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::store::model::settings::Setting;

use super::*;

#[test]
fn groups_list_every_setting_once() {
    let mut listed: Vec<_> = groups().into_iter().flat_map(|(_, rows)| rows).collect();
    listed.sort_by_key(|&(position, _)| position);
    assert!(listed.into_iter().eq(Setting::ALL.into_iter().enumerate()));
    assert!(groups().iter().all(|(_, rows)| !rows.is_empty()));
}

#[test]
fn formatted_values_round_trip() {
    for setting in Setting::ALL {
        for value in [setting.minimum(), setting.default(), setting.maximum()] {
            let shown = value_text(setting, value);
            assert_eq!(setting.parse(&shown), Ok(value), "{setting}: {shown}");
        }
    }
}

#[test]
fn uses_largest_exact_unit() {
    for (setting, value, expected) in [
        (Setting::N, 3, "3"),
        (Setting::GossipInterval, 1_000, "1 s"),
        (Setting::GossipInterval, 1_500, "1500 ms"),
        (Setting::HintLifetime, 10_800_000, "3 h"),
        (Setting::TombstoneGrace, 864_000_000, "10 d"),
        (Setting::MemtableBytes, 16 << 20, "16 MiB"),
        (Setting::HintBytesMax, 0, "0 B"),
        (Setting::FilterOneIn, 100, "1 in 100"),
        (Setting::Merge, 1, "last-writer-wins"),
    ] {
        assert_eq!(value_text(setting, value), expected);
    }
    assert_eq!(bounds_text(Setting::N), "1 – 8");
    assert_eq!(bounds_text(Setting::Gossip), "off, on");
    assert_eq!(bounds_text(Setting::RequestDeadline), "10 ms – 1 h");
}
