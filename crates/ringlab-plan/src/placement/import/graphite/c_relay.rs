//! The clusters of carbon-c-relay.

use super::super::config::{Balancing, Config, NamedConfig};
use super::super::words::{Word, lines};
use super::c_relay_rules::rules;
use super::{ImportError, config, replicas};
use crate::placement::system::graphite::Relay;
use crate::placement::topology::router::Graphite;

const CLUSTER_TYPES: [&str; 6] = [
    "carbon_ch",
    "fnv1a_ch",
    "jump_fnv1a_ch",
    "forward",
    "any_of",
    "failover",
];
/// The words that say how carbon-c-relay reaches a destination.
const CONNECTION: [&str; 12] = [
    "proto",
    "tcp",
    "udp",
    "type",
    "linemode",
    "syslog",
    "transport",
    "plain",
    "gzip",
    "lz4",
    "snappy",
    "ssl",
];

pub(super) fn matches(text: &str) -> bool {
    let is_cluster = |words: &Vec<Word<'_>>| match words[..] {
        [first, _, kind, ..] => first.text == "cluster" && CLUSTER_TYPES.contains(&kind.text),
        _ => false,
    };
    text.contains("cluster") && statements(text).iter().any(is_cluster)
}

/// Splits carbon-c-relay's configuration at semicolons. The last statement is the unfinished rest.
fn statements(text: &str) -> Vec<Vec<Word<'_>>> {
    let (mut statements, mut current) = (Vec::new(), Vec::new());
    for word in lines(text).flat_map(|words| {
        words
            .into_iter()
            .take_while(|word| !word.text.starts_with('#'))
    }) {
        let bare = word.text.trim_end_matches(';');
        current.extend((!bare.is_empty()).then(|| word.with_text(bare)));
        if bare.len() < word.text.len() {
            statements.push(std::mem::take(&mut current));
        }
    }
    statements.push(current);
    statements
}

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let statements = statements(text);
    if let Some(word) = statements.last().and_then(|rest| rest.last()) {
        return Err(word.expected_after("\";\""));
    }
    let mut pools = Vec::new();
    for words in &statements {
        let unquoted = words
            .iter()
            .map(|word| word.with_text(word.text.trim_matches('"')));
        if let [first, name, kind, rest @ ..] = &unquoted.collect::<Vec<_>>()[..]
            && first.text == "cluster"
        {
            let hashes = kind.text.ends_with("_ch");
            pools.push(NamedConfig::new(
                *name,
                if hashes {
                    Balancing::Hashed
                } else {
                    Balancing::Other
                },
                cluster(name.text, *kind, rest, &statements),
            ));
        }
    }
    Ok(pools)
}

fn cluster(
    name: &str,
    kind: Word<'_>,
    words: &[Word<'_>],
    statements: &[Vec<Word<'_>>],
) -> Result<Config, ImportError> {
    let relay = match kind.text {
        "carbon_ch" => Relay::C_CARBON,
        "fnv1a_ch" | "jump_fnv1a_ch" => Relay::C_FNV1A,
        _ => {
            return Err(kind.expected(
                "carbon_ch, fnv1a_ch or jump_fnv1a_ch, the cluster types that can be placed",
            ));
        }
    };
    let (replicas, members) = match words {
        [keyword, count, rest @ ..] if keyword.text == "replication" => (replicas(*count)?, rest),
        _ => (1, words),
    };
    if let Some(option) = members
        .iter()
        .find(|word| matches!(word.text, "dynamic" | "useall" | "mtls"))
    {
        return Err(option.error(format!(
            "{:?} is not supported: remove it to place metrics on the listed destinations",
            option.text
        )));
    }
    members
        .iter()
        .try_for_each(|word| word.check_spelling(&["replication"]))?;
    let destinations = members
        .iter()
        .copied()
        .filter(|word| !CONNECTION.contains(&word.text));
    let mut warnings = Vec::new();
    let settings = Graphite {
        is_jump: kind.text == "jump_fnv1a_ch",
        replicas: Some(replicas),
        rules: rules(statements, name, &mut warnings)?,
        ..Graphite::of(relay)
    };
    config(settings, destinations, warnings)
}
