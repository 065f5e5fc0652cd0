//! The settings of one `defaults`, `backend` or `listen` section.

use super::super::config::{self, Balancing, Config, NamedConfig};
use super::super::text::check_not_elided;
use super::rewrites::{self, Rewrites, Target};
use super::servers::{Options, Servers};
use super::{ImportError, Word, balance};
use crate::placement::topology::router::{Haproxy, KeyPart, Proxy};

/// The keywords whose misspelling would change the result.
const KEYWORDS: [&str; 11] = [
    "backend",
    "listen",
    "defaults",
    "mode",
    "balance",
    "hash-type",
    "hash-balance-factor",
    "server",
    "server-template",
    "default-server",
    "use-server",
];

/// What a section inherits from `defaults` and may override.
#[derive(Clone, Default)]
pub(super) struct Settings<'a> {
    /// `None` without a `mode` or `defaults`. The text may then be an excerpt, so HTTP is assumed.
    pub(super) is_http: Option<bool>,
    /// The arguments of the last `balance` line.
    balance: Vec<Word<'a>>,
    /// The arguments of the last `hash-type` line.
    hash_type: Vec<Word<'a>>,
    balance_factor: Option<Word<'a>>,
    /// A `hash-preserve-affinity` line that lets a busy server be passed over.
    loose_affinity: Option<Word<'a>>,
    disabled: Option<Word<'a>>,
    cookie: Option<Word<'a>>,
    state_file: Option<Word<'a>>,
    all_backups: bool,
    server: Options<'a>,
    pub(super) error: Option<ImportError>,
}

pub(super) struct Section<'a> {
    pub(super) name: Word<'a>,
    pub(super) is_defaults: bool,
    pub(super) settings: Settings<'a>,
    pub(super) servers: Servers<'a>,
    /// The sample of a `stick` rule.
    stick: Option<Word<'a>>,
    rewrites: Rewrites<'a>,
    warnings: Vec<String>,
}

impl<'a> Section<'a> {
    pub(super) fn new(name: Word<'a>, is_defaults: bool, settings: Settings<'a>) -> Self {
        Self {
            name,
            is_defaults,
            settings,
            servers: Servers::default(),
            stick: None,
            rewrites: Rewrites::default(),
            warnings: Vec::new(),
        }
    }

    pub(super) fn parse_line(&mut self, line: &[Word<'a>]) -> Result<(), ImportError> {
        self.rewrites.note(line);
        let (keyword, settings) = (line[0], &mut self.settings);
        let texts: Vec<_> = line.iter().map(|word| word.text).collect();
        match texts[..] {
            ["mode", mode] => settings.is_http = Some(mode == "http"),
            ["hash-type"] => return Err(keyword.expected_after("map-based or consistent")),
            ["balance" | "hash-type", ..] if line.len() > 8 => {
                return Err(line[8].expected("the end of the line"));
            }
            ["balance", ..] => settings.balance = line[1..].to_vec(),
            ["hash-type", ..] => settings.hash_type = line[1..].to_vec(),
            ["hash-balance-factor", factor, ..] => {
                settings.balance_factor = (factor != "0").then_some(keyword)
            }
            ["option", "allbackups"] | ["no", "option", "allbackups"] => {
                settings.all_backups = keyword.text != "no"
            }
            ["hash-preserve-affinity", when] => {
                settings.loose_affinity = (when != "always").then_some(keyword)
            }
            ["disabled" | "enabled"] => {
                settings.disabled = (keyword.text == "disabled").then_some(keyword)
            }
            ["cookie" | "persist", ..] => settings.cookie = Some(keyword),
            ["load-server-state-from-file", scope] => {
                settings.state_file = (scope != "none").then_some(keyword)
            }
            ["stick", "on" | "match", _, ..] => self.stick = Some(line[2]),
            ["use-server", ..] => return Err(keyword.error(
                "\"use-server\" overrides the hash and cannot be reproduced: remove it to place \
                     the other keys",
            )),
            ["default-server", ..] => settings.server = settings.server.with(&line[1..])?,
            ["server", ..] => self.servers.server(line, settings.server)?,
            ["server-template", ..] => {
                self.servers.template(line, settings.server)?;
                self.warnings.push(
                    keyword.warning("every server of the template is assumed to have an address"),
                );
            }
            [cut] if "server".starts_with(cut) => return Err(keyword.expected("a complete line")),
            _ => check_not_elided(keyword).and_then(|()| keyword.check_spelling(&KEYWORDS))?,
        }
        Ok(())
    }

    /// `shared` holds the rules outside backends, which may or may not apply to this one.
    pub(super) fn finish(self, shared: &Rewrites<'_>) -> NamedConfig {
        let balancing = self
            .method()
            .map_or(Balancing::Other, |_| Balancing::Hashed);
        NamedConfig::new(self.name, balancing, self.config(shared))
    }

    /// Returns the `balance` method if it hashes.
    fn method(&self) -> Result<Word<'a>, ImportError> {
        let Some(&method) = self.settings.balance.first() else {
            return Err(self.name.error(format!(
                "backend {:?} does not hash: it has no \"balance\" method",
                self.name.text
            )));
        };
        match method.text.split('(').next() {
            Some("hdr" | "uri" | "url_param") if self.settings.is_http == Some(false) => {
                Err(method.error(
                    "this method does not hash outside \"mode http\": HAProxy uses round robin",
                ))
            }
            Some("hdr" | "uri" | "url_param" | "hash" | "rdp-cookie" | "source") => Ok(method),
            _ => Err(method.error(format!(
                "{:?} does not hash: expected uri, url_param, hdr, source or hash",
                method.text
            ))),
        }
    }

    fn config(mut self, shared: &Rewrites<'_>) -> Result<Config, ImportError> {
        let settings = &self.settings;
        let method = settings.error.clone().map_or_else(|| self.method(), Err)?;
        let mut warnings = std::mem::take(&mut self.warnings);
        let mut proxy = balance::hash_type(&settings.hash_type)?;
        let hashed = balance::method(&mut proxy, method, &settings.balance[1..], &mut warnings)?;
        proxy.all_backups = settings.all_backups;
        proxy.default_weight = settings.server.weight;
        self.check_reproducible(&proxy)?;
        warnings.extend(self.assumptions(&proxy, shared));
        Ok(Config {
            settings: config::Settings::Proxy(Proxy::Haproxy(proxy)),
            hashed: Some(hashed),
            nodes: self.servers.nodes,
            warnings,
        })
    }

    fn check_reproducible(&self, proxy: &Haproxy) -> Result<(), ImportError> {
        let settings = &self.settings;
        let sticks_on_key =
            |sample: &Word<'_>| sample.text == "src" && proxy.key == KeyPart::Address;
        let refusals = [
            (
                settings.disabled,
                "\"disabled\" stops the whole backend: remove it to place keys as when it runs",
            ),
            (
                settings.balance_factor.filter(|_| proxy.is_consistent),
                "\"hash-balance-factor\" makes owners depend on load: remove it to place keys as \
                 when idle",
            ),
            (
                settings.loose_affinity.filter(|_| proxy.is_consistent),
                "\"hash-preserve-affinity\" makes owners depend on load: remove it to place keys \
                 as when idle",
            ),
            (
                self.stick.filter(|sample| !sticks_on_key(sample)),
                "a stick table overrides the hash and cannot be reproduced: remove the rule to \
                 place first requests",
            ),
            (
                self.rewrites
                    .get(&Target::Uri)
                    .filter(|_| proxy.key.is_of_uri()),
                "this rule changes the URI before it is hashed: remove it and use the rewritten \
                 URIs as keys",
            ),
        ];
        let mut refusals = refusals.into_iter();
        refusals
            .try_for_each(|(word, message)| word.map_or(Ok(()), |word| Err(word.error(message))))
    }

    fn assumptions(&self, proxy: &Haproxy, shared: &Rewrites<'_>) -> Vec<String> {
        let settings = &self.settings;
        let changed_value = rewrites::hashed_by(&settings.balance)
            .and_then(|target| self.rewrites.get(&target).or(shared.get(&target)));
        let assumptions = [
            (
                settings.cookie,
                "requests with a persistence cookie bypass the hash",
            ),
            (
                self.stick,
                "clients in the stick table keep their server after a change",
            ),
            (
                settings.state_file,
                "the state file can override these weights and states",
            ),
            (
                self.servers.agent_check,
                "the agent of \"agent-check\" can override these weights and states",
            ),
            (
                self.servers.optional_address,
                "with \"init-addr none\", a server whose name does not resolve is down; all are \
                 assumed to resolve",
            ),
            (
                shared.get(&Target::Uri).filter(|_| proxy.key.is_of_uri()),
                "HAProxy hashes the URI after this rewrite, so keys must be in that form",
            ),
            (
                changed_value,
                "this rule changes the hashed value, so keys must be in the changed form",
            ),
        ];
        assumptions
            .into_iter()
            .filter_map(|(word, message)| Some(word?.warning(message)))
            .collect()
    }
}
