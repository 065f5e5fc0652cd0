//! Parser for `CLUSTER SLOTS`: each range's first and last slot, then its master and replicas.

use std::collections::BTreeMap;

use super::values::{check_complete, values};
use super::{Entry, ImportError, REDIS_SLOTS, Word, claim_slots, is_node_id};

/// The optional fields that follow a node's id, besides its zone.
const METADATA: [&str; 2] = ["hostname", "ip"];

fn is_number(word: &Word<'_>) -> bool {
    word.text.parse::<u16>().is_ok()
}

pub(super) fn matches(text: &str) -> bool {
    let start: String = text.trim_start().chars().take(1_000).collect();
    matches!(&values(&start)[..], [first, last, host, port, ..] if [first, last, port].into_iter().all(is_number) && !is_number(host))
}

pub(super) fn read(text: &str) -> Result<Vec<Entry<'_>>, ImportError> {
    check_complete(text)?;
    let mut values = values(text);
    values.retain(|word| !word.text.is_empty());
    let (mut entries, mut indices) = (Vec::<Entry<'_>>::new(), BTreeMap::new());
    let mut taken = [false; REDIS_SLOTS as usize];
    let (mut range, mut master, mut latest) = (None, None, 0);
    let mut rest = &values[..];
    loop {
        rest = match rest {
            [] => return Ok(entries),
            [first, last, rest @ ..] if is_number(first) && range.is_none() => {
                (range, master) = (Some(claim_slots(*first, *last, &mut taken)?), None);
                rest
            }
            [field, _, rest @ ..] if METADATA.contains(&field.text) => rest,
            [field, zone, rest @ ..] if field.text == "availability-zone" && master.is_some() => {
                entries[latest].zone = zone.text;
                rest
            }
            [host, port, id, rest @ ..] if is_number(port) && is_node_id(id.text) => {
                let index = *indices.entry(id.text).or_insert(entries.len());
                if index == entries.len() {
                    entries.push(Entry {
                        master,
                        ..Entry::new(id.text, format!("{}:{}", host.text, port.text), *host)
                    });
                }
                if entries[index].master != master {
                    return Err(id.error("this node was already listed in another role"));
                }
                entries[index].slots.extend(range.take());
                master.get_or_insert(id.text);
                latest = index;
                rest
            }
            [other, ..] => return Err(other.expected("a node's host, port and id")),
        };
    }
}
