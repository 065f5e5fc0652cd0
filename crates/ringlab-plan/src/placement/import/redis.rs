//! Parsers for the ways in which Redis Cluster and Valkey print their slot assignment.

mod check;
mod nodes;
mod open_slots;
mod shards;
mod slots;
mod values;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::text::check_not_elided;
use super::words::{Names, Word, lines, whole_lines};
use super::{Format, ImportError, Position};
use crate::placement::redis::REDIS_SLOTS;
use crate::placement::topology::{Node, Role};

/// A master, its replicas and its slots.
pub(crate) struct Shard {
    /// The master comes first.
    pub(crate) nodes: Vec<Node>,
    pub(crate) slots: Vec<RangeInclusive<u16>>,
}

pub(crate) struct SlotMap {
    pub(crate) shards: Vec<Shard>,
    pub(crate) warnings: Vec<String>,
    /// The error to report if every slot must have a master, and some have none.
    pub(crate) unassigned: Option<ImportError>,
}

/// A node as the text lists it.
struct Entry<'a> {
    id: &'a str,
    name: String,
    source: Word<'a>,
    /// The id of a replica's master.
    master: Option<&'a str>,
    slots: Vec<RangeInclusive<u16>>,
    has_failed: bool,
    /// Whether the node that was asked cannot reach it, which the others have not confirmed.
    is_suspected: bool,
    no_failover: bool,
    /// Whether `CLUSTER SHARDS` says that it has replicated nothing yet.
    is_loading: bool,
    /// Valkey's `availability-zone`, or empty.
    zone: &'a str,
}

impl<'a> Entry<'a> {
    fn new(id: &'a str, name: impl Into<String>, source: Word<'a>) -> Self {
        Self {
            id,
            name: name.into(),
            source,
            master: None,
            slots: Vec::new(),
            has_failed: false,
            is_suspected: false,
            no_failover: false,
            is_loading: false,
            zone: "",
        }
    }

    fn node(&self) -> Node {
        Node {
            id: Some(self.id.to_owned()).filter(|id| !id.is_empty()),
            has_failed: self.has_failed,
            no_failover: self.no_failover,
            ..Node::new(&self.name).with_zone(self.zone)
        }
    }

    fn warning(&self) -> Option<String> {
        let state = if self.has_failed {
            "has failed; it keeps its keys, but does not count as a live copy"
        } else if self.is_suspected {
            "is flagged \"fail?\", but counts as up until the other masters agree"
        } else if self.no_failover {
            "is flagged \"nofailover\", so it keeps a copy but does not take over from its master"
        } else if self.is_loading {
            "is loading or has replicated nothing yet, but counts as a copy"
        } else {
            return None;
        };
        Some(format!("{} {state}", self.name))
    }
}

/// Returns whether the text is in one of the forms that [`Format`] does not name.
pub(super) fn is_other_form(text: &str) -> bool {
    check::matches(text) || slots::matches(text)
}

/// Parses `CLUSTER NODES`, `SHARDS` or `SLOTS`, `nodes.conf`, or the output of `--cluster check`.
pub(super) fn read(text: &str) -> Result<SlotMap, ImportError> {
    whole_lines(text).try_for_each(check_not_elided)?;
    // `--csv` and `--json` print `CLUSTER NODES` as one string.
    let unquoted = text
        .trim()
        .strip_prefix('"')
        .and_then(|text| text.strip_suffix("\\n\""))
        .map(|text| text.replace("\\n", "\n"));
    let text = unquoted.as_deref().unwrap_or(text);
    let entries = match Format::detect(text) {
        _ if check::matches(text) => check::read(text),
        _ if slots::matches(text) => slots::read(text),
        Some(Format::RedisGroups) => shards::read(text),
        _ => nodes::read(text),
    }?;
    let covered: usize = entries
        .iter()
        .flat_map(|entry| &entry.slots)
        .map(ExactSizeIterator::len)
        .sum();
    let mut map = assemble(&entries)?;
    if let Some(last) = entries.last().filter(|_| covered < REDIS_SLOTS.into()) {
        let error = last.source.error(format!(
            "only {covered} of {REDIS_SLOTS} slots have a master: the text is truncated, or the \
             cluster needs `redis-cli --cluster fix`"
        ));
        // A replica whose master is missing shows that lines were lost.
        let ids: BTreeSet<_> = entries.iter().map(|entry| entry.id).collect();
        let mut masters = entries.iter().filter_map(|entry| entry.master);
        if masters.any(|id| is_node_id(id) && !ids.contains(id)) {
            return Err(error);
        }
        map.unassigned = Some(error);
    }
    map.warnings.extend(open_slots::warning(text));
    Ok(map)
}

/// Groups the nodes into shards. Masters without slots come last.
fn assemble(entries: &[Entry<'_>]) -> Result<SlotMap, ImportError> {
    let mut by_master: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let mut warnings = Vec::new();
    let by_id: BTreeMap<_, _> = entries.iter().map(|entry| (entry.id, entry)).collect();
    let live = entries.iter().filter(|entry| !entry.has_failed);
    let live: BTreeSet<_> = live.map(|entry| &entry.name).collect();
    for entry in entries {
        // A replaced node stays listed until it is forgotten, and its address may be reused.
        let is_replaced = entry.master.is_none() || live.contains(&entry.name);
        if entry.has_failed && entry.slots.is_empty() && is_replaced {
            let warning = format!("ignored the failed node {}, which has no slots", entry.name);
            warnings.push(entry.source.warning(&warning));
            continue;
        }
        // Just after a failover, a replica may still name the old master, now itself a replica.
        let successor = entry.master.and_then(|id| by_id.get(id)?.master);
        let master = successor.or(entry.master);
        by_master.entry(master).or_default().push(entry);
    }
    let mut masters = by_master.remove(&None).unwrap_or_default();
    masters.sort_by_key(|master| master.slots.is_empty());
    if masters.first().is_none_or(|master| master.slots.is_empty()) {
        return Err(ImportError::new(
            Position::START,
            "the input contains no master with slots",
        ));
    }
    let (mut names, mut shards) = (Names::default(), Vec::new());
    for master in masters {
        let node = names.admit(master.node(), master.source);
        // An empty master may have the address of a node that is still listed.
        if master.slots.is_empty() && node.is_err() {
            continue;
        }
        let mut nodes = vec![node?];
        let replicas = by_master.remove(&Some(master.id)).unwrap_or_default();
        for replica in &replicas {
            let role = Role::Replica {
                of: master.name.clone(),
            };
            nodes.push(names.admit(
                Node {
                    role,
                    weight: 0.0,
                    ..replica.node()
                },
                replica.source,
            )?);
        }
        warnings.extend(
            [master]
                .into_iter()
                .chain(replicas)
                .filter_map(Entry::warning),
        );
        shards.push(Shard {
            nodes,
            slots: master.slots.clone(),
        });
    }
    let orphans = by_master.values().flatten();
    warnings
        .extend(orphans.map(|entry| entry.source.warning("ignored a replica that has no master")));
    Ok(SlotMap {
        shards,
        warnings,
        unassigned: None,
    })
}

fn is_node_id(text: &str) -> bool {
    text.len() == 40 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Parses and claims `first-last` or a single slot.
fn range(word: Word<'_>, taken: &mut [bool]) -> Result<RangeInclusive<u16>, ImportError> {
    match word.text.split_once('-') {
        None => claim_slots(word, word, taken),
        Some((first, _)) => claim_slots(
            word.with_text(first),
            word.slice_from(first.len() + 1),
            taken,
        ),
    }
}

/// Parses an inclusive slot range and marks it in `taken`. Fails if a slot is already taken.
fn claim_slots(
    first: Word<'_>,
    last: Word<'_>,
    taken: &mut [bool],
) -> Result<RangeInclusive<u16>, ImportError> {
    let (begin, end) = (slot(first)?, slot(last)?);
    if begin > end {
        return Err(last.error(format!("expected a slot of at least {begin}, found {end}")));
    }
    for slot in begin..=end {
        if std::mem::replace(&mut taken[usize::from(slot)], true) {
            return Err(first.error(format!("slot {slot} has two masters")));
        }
    }
    Ok(begin..=end)
}

fn slot(word: Word<'_>) -> Result<u16, ImportError> {
    const SLOT: &str = "a slot from 0 to 16383";
    let slot = word.number(SLOT)?;
    if slot < REDIS_SLOTS {
        return Ok(slot);
    }
    Err(word.error(format!("expected {SLOT}, found {slot}")))
}
