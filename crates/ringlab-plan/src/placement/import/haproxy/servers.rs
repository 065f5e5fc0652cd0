//! The `server`, `server-template` and `default-server` lines.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::super::words::Names;
use super::{ImportError, Word};
use crate::placement::system::HAPROXY_WEIGHT_MAX;
use crate::placement::topology::{Node, Role};

const PLACEMENT_OPTIONS: [&str; 7] = [
    "weight",
    "id",
    "backup",
    "no-backup",
    "disabled",
    "enabled",
    "hash-key",
];
/// Other options without a hyphen that take no value.
const FLAGS: [&str; 5] = ["check", "renegotiate", "ssl", "stick", "tfo"];
/// Other options that take a value: those without a hyphen, and those whose value is free text.
const VALUED: [&str; 38] = [
    "addr",
    "agent-send",
    "alpn",
    "cc",
    "check-sni",
    "ciphers",
    "ciphersuites",
    "cookie",
    "crt",
    "curves",
    "downinter",
    "fall",
    "fastinter",
    "guid",
    "inter",
    "interface",
    "ktls",
    "maxconn",
    "maxqueue",
    "minconn",
    "namespace",
    "npn",
    "observe",
    "pool-conn-name",
    "port",
    "proto",
    "redir",
    "rise",
    "shard",
    "sigalgs",
    "slowstart",
    "sni",
    "socks4",
    "source",
    "usesrc",
    "verify",
    "verifyhost",
    "ws",
];

/// The server options that affect placement.
#[derive(Clone, Copy, Default)]
pub(super) struct Options<'a> {
    pub(super) weight: Option<u32>,
    id: Option<Word<'a>>,
    is_backup: bool,
    is_disabled: bool,
    has_resolvers: bool,
    /// The server whose state this one follows.
    track: Option<Word<'a>>,
    agent_check: Option<Word<'a>>,
    /// An `init-addr` that lets HAProxy start without this server's address.
    optional_address: Option<Word<'a>>,
}

impl<'a> Options<'a> {
    /// Returns these options, overridden by `words`.
    pub(super) fn with(mut self, words: &[Word<'a>]) -> Result<Self, ImportError> {
        let mut words = words.iter().copied();
        let mut may_be_value = false;
        while let Some(option) = words.next() {
            let mut value = |what| words.next().ok_or_else(|| option.expected_after(what));
            let follows_unknown = std::mem::take(&mut may_be_value);
            match option.text {
                "weight" => self.weight = Some(weight(value("a number")?)?),
                "id" => self.id = Some(value("a number")?),
                "backup" | "no-backup" => self.is_backup = option.text == "backup",
                "disabled" | "enabled" => self.is_disabled = option.text == "disabled",
                "track" => self.track = Some(value("a server")?),
                "resolvers" => {
                    value("a value")?;
                    self.has_resolvers = true;
                }
                "agent-check" => self.agent_check = Some(option),
                "no-agent-check" => self.agent_check = None,
                "init-addr" => {
                    let mut methods = value("a method")?.text.split(',');
                    self.optional_address = methods.any(|name| name == "none").then_some(option);
                }
                "hash-key" => {
                    if value("a value")?.text != "id" {
                        return Err(option.error("only \"hash-key id\" is supported"));
                    }
                }
                known if FLAGS.contains(&known) => {}
                known if VALUED.contains(&known) => _ = value("a value")?,
                // Every release adds hyphenated options, so they are not listed.
                other if other.contains('-') || follows_unknown && !other.starts_with("weight") => {
                    option.check_spelling(&PLACEMENT_OPTIONS)?;
                    may_be_value = other.contains('-');
                }
                _ => return Err(option.unknown(&PLACEMENT_OPTIONS)),
            }
        }
        Ok(self)
    }
}

fn weight(word: Word<'_>) -> Result<u32, ImportError> {
    const WEIGHT: &str = "a weight from 0 to 256";
    match word.number(WEIGHT)? {
        weight @ 0..=HAPROXY_WEIGHT_MAX => Ok(weight),
        weight => Err(word.error(format!("expected {WEIGHT}, found {weight}"))),
    }
}

/// The servers of one section.
#[derive(Default)]
pub(super) struct Servers<'a> {
    pub(super) nodes: Vec<Node>,
    /// The index of each server that tracks another, and the other's name.
    pub(super) tracked: Vec<(usize, &'a str)>,
    /// The first use of the [`Options`] with these names.
    pub(super) agent_check: Option<Word<'a>>,
    pub(super) optional_address: Option<Word<'a>>,
    names: Names,
    ids: BTreeSet<u32>,
}

impl<'a> Servers<'a> {
    pub(super) fn server(
        &mut self,
        line: &[Word<'a>],
        defaults: Options<'a>,
    ) -> Result<(), ImportError> {
        let [_, name, address, options @ ..] = line else {
            return Err(line[0].expected_after("a name and an address"));
        };
        self.push(*name, *address, defaults.with(options)?)
    }

    pub(super) fn template(
        &mut self,
        line: &[Word<'a>],
        defaults: Options<'a>,
    ) -> Result<(), ImportError> {
        let [_, prefix, count, address, options @ ..] = line else {
            return Err(line[0].expected_after("a prefix, a count and an address"));
        };
        let options = defaults.with(options)?;
        for number in
            numbers(count.text).ok_or_else(|| count.expected("a count or a range such as 1-5"))?
        {
            self.push(
                prefix.with_text(&format!("{}{number}", prefix.text)),
                *address,
                options,
            )?;
        }
        Ok(())
    }

    fn push(
        &mut self,
        name: Word<'_>,
        address: Word<'_>,
        options: Options<'a>,
    ) -> Result<(), ImportError> {
        if address.text.starts_with('_') {
            return Err(address.error(
                "these servers and their weights come from DNS SRV records: list them explicitly",
            ));
        }
        let is_numeric = address
            .text
            .bytes()
            .all(|byte| byte.is_ascii_digit() || byte == b'.');
        if is_numeric && address.text.parse::<std::net::Ipv4Addr>().is_err() {
            return Err(address.expected("a complete address"));
        }
        let host = address.text.split(':').next().unwrap_or_default();
        let is_host_name = host.contains(char::is_alphabetic);
        let node = Node {
            // By default, HAProxy gives no two servers of a backend the same record.
            is_discovered: is_host_name && options.has_resolvers,
            address: Some(address.text.to_owned()),
            weight: options.weight.unwrap_or(1).into(),
            role: if options.is_backup {
                Role::Backup
            } else {
                Role::Active
            },
            is_down: options.is_disabled,
            id: options.id.map(|id| self.claim_id(id)).transpose()?,
            ..Node::new(name.text)
        };
        self.tracked
            .extend(options.track.map(|target| (self.nodes.len(), target.text)));
        self.agent_check = self.agent_check.or(options.agent_check);
        if is_host_name {
            self.optional_address = self.optional_address.or(options.optional_address);
        }
        self.nodes.push(self.names.admit(node, name)?);
        Ok(())
    }

    fn claim_id(&mut self, word: Word<'_>) -> Result<String, ImportError> {
        match word.number("an integer")? {
            0 => Err(word.error("expected an id of at least 1, found 0")),
            id if self.ids.insert(id) => Ok(id.to_string()),
            id => Err(word.error(format!("id {id} is already used by another server"))),
        }
    }
}

fn numbers(count: &str) -> Option<RangeInclusive<u32>> {
    let (first, last) = count.split_once('-').unwrap_or(("1", count));
    Some(first.parse().ok()?..=last.parse().ok()?).filter(|numbers| !numbers.is_empty())
}
