//! The relay sections of `carbon.conf`, and the clusters of `carbonate.conf`.

use std::collections::BTreeMap;

use super::super::config::{Balancing, Config, NamedConfig};
use super::super::words::Word;
use super::ini::{self, Section, Value};
use super::{ImportError, config, replicas};
use crate::placement::system::graphite::Relay;
use crate::placement::topology::router::Graphite;

const CONSISTENT: &str = "consistent-hashing";

const KEYS: [&str; 8] = [
    "RELAY_METHOD",
    "DESTINATIONS",
    "REPLICATION_FACTOR",
    "DIVERSE_REPLICAS",
    "ROUTER_HASH_TYPE",
    "DYNAMIC_ROUTER",
    "KEYFUNC",
    // The name that carbonate gives to ROUTER_HASH_TYPE.
    "HASHING_TYPE",
];

/// The flags that are not applied, with their effects.
const ASSUMPTIONS: [(&str, &str); 3] = [
    (
        "TAG_RELAY_NORMALIZED",
        "sorts a metric's tags before it is hashed, so keys must be in that form",
    ),
    (
        "USE_WHITELIST",
        "drops some metrics, which are counted here",
    ),
    (
        "DESTINATION_POOL_REPLICAS",
        "lets the instances at one host and port share their metrics",
    ),
];

/// The settings that matter, by key.
type Values = BTreeMap<&'static str, Value>;

pub(super) fn matches(text: &str) -> bool {
    // Without a heading, `destinations:` is more likely YAML.
    let has_heading = text.lines().any(|line| ini::heading(line).is_some());
    let delimiters: &[char] = if has_heading { &['=', ':'] } else { &['='] };
    let mut settings = text.lines().filter_map(|line| line.split_once(delimiters));
    settings.any(|(key, _)| {
        KEYS[..2]
            .iter()
            .any(|known| known.eq_ignore_ascii_case(key.trim()))
    })
}

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    // An excerpt may lack its heading.
    let mut sections = ini::sections(text, "relay");
    let program = |section: &Section<'_>| {
        section
            .name
            .text
            .split(':')
            .next()
            .unwrap_or_default()
            .to_owned()
    };
    let is_carbonate = !sections.iter().any(|section| program(section) == "relay");
    sections.retain(
        |section| match program(section).to_ascii_lowercase().as_str() {
            "relay" => program(section) == "relay" && !section.values.is_empty(),
            "cache" | "aggregator" | "aggregator-cache" => false,
            _ => is_carbonate && section.values.contains_key("DESTINATIONS"),
        },
    );
    sections.iter().try_for_each(check_syntax)?;
    // An instance reads `[relay]` first, and then its own section.
    let base = sections.iter().find(|section| section.name.text == "relay");
    let (default_method, hash_key) = if is_carbonate {
        (CONSISTENT, "HASHING_TYPE")
    } else {
        ("rules", "ROUTER_HASH_TYPE")
    };
    let pool = |section: &Section<'_>| {
        let mut values = Values::new();
        for section in base.into_iter().chain([section]) {
            for key in KEYS.into_iter().chain(ASSUMPTIONS.map(|(key, _)| key)) {
                values.extend(section.expanded(key)?.map(|value| (key, value)));
            }
        }
        let method = values.get("RELAY_METHOD");
        let method = method.map_or(section.name.with_text(default_method), Value::word);
        let (balancing, config) = if method.text == CONSISTENT {
            (Balancing::Hashed, relay(section.name, &values, hash_key))
        } else {
            let expected = method.expected("RELAY_METHOD = consistent-hashing");
            (Balancing::Other, Err(expected))
        };
        Ok(NamedConfig::new(section.name, balancing, config))
    };
    sections.iter().map(pool).collect()
}

fn check_syntax(section: &Section<'_>) -> Result<(), ImportError> {
    if let Some(line) = section.stray {
        return Err(line.error("expected KEY = value: indent a line that continues a value"));
    }
    for (key, value) in &section.values {
        let is_close = |known: &&&str| (1..=2).contains(&strsim::osa_distance(known, key));
        if let Some(close) = KEYS.iter().find(is_close) {
            return Err(value
                .word()
                .error(format!("unknown setting {key:?}: did you mean {close:?}?")));
        }
    }
    Ok(())
}

fn relay<'a>(name: Word<'a>, values: &'a Values, hash_key: &str) -> Result<Config, ImportError> {
    let get =
        |key: &str, default: &'a str| values.get(key).map_or(name.with_text(default), Value::word);
    let flag = |word: Word<'_>| match word.text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err(word.expected("True or False")),
    };
    let dynamic = get("DYNAMIC_ROUTER", "False");
    if flag(dynamic)? {
        return Err(dynamic.error(
            "with DYNAMIC_ROUTER, the ring depends on the order in which destinations \
             connect: turn it off",
        ));
    } else if let Some(function) = values.get("KEYFUNC") {
        return Err(function
            .word()
            .error("KEYFUNC changes what is hashed: remove it and use its results as keys"));
    }
    let hash = get(hash_key, "carbon_ch");
    let relay = match hash.text {
        "carbon_ch" => Relay::CARBON,
        "fnv1a_ch" => Relay::FNV1A,
        _ => return Err(hash.expected("carbon_ch or fnv1a_ch")),
    };
    let settings = Graphite {
        replicas: Some(replicas(get("REPLICATION_FACTOR", "1"))?),
        is_diverse: flag(get("DIVERSE_REPLICAS", "True"))?,
        ..Graphite::of(relay)
    };
    let list = get("DESTINATIONS", "");
    let destinations = list
        .text
        .split(',')
        .map(str::trim)
        .filter(|text| !text.is_empty());
    let mut warnings = Vec::new();
    for (key, effect) in ASSUMPTIONS {
        let value = get(key, "False");
        warnings.extend(flag(value)?.then(|| value.warning(&format!("{key} {effect}"))));
    }
    config(
        settings,
        destinations.map(|text| list.with_text(text)),
        warnings,
    )
}
