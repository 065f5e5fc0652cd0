//! Parser for twemproxy (nutcracker) configuration, a YAML mapping of pool names to settings.

use super::words::{Names, Word};
use super::yaml::Yaml;
use super::{ImportError, Pool, Pools, Position, check_input};
use crate::placement::nodes::WeightedNode;
use crate::placement::system::System;

/// The default memcached port, which twemproxy omits from the names it hashes.
const KETAMA_PORT: &str = "11211";

/// Parses every pool in a twemproxy configuration. Only ketama distribution is supported.
///
/// ```
/// use ringlab::placement::{Placement, import};
///
/// let text = "cache:\n  distribution: ketama\n  servers:\n   - 10.0.0.1:6379:2 amber\n";
/// for (name, pool) in import::twemproxy_pools(text)? {
///     let twemproxy = pool?.place()?;
///     assert_eq!((name.as_str(), twemproxy.nodes()[0].weight), ("cache", 2));
/// }
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Fails if the input is not YAML or has no pools. An individual pool fails if it is malformed, has
/// duplicate node names, or uses hash tags or an unsupported distribution or hash.
pub fn twemproxy_pools(text: &str) -> Result<Pools, ImportError> {
    let text = check_input(text)?;
    let root = Yaml::parse(text, "a mapping of pools")?;
    let pools = root.entries("a mapping of pools")?;
    if pools.is_empty() {
        return root.expected("a pool");
    }
    let parse_entry = |(name, settings): &(Yaml, Yaml)| {
        let text = name.scalar("the name of a pool")?;
        Ok((text.to_owned(), pool(name, settings)))
    };
    pools.iter().map(parse_entry).collect()
}

fn pool(name: &Yaml, settings: &Yaml) -> Result<Pool, ImportError> {
    let mut pool = Pool {
        system: System::Twemproxy,
        nodes: Vec::new(),
    };
    for (key, value) in settings.entries("a mapping of settings")? {
        let unsupported = |known: &str| {
            let message = format!("only {known} is supported, found {:?}", value.text());
            ImportError::new(value.position, message)
        };
        match key.scalar("the name of a setting")? {
            "distribution" if value.text() != "ketama" => return Err(unsupported("ketama")),
            "hash" => {
                pool.system = match value.text() {
                    "fnv1a_64" => System::Twemproxy,
                    "md5" => System::TwemproxyMd5,
                    _ => return Err(unsupported("fnv1a_64 or md5")),
                }
            }
            "hash_tag" => {
                return Err(ImportError::new(
                    key.position,
                    "hash tags are not supported",
                ));
            }
            "servers" => {
                let servers = value.items("a list of servers")?;
                let mut names = Names::default();
                let servers = servers.iter().map(|value| server(value, &mut names));
                pool.nodes = servers.collect::<Result<_, _>>()?;
            }
            _ => {}
        }
    }
    if pool.nodes.is_empty() {
        let message = format!("pool {:?} has no servers", name.text());
        return Err(ImportError::new(name.position, message));
    }
    Ok(pool)
}

/// Parses `host:port:weight` or a Unix socket's `path:weight`, followed by an optional name.
fn server(value: &Yaml, names: &mut Names) -> Result<WeightedNode, ImportError> {
    let text = value.scalar("host:port:weight")?;
    let Position { line, column } = value.position;
    let whole = Word { text, line, column };
    // Offsets in a quoted, escaped or folded value do not match source columns, so errors point at
    // the start of the value.
    let from = |byte| match value.is_verbatim {
        true => whole.slice_from(byte),
        false => whole,
    };
    let (address, name) = match text.split_once(char::is_whitespace) {
        Some((address, name)) => (address, Some(name.trim())),
        None => (text, None),
    };
    let malformed = || whole.expected("host:port:weight");
    let (endpoint, weight) = address.rsplit_once(':').ok_or_else(malformed)?;
    let weight = from(endpoint.len() + 1).with_text(weight).weight()?;
    let default_name = match endpoint.rsplit_once(':') {
        // A socket's hashed name includes the trailing colon.
        _ if endpoint.starts_with('/') => &address[..=endpoint.len()],
        Some((host, KETAMA_PORT)) => host,
        Some(_) => endpoint,
        None => return Err(malformed()),
    };
    names.node(whole.with_text(name.unwrap_or(default_name)), weight)
}
