//! Parser for the HAProxy `backend` and `listen` sections that use consistent hashing.

use std::collections::BTreeSet;

use super::words::{Names, Word, lines};
use super::{ImportError, Pool, Pools, Position, check_input};
use crate::placement::nodes::WeightedNode;
use crate::placement::system::{HAPROXY_WEIGHT_MAX, System};

const WEIGHT: &str = "a weight from 0 to 256";

/// Keywords that start a section.
const SECTIONS: [&str; 13] = [
    "backend",
    "cache",
    "defaults",
    "frontend",
    "global",
    "http-errors",
    "listen",
    "mailers",
    "peers",
    "program",
    "resolvers",
    "ring",
    "userlist",
];

/// Parses the sections that use consistent hashing, directly or through inherited `defaults`. Other
/// sections are ignored.
///
/// `mode` defaults to `tcp`. If no `defaults` section precedes a backend, the input may be an
/// excerpt, so `http` is assumed.
///
/// Callers must look up the same bytes that HAProxy hashes. For `balance uri` without `whole`, that
/// means cutting the URI at its first `?`.
///
/// ```
/// use ringlab::placement::{Placement, import};
///
/// let text = "backend cache\n  balance uri\n  hash-type consistent\n  server a 10.0.0.1:80 weight 2\n";
/// for (name, pool) in import::haproxy_backends(text)? {
///     let haproxy = pool?.place()?;
///     assert_eq!((name.as_str(), haproxy.nodes()[0].weight), ("cache", 2));
/// }
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Fails if a section inherits from unknown `defaults`, or none uses consistent hashing.
///
/// An individual pool fails on a malformed line, a duplicate server name or id, or an unsupported
/// setting: balancing by client address or partial key (`depth`, `len`, `use_domain_only`), other
/// hash functions, `hash-balance-factor`, `hash-key`, `server-template`, and `backup` or `disabled`
/// servers.
pub fn haproxy_backends(text: &str) -> Result<Pools, ImportError> {
    let text = check_input(text)?;
    let mut sections = Sections::default();
    // One error for each enclosing `.if` block.
    let mut conditions = Vec::new();
    for mut words in lines(text) {
        let comment = words.iter().position(|word| word.text.starts_with('#'));
        words.truncate(comment.unwrap_or(words.len()));
        let Some(first) = words.first() else {
            continue;
        };
        match first.text {
            // Conditions are not evaluated, so accepting the block would apply both branches.
            ".if" => {
                let message = "conditional blocks are not supported: keep only the active branch";
                conditions.push(first.error(message));
            }
            ".elif" | ".else" => {}
            ".endif" => drop(conditions.pop()),
            _ => sections.parse_line(words, conditions.first())?,
        }
    }
    sections.finish_section();
    if !sections.pools.is_empty() {
        return Ok(sections.pools);
    }
    let message = "no backend uses consistent hashing: only \"hash-type consistent\" is supported";
    let not_found = || ImportError::new(Position::START, message);
    Err(sections.unused_hash_type.unwrap_or_else(not_found))
}

/// Parser state across sections.
#[derive(Default)]
struct Sections<'a> {
    /// The `defaults` sections and their names, in input order.
    defaults: Vec<(&'a str, Settings<'a>)>,
    current: Option<Section<'a>>,
    pools: Pools,
    /// An error for the first `hash-type consistent` whose `balance` method does not hash.
    unused_hash_type: Option<ImportError>,
}

impl<'a> Sections<'a> {
    /// Processes a non-empty line. `condition` is the error for an enclosing `.if` block.
    fn parse_line(
        &mut self,
        line: Vec<Word<'a>>,
        condition: Option<&ImportError>,
    ) -> Result<(), ImportError> {
        let starts_section = SECTIONS.contains(&line[0].text);
        if starts_section {
            self.finish_section();
            self.start_section(&line)?;
        }
        if let Some(section) = &mut self.current {
            let error = &mut section.settings.error;
            *error = error.take().or_else(|| condition.cloned());
            if !starts_section {
                section.parse_line(line);
            }
        }
        Ok(())
    }

    fn start_section(&mut self, words: &[Word<'a>]) -> Result<(), ImportError> {
        let is_defaults = words[0].text == "defaults";
        if !is_defaults && !matches!(words[0].text, "backend" | "listen") {
            return Ok(());
        }
        let settings = match words {
            [.., from, name] if from.text == "from" => {
                let inherited = self
                    .defaults
                    .iter()
                    .rfind(|(defaults_name, _)| *defaults_name == name.text);
                let missing = || name.error("no earlier \"defaults\" section has this name");
                Some(inherited.ok_or_else(missing)?)
            }
            _ => self.defaults.last().filter(|_| !is_defaults),
        };
        self.current = Some(Section {
            name: words.get(1).map_or("", |name| name.text),
            is_defaults,
            settings: settings.map_or_else(Settings::default, |(_, settings)| Settings {
                has_defaults: true,
                ..settings.clone()
            }),
            ..Section::default()
        });
        Ok(())
    }

    fn finish_section(&mut self) {
        let Some(section) = self.current.take() else {
            return;
        };
        if section.is_defaults {
            self.defaults.push((section.name, section.settings));
            return;
        }
        let [hash_type, method, ..] = section.settings.hash_type[..] else {
            return;
        };
        if method.text != "consistent" {
            return;
        }
        if section.settings.hashes() {
            let name = section.name.to_owned();
            self.pools.push((name, section.pool()));
        } else {
            let message = "this has no effect without a \"balance\" that hashes, as \"balance uri\" does \
                        in \"mode http\"";
            self.unused_hash_type
                .get_or_insert(hash_type.error(message));
        }
    }
}

/// Settings that a section inherits from `defaults` and may override. They are validated only if
/// the section uses consistent hashing.
#[derive(Clone, Default)]
struct Settings<'a> {
    has_defaults: bool,
    /// The last `mode` line.
    mode: Vec<Word<'a>>,
    /// The last `balance` line.
    balance: Vec<Word<'a>>,
    /// The last `hash-type` line.
    hash_type: Vec<Word<'a>>,
    /// The last `hash-balance-factor` line.
    balance_factor: Vec<Word<'a>>,
    /// The `default-server` weight. `None` means 1.
    weight: Option<u32>,
    /// The first error from a server line or conditional block.
    error: Option<ImportError>,
}

impl Settings<'_> {
    /// Returns whether the `balance` method hashes. Outside HTTP mode, HAProxy replaces
    /// HTTP-specific methods with round robin.
    fn hashes(&self) -> bool {
        let mode = self.mode.get(1).map(|mode| mode.text);
        let is_http = mode.map_or(!self.has_defaults, |mode| mode == "http");
        let method = self
            .balance
            .get(1)
            .and_then(|method| method.text.split('(').next());
        match method {
            Some("hash" | "rdp-cookie" | "source") => true,
            Some("hdr" | "uri" | "url_param") => is_http,
            _ => false,
        }
    }

    /// Rejects `balance` methods that hash anything other than the whole key.
    fn check_balance(&self) -> Result<(), ImportError> {
        let [_, method, options @ ..] = &self.balance[..] else {
            return Ok(());
        };
        for option in [method].into_iter().chain(options) {
            // Strip the sample fetch's arguments and converters.
            let fetched = option.text.split([',', '(']).next();
            let is_address = fetched.is_some_and(|name| name == "src" || name.ends_with("_ip"));
            let is_unsupported = matches!(
                (method.text, fetched),
                ("source", _) | ("uri", Some("depth" | "len")) | (_, Some("use_domain_only"))
            );
            if is_unsupported || method.text == "hash" && is_address {
                return Err(option.error("only hashing of whole keys is supported"));
            }
        }
        Ok(())
    }

    fn default_server(&mut self, line: &[Word<'_>]) -> Result<(), ImportError> {
        let (weight, _) = options(&line[1..], self.weight)?;
        self.weight = Some(weight);
        Ok(())
    }
}

/// Maps the hash function on a `hash-type` line to a [`System`].
fn system(function: &[Word<'_>]) -> Result<System, ImportError> {
    let texts: Vec<&str> = function.iter().map(|word| word.text).collect();
    match texts[..] {
        [] | ["sdbm", "avalanche"] => Ok(System::Haproxy),
        ["djb2"] => Ok(System::HaproxyDjb2),
        ["djb2", "avalanche"] => Ok(System::HaproxyDjb2Avalanche),
        _ => Err(function[0].error(format!(
            "hash function {:?} is not supported: use the default, \"sdbm avalanche\", \"djb2\" or \
             \"djb2 avalanche\"",
            texts.join(" ")
        ))),
    }
}

/// The section being parsed.
#[derive(Default)]
struct Section<'a> {
    name: &'a str,
    is_defaults: bool,
    settings: Settings<'a>,
    nodes: Vec<WeightedNode>,
    names: Names,
    /// The explicit server ids seen so far.
    ids: BTreeSet<u32>,
}

impl<'a> Section<'a> {
    fn parse_line(&mut self, line: Vec<Word<'a>>) {
        let settings = &mut self.settings;
        let setting = match line[0].text {
            "mode" => &mut settings.mode,
            "balance" => &mut settings.balance,
            "hash-type" => &mut settings.hash_type,
            "hash-balance-factor" => &mut settings.balance_factor,
            _ => return self.parse_server_line(&line),
        };
        *setting = line;
    }

    fn parse_server_line(&mut self, line: &[Word<'a>]) {
        let result = match line[0].text {
            "server" => self.server(line),
            "default-server" => self.settings.default_server(line),
            "server-template" => {
                let message = "\"server-template\" is not supported: list the servers explicitly";
                Err(line[0].error(message))
            }
            _ => Ok(()),
        };
        if let Err(error) = result {
            self.settings.error.get_or_insert(error);
        }
    }

    fn server(&mut self, line: &[Word<'a>]) -> Result<(), ImportError> {
        let [_, name, _, rest @ ..] = line else {
            return Err(line[0].expected_after("a name and an address"));
        };
        let (weight, id) = options(rest, self.settings.weight)?;
        let node = self.names.node(*name, weight)?;
        if let Some((id, word)) = id
            && !self.ids.insert(id)
        {
            return Err(word.error(format!("id {id} is already used by another server")));
        }
        let id = id.map(|(id, _)| id);
        self.nodes.push(WeightedNode { id, ..node });
        Ok(())
    }

    /// Converts the section to a pool, or fails if it uses an unsupported setting.
    fn pool(self) -> Result<Pool, ImportError> {
        let (settings, nodes) = (self.settings, self.nodes);
        settings.check_balance()?;
        if let [bounded, factor, ..] = settings.balance_factor[..]
            && factor.text != "0"
        {
            return Err(bounded.error("\"hash-balance-factor\" is not supported"));
        }
        let system = system(&settings.hash_type[2..])?;
        settings.error.map_or(Ok(Pool { system, nodes }), Err)
    }
}

/// Parses server options into a weight and an optional id. The id keeps its word for error
/// reporting.
fn options<'a>(
    words: &[Word<'a>],
    default_weight: Option<u32>,
) -> Result<(u32, Option<(u32, Word<'a>)>), ImportError> {
    let (mut weight, mut id) = (default_weight.unwrap_or(1), None);
    let mut words = words.iter();
    while let Some(option) = words.next() {
        let mut value = || {
            let missing = || option.expected_after("a number");
            words.next().copied().ok_or_else(missing)
        };
        match option.text {
            "weight" => {
                let word = value()?;
                weight = word.number(WEIGHT)?;
                if weight > HAPROXY_WEIGHT_MAX {
                    return Err(word.error(format!("expected {WEIGHT}, found {weight}")));
                }
            }
            "id" => {
                let word = value()?;
                match word.number("an integer")? {
                    0 => return Err(word.error("expected an id of at least 1, found 0")),
                    number => id = Some((number, word)),
                }
            }
            "backup" | "disabled" | "hash-key" => {
                let message = format!("{:?} is not supported", option.text);
                return Err(option.error(message));
            }
            // Skip the argument, which could look like another option.
            "agent-send" | "cookie" | "namespace" | "redir" | "sni" | "verifyhost" => {
                words.next();
            }
            _ => {}
        }
    }
    Ok((weight, id))
}
