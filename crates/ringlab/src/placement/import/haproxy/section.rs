//! The settings of one `defaults`, `backend` or `listen` section.

use super::super::config::{self, Balancing, Config, NamedConfig};
use super::super::text::check_not_elided;
use super::servers::{Options, Servers};
use super::{ImportError, Word, balance};
use crate::placement::topology::router::{KeyPart, Proxy};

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
    pub(super) servers: Servers,
    /// The sample of a `stick` rule.
    stick: Option<Word<'a>>,
    /// A rule that changes the URI before it is hashed.
    pub(super) rewrite: Option<Word<'a>>,
    /// Such a rule in a frontend, which may or may not lead here.
    pub(super) frontend_rewrite: Option<Word<'a>>,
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
            rewrite: None,
            frontend_rewrite: None,
            warnings: Vec::new(),
        }
    }

    pub(super) fn parse_line(&mut self, line: &[Word<'a>]) -> Result<(), ImportError> {
        let (keyword, settings) = (line[0], &mut self.settings);
        let texts: Vec<_> = line.iter().map(|word| word.text).collect();
        match texts[..] {
            ["mode", mode] => settings.is_http = Some(mode == "http"),
            ["hash-type"] => return Err(keyword.expected_after("map-based or consistent")),
            ["balance" | "hash-type", ..] if line.len() > 8 => return Err(line[8].expected("the end of the line")),
            ["balance", ..] => settings.balance = line[1..].to_vec(),
            ["hash-type", ..] => settings.hash_type = line[1..].to_vec(),
            ["hash-balance-factor", factor, ..] => settings.balance_factor = (factor != "0").then_some(keyword),
            ["option", "allbackups"] | ["no", "option", "allbackups"] => settings.all_backups = keyword.text != "no",
            ["cookie", ..] => settings.cookie = Some(keyword),
            ["load-server-state-from-file", scope] => settings.state_file = (scope != "none").then_some(keyword),
            ["stick", "on" | "match", _, ..] => self.stick = Some(line[2]),
            ["use-server", ..] => return Err(keyword.error("\"use-server\" overrides the hash and cannot be reproduced: remove it to place the other keys")),
            ["default-server", ..] => settings.server = settings.server.with(&line[1..])?,
            ["server", ..] => self.servers.server(line, settings.server)?,
            ["server-template", ..] => {
                self.servers.template(line, settings.server)?;
                self.warnings.push(keyword.warning("every server of the template is assumed to have an address"));
            }
            [cut] if "server".starts_with(cut) => return Err(keyword.expected("a complete line")),
            _ => check_not_elided(keyword).and_then(|()| keyword.check_spelling(&KEYWORDS))?,
        }
        Ok(())
    }

    pub(super) fn finish(self) -> NamedConfig {
        let balancing = match (self.method(), self.settings.hash_type.first()) {
            (Err(_), _) => Balancing::Other,
            (_, Some(kind)) if kind.text == "consistent" => Balancing::Consistent,
            _ => Balancing::Hashed,
        };
        NamedConfig::new(self.name, balancing, self.config())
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

    fn config(self) -> Result<Config, ImportError> {
        let method = self
            .settings
            .error
            .clone()
            .map_or_else(|| self.method(), Err)?;
        let (settings, mut warnings) = (self.settings, self.warnings);
        let mut proxy = balance::hash_type(&settings.hash_type)?;
        let hashed = balance::method(&mut proxy, method, &settings.balance[1..], &mut warnings)?;
        proxy.all_backups = settings.all_backups;
        proxy.default_weight = settings.server.weight;
        if let Some(factor) = settings.balance_factor.filter(|_| proxy.is_consistent) {
            return Err(factor.error("\"hash-balance-factor\" makes owners depend on load: remove it to place keys as when idle"));
        }
        if let Some(sample) = self
            .stick
            .filter(|sample| sample.text != "src" || proxy.key != KeyPart::Address)
        {
            return Err(sample.error("a stick table overrides the hash and cannot be reproduced: remove the rule to place first requests"));
        }
        let hashes_uri = proxy.key.is_of_uri();
        if let Some(action) = self.rewrite.filter(|_| hashes_uri) {
            return Err(action.error("this rule changes the URI before it is hashed: remove it and use the rewritten URIs as keys"));
        }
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
                self.frontend_rewrite.filter(|_| hashes_uri),
                "HAProxy hashes the URI after this rewrite, so keys must be in that form",
            ),
        ];
        warnings.extend(
            assumptions
                .into_iter()
                .filter_map(|(word, message)| Some(word?.warning(message))),
        );
        if proxy.is_consistent {
            warnings.push("placed as by HAProxy 2.6; releases of 3.0 to 3.2 from before October 2025 use other ring points".to_owned());
        }
        Ok(Config {
            settings: config::Settings::Proxy(Proxy::Haproxy(proxy)),
            hashed: Some(hashed),
            nodes: self.servers.nodes,
            warnings,
        })
    }
}
