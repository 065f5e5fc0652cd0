//! Parsers for the configurations of Graphite's two relays, and what they share.

mod c_relay;
mod c_relay_rules;
mod carbon_relay;
mod ini;

use ringlab_core::ring::REPLICAS_MAX;

use super::config::{Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Names, Word, whole_lines};
use super::{ImportError, Position};
use crate::placement::system::graphite::{Destination, Relay};
use crate::placement::topology::Node;
use crate::placement::topology::router::Graphite;

pub(super) fn matches(text: &str) -> bool {
    carbon_relay::matches(text) || c_relay::matches(text) || relay_ng_route(text).is_some()
}

/// Finds a route of carbon-relay-ng, in TOML or as a command.
fn relay_ng_route(text: &str) -> Option<Word<'_>> {
    whole_lines(text).find(|line| {
        let start = line.text.trim_start_matches([' ', '\t', '"', '\'']);
        start.starts_with("addRoute ") || start.starts_with("[[route]]")
    })
}

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    whole_lines(text).try_for_each(check_not_elided)?;
    if let Some(route) = relay_ng_route(text) {
        return Err(route.error(
            "this is a route of carbon-relay-ng, whose hashing is not reproduced: only \
             carbon-relay and carbon-c-relay are supported",
        ));
    }
    let pools = if carbon_relay::matches(text) {
        carbon_relay::read(text)?
    } else {
        c_relay::read(text)?
    };
    if pools.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has neither a [relay] section nor a cluster; section names are in lower case",
        ));
    }
    Ok(pools)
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
        warnings.push(
            "carbon-relay's fnv1a_ch hashes only instance names, so destinations without one \
             get almost no metrics"
                .to_owned(),
        );
    }
    Ok(Config {
        settings: Settings::Graphite(settings),
        hashed: None,
        nodes,
        warnings,
    })
}
