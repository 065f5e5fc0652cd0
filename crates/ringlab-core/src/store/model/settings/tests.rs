//! Tests of settings validation, parsing and encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::NodeId;
use crate::store::storage::lsm::{FILTER_ONE_IN, LOG_SEGMENT_BYTES, MEMTABLE_BYTES};

fn with(values: &[(Setting, u64)]) -> Result<Settings, SettingError> {
    Settings::DEFAULT.with(values)
}

/// Returns a non-default value that is compatible with all other defaults.
fn non_default(setting: Setting) -> u64 {
    let default = setting.default();
    match setting {
        Setting::BucketCount => 2 * default,
        Setting::GossipInterval => default + 1,
        _ if default > setting.minimum() => default - 1,
        _ => default + 1,
    }
}

#[test]
fn defaults_match_the_table_and_names_are_unique() {
    for setting in Setting::ALL {
        assert_eq!(Settings::DEFAULT.get(setting), setting.default());
        assert_eq!(Setting::from_name(setting.name()), Ok(setting));
        assert!(!setting.description().is_empty() && !setting.source().is_empty());
    }
    let unknown = Setting::from_name("number-of-things").unwrap_err();
    assert_eq!(unknown.to_string(), "unknown setting \"number-of-things\"");
}

#[test]
fn defaults_are_valid() {
    assert_eq!(Settings::DEFAULT.check(), Ok(()));
}

/// Each table entry must read and write a distinct field.
#[test]
fn settings_change_independently() {
    for setting in Setting::ALL {
        let changed = with(&[(setting, non_default(setting))]).unwrap();
        for other in Setting::ALL {
            let expected = match other == setting {
                true => non_default(setting),
                false => other.default(),
            };
            assert_eq!(
                changed.get(other),
                expected,
                "{} by {}",
                other.name(),
                setting.name()
            );
        }
    }
}

#[test]
fn rejects_out_of_range_values() {
    for setting in Setting::ALL {
        let above = setting.maximum().checked_add(1);
        for invalid in setting.minimum().checked_sub(1).into_iter().chain(above) {
            let error = with(&[(setting, invalid)]).unwrap_err();
            assert_eq!(
                error,
                SettingError::OutOfBounds {
                    setting,
                    asked: invalid
                }
            );
            let text = error.to_string();
            for part in [
                setting.name(),
                &setting.unit().text(setting.minimum()),
                &setting.unit().text(setting.maximum()),
            ] {
                assert!(text.contains(part), "{text}");
            }
        }
    }
    let deadline = Setting::RequestDeadline;
    assert_eq!(
        with(&[(deadline, 5)]).unwrap_err().to_string(),
        "request-deadline is 5 ms; it must be from 10 ms to 3600000 ms"
    );
}

#[test]
fn rejects_conflicting_settings() {
    let rows = [
        (vec![(Setting::R, 4)], "r is 4; it is at most 3, which is n"),
        (vec![(Setting::N, 1)], "r is 2; it is at most 1, which is n"),
        (
            vec![(Setting::ProbeTimeout, 501)],
            "probe-timeout is 501 ms; it is at most 500 ms, which is half of gossip-interval",
        ),
        (
            vec![(Setting::TombstoneGrace, 10_800_000)],
            "hint-lifetime is 10800000 ms; it is at most 10799999 ms, which is just below \
             tombstone-grace",
        ),
        (
            vec![(Setting::BucketCount, 1_000)],
            "bucket-count is 1000; it must be a power of two",
        ),
    ];
    for (values, expected) in rows {
        assert_eq!(with(&values).unwrap_err().to_string(), expected);
    }
    // Dependent settings can be changed together.
    assert!(with(&[(Setting::N, 5), (Setting::W, 4)]).is_ok());
    assert!(with(&[(Setting::HintLifetime, 9), (Setting::TombstoneGrace, 10)]).is_ok());
}

#[test]
fn formatted_values_round_trip() {
    for setting in Setting::ALL {
        for value in [setting.minimum(), setting.default(), setting.maximum()] {
            assert_eq!(
                setting.parse(&setting.unit().text(value)),
                Ok(value),
                "{}",
                setting.name()
            );
        }
    }
    for invalid in ["", "-1", "1.5", "3 parsecs", "99999999999999999999", "1 B"] {
        let error = Setting::GossipInterval.parse(invalid).unwrap_err();
        assert!(matches!(error, SettingError::Spelling { .. }), "{invalid}");
    }
    let text = Setting::Merge.parse("both").unwrap_err().to_string();
    assert_eq!(
        text,
        "merge: cannot parse \"both\"; it must be from siblings to last-writer-wins"
    );
}

/// The engine validates its own settings, so the table must use the same bounds.
#[test]
fn bounds_match_storage_engine() {
    for (setting, least, most) in [
        (
            Setting::MemtableBytes,
            *MEMTABLE_BYTES.start(),
            *MEMTABLE_BYTES.end(),
        ),
        (
            Setting::LogSegmentBytes,
            *LOG_SEGMENT_BYTES.start(),
            *LOG_SEGMENT_BYTES.end(),
        ),
        (
            Setting::FilterOneIn,
            (*FILTER_ONE_IN.start()).into(),
            (*FILTER_ONE_IN.end()).into(),
        ),
    ] {
        assert_eq!((setting.minimum(), setting.maximum()), (least, most));
    }
}

#[test]
fn anti_entropy_config_converts_to_values() {
    assert!(AntiEntropy::new(Duration::ZERO, 16).is_err());
    let settings = AntiEntropy::new(Duration::from_secs(1), 16).unwrap();
    let enabled = with(&AntiEntropy::setting_values(Some(settings))).unwrap();
    assert!(enabled.compares && enabled.anti_entropy == settings);
    assert!(
        !enabled
            .with(&AntiEntropy::setting_values(None))
            .unwrap()
            .compares
    );
}

#[test]
fn round_trips_and_rejects_wrong_length() {
    let mut versioned = VersionedSettings::from(Settings::DEFAULT);
    for setting in Setting::ALL {
        let values = [(setting, non_default(setting))];
        versioned = versioned.next((NodeId(3), 0), &values).unwrap_or(versioned);
        let mut bytes = Vec::new();
        versioned.encode(&mut bytes);
        assert_eq!(VersionedSettings::decode(&bytes), Ok(versioned));
        // An encoding may end before a pair.
        let pair = if setting == Setting::SiblingBytesMax {
            5
        } else {
            0
        };
        for end in (0..bytes.len()).filter(|&end| end != bytes.len() - pair) {
            assert_eq!(
                VersionedSettings::decode(&bytes[..end]),
                Err(DecodeError::Malformed)
            );
        }
        bytes.push(0);
        assert_eq!(
            VersionedSettings::decode(&bytes),
            Err(DecodeError::Malformed)
        );
    }
    assert!(versioned.epoch > Epoch::default());
}

#[test]
fn decode_rejects_invalid_settings() {
    let mut settings = Settings::DEFAULT;
    settings.hints.lifetime = settings.tombstone_grace;
    let mut bytes = Vec::new();
    VersionedSettings::from(settings).encode(&mut bytes);
    let error = settings.check().unwrap_err();
    assert_eq!(
        VersionedSettings::decode(&bytes),
        Err(DecodeError::Setting(error))
    );
}

#[test]
fn hint_lifetime_fits_any_grace_period() {
    for millis in [2, 3, 1_000, 864_000_000, 31_536_000_000] {
        let grace = Duration::from_millis(millis);
        let settings = Settings {
            tombstone_grace: grace,
            hints: HintSettings::DEFAULT.within(grace),
            ..Settings::DEFAULT
        };
        assert_eq!(settings.check(), Ok(()), "{millis} ms");
    }
}

fn encoded(settings: Settings) -> Vec<u8> {
    let mut bytes = Vec::new();
    VersionedSettings::from(settings).encode(&mut bytes);
    bytes
}

#[test]
fn settings_after_the_first_30_are_encoded_as_pairs() {
    let settings = with(&[(Setting::SiblingBytesMax, 5)]).unwrap();
    let bytes = encoded(settings);
    assert_eq!(bytes, [&encoded(Settings::DEFAULT)[..], &[30, 5]].concat());
    assert_eq!(VersionedSettings::decode(&bytes), Ok(settings.into()));
}

#[test]
fn unknown_repeated_and_incomplete_pairs_are_rejected() {
    for pairs in [&[127, 1][..], &[1, 1], &[30, 5, 30, 6], &[30], &[30, 0]] {
        let bytes = [&encoded(Settings::DEFAULT)[..], pairs].concat();
        assert!(VersionedSettings::decode(&bytes).is_err(), "{pairs:?}");
    }
}
