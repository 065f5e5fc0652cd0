//! Parsers for the relay sections of `carbon.conf`, and for the clusters of carbon-c-relay.

use std::collections::BTreeMap;

use super::config::{Balancing, Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Names, Word, lines, whole_lines};
use super::{ImportError, Position};
use crate::placement::system::graphite::{Destination, Relay};
use crate::placement::topology::Node;
use crate::placement::topology::router::Graphite;
use crate::ring::REPLICAS_MAX;

const KEYS: [&str; 7] = [
    "RELAY_METHOD",
    "DESTINATIONS",
    "REPLICATION_FACTOR",
    "DIVERSE_REPLICAS",
    "ROUTER_HASH_TYPE",
    "DYNAMIC_ROUTER",
    "KEYFUNC",
];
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

/// A section's values by key.
type Section<'a> = BTreeMap<String, Word<'a>>;

pub(super) fn matches(text: &str) -> bool {
    is_carbon_conf(text) || text.contains("cluster") && statements(text).iter().any(|words| matches!(words[..], [first, _, kind, ..] if first.text == "cluster" && CLUSTER_TYPES.contains(&kind.text)))
}

fn is_carbon_conf(text: &str) -> bool {
    text.lines().any(|line| {
        KEYS[..2]
            .iter()
            .any(|key| line.trim_start().starts_with(key))
    })
}

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    whole_lines(text).try_for_each(check_not_elided)?;
    let pools = if is_carbon_conf(text) {
        carbon_conf(text)?
    } else {
        c_relay(text)?
    };
    if pools.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has neither a [relay] section nor a cluster",
        ));
    }
    Ok(pools)
}

fn carbon_conf(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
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
        return Err(dynamic.error("with DYNAMIC_ROUTER, the ring depends on the order in which destinations connect: turn it off"));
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
    config(
        settings,
        destinations.map(|text| list.with_text(text)),
        Vec::new(),
    )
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
        current.extend((!bare.is_empty()).then(|| word.with_text(bare.trim_matches('"'))));
        if bare.len() < word.text.len() {
            statements.push(std::mem::take(&mut current));
        }
    }
    statements.push(current);
    statements
}

fn c_relay(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let statements = statements(text);
    if let Some(word) = statements.last().and_then(|rest| rest.last()) {
        return Err(word.expected_after("\";\""));
    }
    let mut warnings = vec!["carbon-c-relay replaces unusual characters in a name before it hashes, so keys must be as they are stored".to_owned()];
    let rewrites = statements
        .iter()
        .flatten()
        .filter(|word| matches!(word.text, "rewrite" | "using"));
    warnings.extend(rewrites.take(1).map(|word| {
        word.warning("this rule changes what is hashed, so keys must be in the changed form")
    }));
    let mut pools = Vec::new();
    for words in &statements {
        if let [first, name, kind, rest @ ..] = &words[..]
            && first.text == "cluster"
        {
            let hashes = kind.text.ends_with("_ch");
            pools.push(NamedConfig::new(
                *name,
                if hashes {
                    Balancing::Consistent
                } else {
                    Balancing::Other
                },
                cluster(*kind, rest, warnings.clone()),
            ));
        }
    }
    Ok(pools)
}

fn cluster(
    kind: Word<'_>,
    words: &[Word<'_>],
    warnings: Vec<String>,
) -> Result<Config, ImportError> {
    let relay = match kind.text {
        "carbon_ch" => Relay::C_CARBON,
        "fnv1a_ch" => Relay::C_FNV1A,
        _ => {
            return Err(
                kind.expected("carbon_ch or fnv1a_ch, the cluster types that can be placed")
            );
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
    config(
        Graphite {
            relay,
            replicas,
            is_diverse: false,
        },
        destinations,
        warnings,
    )
}

fn replicas(word: Word<'_>) -> Result<usize, ImportError> {
    let expected = format!("1 to {REPLICAS_MAX} replicas");
    let count = word.number(&expected)?;
    (1..=REPLICAS_MAX)
        .contains(&count)
        .then_some(count)
        .ok_or_else(|| word.expected(&expected))
}

fn config<'a>(
    settings: Graphite,
    destinations: impl Iterator<Item = Word<'a>>,
    mut warnings: Vec<String>,
) -> Result<Config, ImportError> {
    let mut names = Names::default();
    let admit = |word: Word<'_>| {
        if word.text.contains(char::is_whitespace) || word.text == "cluster" || word.text == "match"
        {
            return Err(word.expected("a destination or the end of the list"));
        }
        names.admit(Node::new(Graphite::node_name(word.text)), word)
    };
    let nodes: Vec<_> = destinations.map(admit).collect::<Result<_, _>>()?;
    if settings.relay == Relay::FNV1A
        && nodes
            .iter()
            .any(|node| Destination::new(&node.name).instance.is_none())
    {
        warnings.push("carbon-relay's fnv1a_ch hashes only instance names, so destinations without one get almost no metrics".to_owned());
    }
    Ok(Config {
        settings: Settings::Graphite(settings),
        hashed: None,
        nodes,
        warnings,
    })
}
