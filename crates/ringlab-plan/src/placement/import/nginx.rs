//! Parser for nginx `upstream` blocks.

mod key;
mod tokens;

use std::collections::BTreeMap;

use super::config::{Balancing, Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Names, Word};
use super::{ImportError, Position};
use crate::placement::topology::router::{KeyPart, Nginx, NginxMethod, Proxy};
use crate::placement::topology::{Hashed, Node, Role};

const METHODS: [&str; 8] = [
    "hash",
    "ip_hash",
    "least_conn",
    "least_time",
    "random",
    "fair",
    "consistent_hash",
    "balancer_by_lua_block",
];

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let words = tokens::tokenize(text)?;
    let (mut rest, mut pools) = (&words[..], Vec::new());
    while let [keyword, name, brace, body @ ..] = rest {
        if keyword.text != "upstream" || brace.text != "{" {
            rest = &rest[1..];
            continue;
        }
        let end = body.iter().position(|word| matches!(word.text, "{" | "}"));
        let Some(end) = end.filter(|&end| body[end].text == "}") else {
            return Err(name.error(format!("upstream {:?} has no closing brace", name.text)));
        };
        pools.push(upstream(*name, &body[..end]));
        rest = &body[end..];
    }
    let changers = key::Changers::find(&words);
    for config in pools.iter_mut().flat_map(|pool| &mut pool.config) {
        if let Settings::Proxy(Proxy::Nginx(nginx)) = &config.settings {
            config.warnings.extend(changers.warning(&nginx.key));
        }
    }
    if pools.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has no upstream block: `nginx -T` prints the included files too",
        ));
    }
    Ok(pools)
}

fn upstream(name: Word<'_>, body: &[Word<'_>]) -> NamedConfig {
    let directives = || body.split_inclusive(|word| word.text == ";");
    // The last method wins.
    let method = directives().rfind(|words| METHODS.contains(&words[0].text));
    let balancing = match method {
        Some([method, ..]) if matches!(method.text, "hash" | "ip_hash") => Balancing::Hashed,
        _ => Balancing::Other,
    };
    let mut upstream = Upstream::default();
    let config = directives()
        .try_for_each(|words| upstream.directive(words))
        .and_then(|()| {
            if balancing == Balancing::Other {
                let method = method.map_or("round robin", |words| words[0].text);
                return Err(name.error(format!(
                    "upstream {:?} uses {method}: only \"hash\" and \"ip_hash\" can be placed",
                    name.text
                )));
            }
            upstream.finish()
        });
    NamedConfig::new(name, balancing, config)
}

#[derive(Default)]
struct Upstream<'a> {
    settings: Nginx,
    /// Whether the method seen last hashes.
    hashes: bool,
    hashed: Option<Hashed>,
    servers: Vec<(Word<'a>, Node)>,
    connection_limit: Option<Word<'a>>,
    warnings: Vec<String>,
}

impl<'a> Upstream<'a> {
    /// Processes a directive, including its semicolon.
    fn directive(&mut self, words: &[Word<'a>]) -> Result<(), ImportError> {
        let name = words[0];
        check_not_elided(name)?;
        let arguments = arguments(words)?;
        if METHODS.contains(&name.text) {
            self.hashes = name.text.ends_with("hash");
        }
        match (name.text, arguments) {
            ("server", [address, options @ ..]) => self.server(*address, options)?,
            ("server", []) => return Err(name.expected_after("an address")),
            ("hash", [key]) => self.hash(*key, NginxMethod::Plain)?,
            ("hash", [key, last]) if last.text == "consistent" => {
                self.hash(*key, NginxMethod::Consistent)?
            }
            ("hash", [.., last]) => {
                return Err(last.expected("one key, and then \"consistent\" or \";\""));
            }
            ("hash", []) => return Err(name.expected_after("a key")),
            ("ip_hash", _) => {
                (self.settings.method, self.settings.key) = (NginxMethod::IpHash, KeyPart::Address);
                self.hashed = Some(Hashed::client());
            }
            ("include" | "state" | "upsync" | "balancer_by_lua_file", _) => {
                return Err(name.error(format!(
                    "{:?} is not supported: list the servers explicitly",
                    name.text
                )));
            }
            ("sticky", _) => self
                .warnings
                .push(name.warning("requests in a sticky session bypass the hash")),
            (other, _)
                if other.contains(['.', ':', '='])
                    || matches!(other, "down" | "backup" | "consistent") =>
            {
                return Err(name.expected("a directive"));
            }
            _ => name.check_spelling(&["server", "hash", "ip_hash", "include"])?,
        }
        Ok(())
    }

    fn hash(&mut self, key: Word<'_>, method: NginxMethod) -> Result<(), ImportError> {
        let (part, hashed) = key::read(key)?;
        (self.settings.method, self.settings.key, self.hashed) = (method, part, Some(hashed));
        Ok(())
    }

    fn server(&mut self, address: Word<'a>, options: &[Word<'a>]) -> Result<(), ImportError> {
        let mut node = Node::new(address.text);
        for option in options {
            match option.text.split_inclusive('=').next().unwrap_or_default() {
                name @ "weight=" => node.weight = option.slice_from(name.len()).weight()?.into(),
                "down" | "drain" => node.is_down = true,
                "backup" if self.hashes => {
                    return Err(option.error(
                        "nginx rejects \"backup\" after a hash method: move the method below the \
                         servers",
                    ));
                }
                "backup" => node.role = Role::Backup,
                "service=" => {
                    let message = "these servers come from DNS SRV records: list them explicitly";
                    return Err(option.error(message));
                }
                "max_conns=" if option.text != "max_conns=0" => {
                    self.connection_limit.get_or_insert(*option);
                }
                "max_fails=" | "fail_timeout=" | "max_conns=" | "slow_start=" | "route="
                | "sid=" | "resolve" => {}
                name => {
                    return Err(option
                        .with_text(name)
                        .unknown(&["weight=", "down", "backup"]));
                }
            }
        }
        self.servers.push((address, node));
        Ok(())
    }

    /// Merges the lines that name the same server.
    fn finish(self) -> Result<Config, ImportError> {
        let Self {
            mut settings,
            servers,
            mut warnings,
            hashed,
            connection_limit,
            ..
        } = self;
        warnings.extend(connection_limit.map(|option| {
            option.warning("a server at its max_conns is passed over; keys are placed as when idle")
        }));
        let is_consistent = settings.method == NginxMethod::Consistent;
        if let Some((address, _)) = servers
            .iter()
            .find(|(address, _)| !is_consistent && is_host_name(address.text))
        {
            warnings.push(address.warning("each host name is assumed to resolve to one address"));
        }
        let (mut nodes, mut names, mut indices) = (Vec::new(), Names::default(), BTreeMap::new());
        for (address, node) in servers {
            settings.lines.push((node.name.clone(), node.weight as u32));
            let index = *indices.entry(address.text).or_insert(nodes.len());
            if index == nodes.len() {
                nodes.push(names.admit(node, address)?);
                continue;
            }
            let first = &mut nodes[index];
            if first.role != node.role || !is_consistent && first.is_down != node.is_down {
                return Err(
                    address.error("this server is listed twice in different states: keep one line")
                );
            }
            first.is_down &= node.is_down;
            // On the ring both lines yield the same points, and nginx drops the duplicates.
            first.weight = if is_consistent {
                first.weight.max(node.weight)
            } else {
                first.weight + node.weight
            };
            warnings.push(address.warning(&format!(
                "{} is listed again; its effective weight is {}",
                first.name, first.weight
            )));
        }
        Ok(Config {
            settings: Settings::Proxy(Proxy::Nginx(settings)),
            hashed,
            nodes,
            warnings,
        })
    }
}

/// Returns a directive's arguments, checking that it ends before the next one begins.
fn arguments<'a, 'b>(words: &'b [Word<'a>]) -> Result<&'b [Word<'a>], ImportError> {
    let runs_on = |pair: &&[Word<'_>]| {
        let is_zone_name = pair[0].text == "zone";
        matches!(pair[1].text, "server" | "hash" | "ip_hash") && !is_zone_name
    };
    match (words.windows(2).find(runs_on), words) {
        (None, [_, arguments @ .., end]) if end.text == ";" => Ok(arguments),
        (None, [only]) if only.text == ";" => Err(only.expected("a directive")),
        (pair, _) => Err(pair
            .map_or(words[words.len() - 1], |pair| pair[0])
            .expected_after("\";\"")),
    }
}

fn is_host_name(address: &str) -> bool {
    !address.starts_with('[')
        && !address.starts_with("unix:")
        && address.contains(char::is_alphabetic)
}
