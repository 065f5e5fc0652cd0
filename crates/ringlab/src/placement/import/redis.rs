//! Parser for the `CLUSTER NODES` output of Redis Cluster and Valkey, which has one line per node.

use std::collections::BTreeMap;
use std::iter;
use std::ops::RangeInclusive;

use super::words::{Names, Word, lines};
use super::{ImportError, Position, check_input};
use crate::placement::redis::{REDIS_SLOTS, RedisGroup};
use crate::ring::NodeName;

/// A node name with its source word, for error reporting.
type LocatedName<'a> = (Word<'a>, NodeName);

/// Number of fields before the slots: id, address, flags, master, ping and pong times, epoch and
/// link state.
const FIXED_FIELDS: usize = 8;

/// Parses `CLUSTER NODES` output into the masters that own slots and their replicas, in input
/// order.
///
/// Nodes are named by address, or by id if the address is unknown. A migrating slot belongs to its
/// current owner.
///
/// ```
/// use ringlab::placement::{Placement, RedisCluster, import};
///
/// let text = "07c3 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-16383\n";
/// let cluster = RedisCluster::new(&import::redis_nodes(text)?)?;
/// assert_eq!(cluster.primary(b"foo"), Some(0));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Fails if a line is malformed, a slot has two masters, or two nodes share an address.
pub fn redis_nodes(text: &str) -> Result<Vec<RedisGroup>, ImportError> {
    let text = check_input(text)?;
    let mut masters: Vec<(&str, LocatedName<'_>, Vec<RangeInclusive<u16>>)> = Vec::new();
    let mut replicas: BTreeMap<&str, Vec<LocatedName<'_>>> = BTreeMap::new();
    let mut taken = [false; REDIS_SLOTS as usize];
    for words in lines(text).filter(|words| !words.is_empty()) {
        let Some((fields, slots)) = words.split_at_checked(FIXED_FIELDS) else {
            return Err(words[0].error(format!(
                "expected {FIXED_FIELDS} fields (id, address, flags, master, ping time, pong time, \
                 epoch and link state), found {}",
                words.len()
            )));
        };
        let is_master = fields[3].text == "-";
        let has_no_address = fields[2].text.split(',').any(|flag| flag == "noaddr");
        let named = match has_no_address {
            false => (fields[1], address(fields[1])?),
            // A master without an address still owns its slots, so name it by id.
            true if is_master => (fields[0], parse_name(fields[0], fields[0].text)?),
            true => continue,
        };
        match fields[3].text {
            "-" => {
                let slots = slots.iter().filter(|word| !word.text.starts_with('['));
                let slots = slots.map(|&word| range(word, &mut taken));
                let slots = slots.collect::<Result<Vec<_>, _>>()?;
                masters.push((fields[0].text, named, slots));
            }
            master => replicas.entry(master).or_default().push(named),
        }
    }
    masters.retain(|(_, _, slots)| !slots.is_empty());
    if masters.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input contains no master with slots",
        ));
    }
    let mut names = Names::default();
    let mut groups = Vec::new();
    for (id, master, slots) in masters {
        let mut nodes = Vec::new();
        for (word, name) in iter::once(master).chain(replicas.remove(id).unwrap_or_default()) {
            names.insert(&name, word)?;
            nodes.push(name);
        }
        groups.push(RedisGroup { nodes, slots });
    }
    Ok(groups)
}

/// Extracts `ip:port` from `ip:port@bus-port,hostname`.
fn address(word: Word<'_>) -> Result<NodeName, ImportError> {
    let text = word.text.split('@').next().unwrap_or_default();
    if !text.contains(':') {
        return Err(word.expected("an address ip:port"));
    }
    parse_name(word, text)
}

/// Parses `text` as a node name, reporting errors at `word`.
pub(super) fn parse_name(word: Word<'_>, text: &str) -> Result<NodeName, ImportError> {
    text.parse()
        .map_err(|error: crate::ring::RingError| word.error(error.to_string()))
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
pub(super) fn claim_slots(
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
