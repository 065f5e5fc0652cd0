//! Parser for the HAProxy `backend` and `listen` sections.

mod balance;
mod rewrites;
mod section;
mod servers;
mod tokens;
mod tracking;

use std::collections::BTreeMap;

use self::rewrites::Rewrites;
use self::section::{Section, Settings};
use super::config::NamedConfig;
use super::words::{Word, whole_lines};
use super::{ImportError, Position};

/// The most servers in a file. Templates would otherwise let a short text fill the memory.
const SERVERS_MAX: usize = 200_000;

/// Keywords that start a section.
const SECTIONS: [&str; 19] = [
    "acme",
    "crt-store",
    "fcgi-app",
    "log-forward",
    "log-profile",
    "traces",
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

/// Parses the backends. `mode` defaults to `tcp`. If no `defaults` section precedes a backend, the
/// input may be an excerpt, so `http` is assumed.
pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let mut sections = Sections::default();
    // One error for each enclosing `.if` block.
    let mut conditions = Vec::new();
    for words in whole_lines(text).map(tokens::split) {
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
            _ => sections.parse_line(&words, conditions.first())?,
        }
    }
    sections.finish_section();
    if sections.backends.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has no \"backend\" or \"listen\" section",
        ));
    }
    tracking::disable_trackers(&mut sections.backends);
    let finish = |backend: Section<'_>| backend.finish(&sections.shared_rewrites);
    Ok(sections.backends.into_iter().map(finish).collect())
}

/// Parser state across sections.
#[derive(Default)]
struct Sections<'a> {
    defaults: BTreeMap<&'a str, Settings<'a>>,
    latest_defaults: &'a str,
    current: Option<Section<'a>>,
    /// Whether the current section is a `backend`, whose rules affect no other.
    is_in_backend: bool,
    /// The rules of all other sections, which may apply to any backend.
    shared_rewrites: Rewrites<'a>,
    backends: Vec<Section<'a>>,
    server_count: usize,
}

impl<'a> Sections<'a> {
    /// Processes a non-empty line. `condition` is the error for an enclosing `.if` block.
    fn parse_line(
        &mut self,
        line: &[Word<'a>],
        condition: Option<&ImportError>,
    ) -> Result<(), ImportError> {
        if SECTIONS.contains(&line[0].text) {
            self.finish_section();
            self.start_section(line)?;
            self.is_in_backend = line[0].text == "backend";
        }
        if !self.is_in_backend {
            self.shared_rewrites.note(line);
        }
        let Some(section) = &mut self.current else {
            return line[0].check_spelling(&["backend", "defaults"]);
        };
        let error = section.parse_line(line).err();
        if let Some(error) = condition.cloned().or(error) {
            section.settings.error.get_or_insert(error);
        }
        if self.server_count + section.servers.nodes.len() > SERVERS_MAX {
            return Err(line[0].error(format!(
                "too many servers: the limit for a file is {SERVERS_MAX}"
            )));
        }
        Ok(())
    }

    fn start_section(&mut self, words: &[Word<'a>]) -> Result<(), ImportError> {
        let is_defaults = words[0].text == "defaults";
        if !is_defaults && !matches!(words[0].text, "backend" | "listen") {
            return Ok(());
        }
        let inherited = match words {
            [.., from, name] if from.text == "from" => {
                let missing = || name.error("no earlier \"defaults\" section has this name");
                Some(self.defaults.get(name.text).ok_or_else(missing)?)
            }
            _ => self
                .defaults
                .get(self.latest_defaults)
                .filter(|_| !is_defaults),
        };
        let name = words.get(1).copied().unwrap_or(words[0].with_text(""));
        let section = Section::new(name, is_defaults, inherited.cloned().unwrap_or_default());
        self.current = Some(section);
        Ok(())
    }

    fn finish_section(&mut self) {
        let Some(mut section) = self.current.take() else {
            return;
        };
        self.server_count += section.servers.nodes.len();
        if section.is_defaults {
            section.settings.is_http.get_or_insert(false);
            self.latest_defaults = section.name.text;
            self.defaults.insert(section.name.text, section.settings);
        } else {
            self.backends.push(section);
        }
    }
}
