//! Parser for twemproxy (nutcracker) configuration, a YAML mapping of pool names to settings.

use super::ImportError;
use super::config::{Balancing, Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Names, Word, whole_lines};
use super::yaml::Yaml;
use crate::placement::system::hashkit::KeyHash;
use crate::placement::topology::Node;
use crate::placement::topology::router::{Proxy, Twemproxy};

const PLACEMENT_SETTINGS: [&str; 5] = [
    "hash",
    "hash_tag",
    "distribution",
    "servers",
    "auto_eject_hosts",
];
const OTHER_SETTINGS: [&str; 13] = [
    "listen",
    "timeout",
    "backlog",
    "client_connections",
    "redis",
    "redis_auth",
    "redis_db",
    "preconnect",
    "tcpkeepalive",
    "reuseport",
    "server_connections",
    "server_retry_timeout",
    "server_failure_limit",
];

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    // Three dots also end a YAML document, but such files mark the start too.
    let is_end_marker = |line: &Word<'_>| line.text == "...";
    let has_start_marker = text.lines().any(|line| line == "---");
    whole_lines(text)
        .filter(|line| !(has_start_marker && is_end_marker(line)))
        .try_for_each(check_not_elided)?;
    let root = Yaml::parse(text, "a mapping of pools")?;
    let pools = pools_in(&root)
        .unwrap_or(&root)
        .entries("a mapping of pools")?;
    if pools.is_empty() {
        return root.expected("a pool");
    }
    let parse_entry = |(name, settings): &(Yaml, Yaml)| {
        name.scalar("the name of a pool")?;
        // Every pool shards, so none is preferred for its distribution.
        Ok(NamedConfig::new(
            name.word(),
            Balancing::Hashed,
            pool(name.word(), settings),
        ))
    };
    pools.iter().map(parse_entry).collect()
}

/// Finds the mapping of pools, which Helm values nest under other keys.
fn pools_in(value: &Yaml) -> Option<&Yaml> {
    let has_servers = value.entries("a mapping").is_ok()
        && value.children().any(|pool| pool.get("servers").is_some());
    has_servers
        .then_some(value)
        .or_else(|| value.children().find_map(pools_in))
}

fn pool(name: Word<'_>, settings: &Yaml) -> Result<Config, ImportError> {
    let mut proxy = Twemproxy::new(KeyHash::DEFAULT);
    let (mut nodes, mut warnings, mut seen) = (Vec::new(), Vec::new(), Vec::new());
    for (key, value) in settings.entries("a mapping of settings")? {
        let key = key.word();
        if seen.contains(&key.text) {
            return Err(key.error(format!("{:?} is set twice: keep one", key.text)));
        }
        match key.text {
            "servers" => {
                let mut names = Names::default();
                for item in value.items("a list of servers")? {
                    nodes.push(names.admit(server(item)?, item.word())?);
                }
            }
            known if PLACEMENT_SETTINGS.contains(&known) => set(&mut proxy, known, value.word())?,
            known if OTHER_SETTINGS.contains(&known) => continue,
            unknown => {
                // Forks add settings, so only those that seem to concern placement are errors.
                key.check_spelling(&PLACEMENT_SETTINGS)?;
                if ["hash", "tag", "dist", "eject", "weight", "<<"]
                    .iter()
                    .any(|part| unknown.contains(part))
                {
                    return Err(key.unknown(&[]));
                }
                warnings.push(key.warning(&format!(
                    "ignored {unknown:?}, with which twemproxy 0.5.0 does not start"
                )));
                continue;
            }
        }
        seen.push(key.text);
    }
    if nodes.is_empty() {
        return Err(name.error(format!("pool {:?} has no servers", name.text)));
    }
    if proxy.hash.name == "crc32" && !proxy.is_modula {
        warnings.push("crc32 yields only 15 bits, so ketama puts nearly all keys on one server; crc32a does not".to_owned());
    }
    Ok(Config {
        settings: Settings::Proxy(Proxy::Twemproxy(proxy)),
        hashed: None,
        nodes,
        warnings,
    })
}

fn set(proxy: &mut Twemproxy, setting: &str, value: Word<'_>) -> Result<(), ImportError> {
    match (setting, value.text) {
        ("distribution", "ketama" | "modula") => proxy.is_modula = value.text == "modula",
        ("distribution", "random") => {
            return Err(value.error("with a random distribution, keys have no owners"));
        }
        ("distribution", _) => return Err(value.expected("ketama or modula")),
        ("hash", name) => {
            let unknown = || {
                value.expected(&format!(
                    "one of {}",
                    KeyHash::ALL.map(|hash| hash.name).join(", ")
                ))
            };
            proxy.hash = KeyHash::named(name).ok_or_else(unknown)?;
        }
        ("hash_tag", tag) => {
            proxy.hash_tag = Some(
                tag.as_bytes()
                    .try_into()
                    .map_err(|_| value.expected("two characters in quotes"))?,
            )
        }
        _ => proxy.auto_eject_hosts = value.number("true or false")?,
    }
    Ok(())
}

/// Parses `host:port:weight` or a Unix socket's `path:weight`, followed by an optional name.
fn server(value: &Yaml) -> Result<Node, ImportError> {
    let text = value.scalar("host:port:weight")?;
    let whole = value.word();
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
    let has_port = endpoint
        .rsplit_once(':')
        .is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if !has_port && !endpoint.starts_with('/') || name.is_some_and(|name| name.contains(' ')) {
        return Err(malformed());
    }
    let name = name.map_or_else(|| Twemproxy::default_name(endpoint), str::to_owned);
    Ok(Node {
        address: Some(endpoint.to_owned()),
        ..Node::new(name).with_weight(weight.into())
    })
}
