#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::store::model::settings::DecodeError;

fn encoded(config: Config) -> Vec<u8> {
    let mut bytes = Vec::new();
    VersionedConfig::from(config).encode(&mut bytes);
    bytes
}

fn with_later_setting() -> Config {
    let values = [(Parameter::SIBLING_BYTES_MAX, 5), (Parameter::R, 3)];
    Config::default().with(&values).unwrap()
}

#[test]
fn typed_defaults_match_the_table() {
    for parameter in Parameter::all() {
        assert_eq!(Config::default().get(parameter), parameter.default());
        assert_eq!(Parameter::from_name(parameter.name()), Ok(parameter));
        assert_eq!(
            parameter.setting().is_some(),
            parameter.level() == Level::V1
        );
    }
}

#[test]
fn later_settings_follow_the_level_1_encoding_as_pairs() {
    let config = with_later_setting();
    let (bytes, level_1) = (encoded(config), encoded(config.for_level(Level::V1)));
    assert_eq!(bytes, [&level_1[..], &[30, 5]].concat());
    assert_eq!(VersionedConfig::decode(&bytes), Ok(config.into()));
    assert_eq!(VersionedSettings::decode(&level_1).unwrap().settings.r, 3);
    assert_eq!(
        VersionedSettings::decode(&bytes),
        Err(DecodeError::Malformed)
    );
}

#[test]
fn unknown_repeated_and_incomplete_pairs_are_rejected() {
    for pairs in [&[127, 1][..], &[1, 1], &[30, 5, 30, 6], &[30], &[30, 0]] {
        let bytes = [&encoded(Config::default())[..], pairs].concat();
        assert!(VersionedConfig::decode(&bytes).is_err(), "{pairs:?}");
    }
}
