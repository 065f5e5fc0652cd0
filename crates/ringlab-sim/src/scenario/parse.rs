//! The scenario parser. It reads one word at a time, so errors carry a line and column.

use std::str::FromStr;
use std::time::Duration;

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::keyspace::KEY_BYTES_MAX;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use ringlab_core::store::model::settings::{Setting, SettingError};

use super::{Action, Scenario, ScenarioError, Setup, Step, User};
use crate::world::fault::{ClockFault, Fault};
use crate::world::network::{Endpoint, LinkSelector, NetworkFault};
use crate::world::settings::SMALL_SETTINGS;

/// The prefix of a command line.
pub(super) const STEP_PREFIX: &str = "> ";
/// Maximum initial cluster size.
const NODES_MAX: u32 = 64;
/// Maximum key count for `fill`.
const KEYS_MAX: u32 = 1_000;
/// Maximum key count for `flood`, high enough to overload a node.
const FLOOD_MAX: u32 = 20_000;

/// Maximum `run` duration and clock skew: one year.
const DURATION_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

type Parsed<T> = Result<T, ScenarioError>;

/// The constraints on a key or value argument.
#[derive(Clone, Copy)]
struct WordRule {
    expected: &'static str,
    max_bytes: usize,
}

const KEY: WordRule = WordRule {
    expected: "a key of at most 64 KiB that does not start with # or >",
    max_bytes: KEY_BYTES_MAX,
};
const VALUE: WordRule = WordRule {
    expected: "a value of at most 1 MiB that does not start with # or >",
    max_bytes: VALUE_BYTES_MAX,
};

/// A cursor over the whitespace-separated words of one line.
struct Cursor<'a> {
    line: usize,
    text: &'a str,
    offset: usize,
}

pub(super) fn scenario(text: &str) -> Parsed<Scenario> {
    let mut setup = Setup {
        nodes: 3,
        virtual_nodes: 8,
        settings: SMALL_SETTINGS,
    };
    let mut steps = Vec::<Step>::new();
    let mut in_output = false;
    for (number, text) in (1..).zip(text.lines()) {
        let (line, offset) = (number, 0);
        if text.trim().is_empty() || text.starts_with('#') {
            in_output = false;
        } else if text.starts_with(STEP_PREFIX) {
            let offset = STEP_PREFIX.len();
            let action = action(&mut Cursor { line, text, offset })?;
            steps.push(Step {
                line,
                action,
                expected: Vec::new(),
            });
            in_output = true;
        } else if in_output && let Some(step) = steps.last_mut() {
            step.expected.push(text.to_owned());
        } else if steps.is_empty() {
            setup_line(&mut setup, &mut Cursor { line, text, offset })?;
        } else {
            return Err(Cursor { line, text, offset }.error("a step: `> ` followed by a command"));
        }
    }
    Ok(Scenario { setup, steps })
}

fn setup_line(setup: &mut Setup, cursor: &mut Cursor<'_>) -> Parsed<()> {
    let start = cursor.offset;
    let values = match cursor.next() {
        Some("nodes") => {
            setup.nodes = cursor.up_to(NODES_MAX, "a node count from 1 to 64")?;
            Vec::new()
        }
        Some("quorum") => vec![
            (Setting::N, cursor.number("n, the replication factor")?),
            (Setting::R, cursor.number("r, from 1 to n")?),
            (Setting::W, cursor.number("w, from 1 to n")?),
        ],
        Some("set") => vec![cursor.setting()?],
        _ => {
            cursor.offset = start;
            return Err(cursor.error("nodes, quorum or set"));
        }
    };
    cursor.end()?;
    setup.settings = setup.settings.with(&values).map_err(|error| {
        cursor.offset = start;
        cursor.setting_error(&error)
    })?;
    Ok(())
}

fn action(cursor: &mut Cursor<'_>) -> Parsed<Action> {
    let start = cursor.offset;
    let verb = cursor.next().unwrap_or_default().to_owned();
    let action = match verb.as_str() {
        "get" => {
            let key = cursor.word(KEY)?;
            let (user, node) = cursor.user_and_node()?;
            Action::Get(user, key, node)
        }
        "put" | "blind" => {
            let (key, value) = (cursor.word(KEY)?, cursor.word(VALUE)?);
            let (user, node) = cursor.user_and_node()?;
            match verb.as_str() {
                "put" => Action::Put(user, key, value, node),
                _ => Action::Blind(user, key, value, node),
            }
        }
        "delete" => {
            let key = cursor.word(KEY)?;
            let (user, node) = cursor.user_and_node()?;
            Action::Delete(user, key, node)
        }
        "fill" => Action::Fill(
            cursor.up_to(KEYS_MAX, "a key count from 1 to 1000")?,
            cursor.via()?,
        ),
        "flood" => Action::Flood(
            cursor.up_to(FLOOD_MAX, "a key count from 1 to 20000")?,
            cursor.via()?,
        ),
        "run" => Action::Run(cursor.duration()?),
        "add" | "remove" | "replace" | "withdraw" | "takeover" => change(&verb, cursor)?,
        "set" => {
            let (setting, value) = cursor.setting()?;
            Action::Set(setting, value, cursor.via()?)
        }
        "show" => Action::Show(cursor.word(KEY)?),
        "hints" => Action::Hints,
        "disk" => Action::Disk(cursor.node()?),
        "beliefs" => Action::PeerStates,
        "ring" => Action::Ring,
        _ => Action::Fault(fault(&verb, cursor)?.ok_or_else(|| {
            cursor.offset = start;
            cursor.error(
                "get, put, blind, delete, fill, flood, run, pause, resume, partition, cut, double, \
                 lose, slow, heal, skew, add, remove, replace, withdraw, takeover, crash, restart, \
                 wipe, set, show, hints, disk, beliefs or ring",
            )
        })?),
    };
    cursor.end()?;
    Ok(action)
}

/// Parses the arguments of a fault, or returns `None` if `verb` names none.
fn fault(verb: &str, cursor: &mut Cursor<'_>) -> Parsed<Option<Fault>> {
    const ONE_IN: &str = "a number n, for one message in n";
    let id = u32::try_from(cursor.line).unwrap_or(u32::MAX);
    let network = |fault| Fault::Network(id, fault);
    let ways = LinkSelector::BetweenNodes;
    Ok(Some(match verb {
        "pause" => Fault::Pause(cursor.node()?),
        "resume" => Fault::Resume(cursor.node()?),
        "crash" => Fault::Crash(cursor.node()?),
        "restart" => Fault::Restart(cursor.node()?),
        "wipe" => Fault::Wipe(cursor.node()?),
        "skew" => Fault::Clock(cursor.node()?, ClockFault::Jump(cursor.skew()? * 1_000)),
        "partition" => network(NetworkFault::Cuts(links_between(&cursor.groups()?))),
        "cut" => network(NetworkFault::Cuts(
            [(cursor.node()?, cursor.node()?)].into(),
        )),
        "double" => {
            let one_in = cursor.number(ONE_IN)?;
            network(NetworkFault::Doubles { ways, one_in })
        }
        "lose" => {
            let one_in = cursor.number(ONE_IN)?;
            network(NetworkFault::Loses { ways, one_in })
        }
        "slow" => network(NetworkFault::Slows {
            ways: LinkSelector::Of(Endpoint::Node(cursor.node()?)),
            times: cursor.number("a slowdown factor")?,
        }),
        "heal" => Fault::HealNetwork,
        _ => return Ok(None),
    }))
}

/// Returns the links between nodes of different groups, in both directions.
fn links_between(groups: &[Vec<NodeId>]) -> SortedSet<(NodeId, NodeId)> {
    let mut links = SortedSet::new();
    for (index, group) in groups.iter().enumerate() {
        for &other in groups[index + 1..].iter().flatten() {
            links.extend(
                group
                    .iter()
                    .flat_map(|&node| [(node, other), (other, node)]),
            );
        }
    }
    links
}

/// Parses the arguments of a membership command.
fn change(verb: &str, cursor: &mut Cursor<'_>) -> Parsed<Action> {
    match verb {
        "add" => Ok(Action::Add(cursor.node()?, cursor.via()?)),
        "remove" => Ok(Action::Remove(cursor.node()?, cursor.via()?)),
        "replace" => {
            let lost = cursor.node()?;
            cursor.literal("by")?;
            Ok(Action::Replace(lost, cursor.node()?, cursor.via()?))
        }
        "withdraw" => Ok(Action::Withdraw(cursor.via()?, cursor.lost()?)),
        _ => Ok(Action::TakeOver(cursor.via()?, cursor.lost()?)),
    }
}

impl<'a> Cursor<'a> {
    fn next(&mut self) -> Option<&'a str> {
        let rest = &self.text[self.offset..];
        let start = self.offset + (rest.len() - rest.trim_start().len());
        let word = self.text[start..].split_whitespace().next()?;
        self.offset = start + word.len();
        Some(word)
    }

    /// Converts the next word with `read`, or fails with `expected` at that word's position.
    fn read<T>(&mut self, expected: &str, read: impl FnOnce(&str) -> Option<T>) -> Parsed<T> {
        let offset = self.offset;
        let found = self.next().and_then(read);
        found.ok_or_else(|| {
            self.offset = offset;
            self.error(expected)
        })
    }

    /// Parses a key or value. It may start an output line, so it must not look like a step or a
    /// comment.
    fn word(&mut self, rule: WordRule) -> Parsed<String> {
        self.read(rule.expected, |word| {
            let is_plain =
                !matches!(word.as_bytes()[0], b'#' | b'>') && word.len() <= rule.max_bytes;
            is_plain.then(|| word.to_owned())
        })
    }

    fn number<T: FromStr>(&mut self, expected: &str) -> Parsed<T> {
        self.read(expected, |word| word.parse().ok())
    }

    /// Parses a number from 1 to `max`.
    fn up_to(&mut self, max: u32, expected: &str) -> Parsed<u32> {
        self.read(expected, |word| {
            word.parse().ok().filter(|count| (1..=max).contains(count))
        })
    }

    /// Parses a setting name and value, such as `gossip on`.
    fn setting(&mut self) -> Parsed<(Setting, u64)> {
        let mut offset = self.offset;
        let setting_name = Setting::from_name(self.next().unwrap_or_default());
        let value = setting_name.and_then(|setting| {
            offset = self.offset;
            let value = setting.parse(self.next().unwrap_or_default())?;
            Ok((setting, value))
        });
        value.map_err(|error| {
            self.offset = offset;
            self.setting_error(&error)
        })
    }

    fn node(&mut self) -> Parsed<NodeId> {
        self.number("a node id").map(NodeId)
    }

    fn literal(&mut self, keyword: &str) -> Parsed<()> {
        self.read(&format!("`{keyword}`"), |word| {
            (word == keyword).then_some(())
        })
    }

    /// Parses a duration such as `250ms` or `3s`.
    fn duration(&mut self) -> Parsed<Duration> {
        self.read("a time, such as 250ms or 3s, of at most a year", |word| {
            let duration = match word.strip_suffix("ms") {
                Some(millis) => Duration::from_millis(millis.parse().ok()?),
                None => Duration::from_secs(word.strip_suffix('s')?.parse().ok()?),
            };
            (duration <= DURATION_MAX).then_some(duration)
        })
    }

    /// Parses a signed clock offset in milliseconds, such as `-500`.
    fn skew(&mut self) -> Parsed<i64> {
        self.read("milliseconds, ahead or behind, at most a year", |word| {
            let millis: i64 = word.parse().ok()?;
            (Duration::from_millis(millis.unsigned_abs()) <= DURATION_MAX).then_some(millis)
        })
    }

    /// Parses `via NODE`.
    fn via(&mut self) -> Parsed<NodeId> {
        self.literal("via")?;
        self.node()
    }

    /// Parses an optional `lost NODE...` clause.
    fn lost(&mut self) -> Parsed<Vec<NodeId>> {
        let mut lost = Vec::new();
        if !self.text[self.offset..].trim().is_empty() {
            self.literal("lost")?;
            lost.push(self.node()?);
        }
        while !self.text[self.offset..].trim().is_empty() {
            lost.push(self.node()?);
        }
        Ok(lost)
    }

    /// Parses `via NODE [as USER]`. The user defaults to 0.
    fn user_and_node(&mut self) -> Parsed<(User, NodeId)> {
        let node = self.via()?;
        if self.text[self.offset..].trim().is_empty() {
            return Ok((0, node));
        }
        self.literal("as")?;
        let user = self.read("a user number from 0 to 9", |word| {
            word.parse()
                .ok()
                .filter(|user| *user < super::runner::USERS)
        });
        Ok((user?, node))
    }

    /// Parses node groups such as `0 1 | 2 3 4`.
    fn groups(&mut self) -> Parsed<Vec<Vec<NodeId>>> {
        let mut groups = vec![Vec::new()];
        while !self.text[self.offset..].trim().is_empty() {
            let part = self.read("a node id or `|`", |word| match word {
                "|" => Some(None),
                word => word.parse().ok().map(|node| Some(NodeId(node))),
            })?;
            match (part, groups.last_mut()) {
                (Some(node), Some(last)) => last.push(node),
                _ => groups.push(Vec::new()),
            }
        }
        Ok(groups)
    }

    fn end(&self) -> Parsed<()> {
        if self.text[self.offset..].trim().is_empty() {
            return Ok(());
        }
        Err(self.error("the end of the line"))
    }

    fn setting_error(&self, error: &SettingError) -> ScenarioError {
        self.error(&format!("valid settings: {error}"))
    }

    fn error(&self, expected: &str) -> ScenarioError {
        let rest = &self.text[self.offset..];
        let spaces = rest.len() - rest.trim_start().len();
        ScenarioError {
            line: self.line,
            column: self.text[..self.offset + spaces].chars().count() + 1,
            expected: expected.to_owned(),
        }
    }
}
