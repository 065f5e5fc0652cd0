//! The relay sections of `carbon.conf`.

use std::collections::BTreeMap;

use super::super::config::{Balancing, Config, NamedConfig};
use super::super::words::{Word, whole_lines};
use super::{ImportError, config, replicas};
use crate::placement::system::graphite::Relay;
use crate::placement::topology::router::Graphite;

const KEYS: [&str; 7] = [
    "RELAY_METHOD",
    "DESTINATIONS",
    "REPLICATION_FACTOR",
    "DIVERSE_REPLICAS",
    "ROUTER_HASH_TYPE",
    "DYNAMIC_ROUTER",
    "KEYFUNC",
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

/// A section's values by key.
type Section<'a> = BTreeMap<String, Word<'a>>;

pub(super) fn matches(text: &str) -> bool {
    text.lines().any(|line| {
        KEYS[..2]
            .iter()
            .any(|key| line.trim_start().starts_with(key))
    })
}

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    // An excerpt may lack its heading.
    let mut sections = vec![(
        Word {
            text: "relay",
            line: 1,
            column: 1,
        },
        Section::new(),
    )];
    for line in whole_lines(text) {
        let (content, last) = (line.text.trim(), sections.len() - 1);
        let (name, values) = &mut sections[last];
        if let Some(heading) = content
            .strip_prefix('[')
            .and_then(|rest| rest.strip_suffix(']'))
        {
            sections.push((line.with_text(heading), Section::new()));
        } else if content.is_empty()
            || content.starts_with(['#', ';'])
            || !name.text.starts_with("relay")
        {
            continue;
        } else {
            let (key, value) = content.split_once('=').ok_or_else(|| {
                line.error("expected KEY = value: join a continued value into one line")
            })?;
            let key = key.trim().to_ascii_uppercase();
            if let Some(close) = KEYS
                .iter()
                .find(|known| (1..=2).contains(&strsim::osa_distance(known, &key)))
            {
                return Err(line.error(format!("unknown setting {key:?}: did you mean {close:?}?")));
            }
            values.insert(key, line.with_text(value.trim()));
        }
    }
    sections.retain(|(_, values)| !values.is_empty());
    let inherited = sections
        .iter()
        .find(|(name, _)| name.text == "relay")
        .map(|(_, values)| values.clone())
        .unwrap_or_default();
    let pool = |(name, own): (Word<'_>, Section<'_>)| {
        let values: Section<'_> = inherited.clone().into_iter().chain(own).collect();
        let hashes = values
            .get("RELAY_METHOD")
            .is_some_and(|method| method.text == "consistent-hashing");
        NamedConfig::new(
            name,
            if hashes {
                Balancing::Consistent
            } else {
                Balancing::Other
            },
            relay(name, &values),
        )
    };
    Ok(sections.into_iter().map(pool).collect())
}

fn relay<'a>(name: Word<'a>, values: &Section<'a>) -> Result<Config, ImportError> {
    let get =
        |key: &str, default: &'a str| values.get(key).copied().unwrap_or(name.with_text(default));
    let flag = |word: Word<'_>| match word.text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err(word.expected("True or False")),
    };
    let (method, dynamic, hash) = (
        get("RELAY_METHOD", "rules"),
        get("DYNAMIC_ROUTER", "False"),
        get("ROUTER_HASH_TYPE", "carbon_ch"),
    );
    if method.text != "consistent-hashing" {
        return Err(method.expected("RELAY_METHOD = consistent-hashing"));
    } else if flag(dynamic)? {
        return Err(dynamic.error(
            "with DYNAMIC_ROUTER, the ring depends on the order in which destinations \
             connect: turn it off",
        ));
    } else if let Some(function) = values.get("KEYFUNC") {
        return Err(
            function.error("KEYFUNC changes what is hashed: remove it and use its results as keys")
        );
    }
    let settings = Graphite {
        relay: match hash.text {
            "carbon_ch" => Relay::CARBON,
            "fnv1a_ch" => Relay::FNV1A,
            _ => return Err(hash.expected("carbon_ch or fnv1a_ch")),
        },
        replicas: replicas(get("REPLICATION_FACTOR", "1"))?,
        is_diverse: flag(get("DIVERSE_REPLICAS", "True"))?,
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
