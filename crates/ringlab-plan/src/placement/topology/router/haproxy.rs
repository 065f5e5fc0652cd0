//! An HAProxy backend with `hash-type map-based` or `consistent`.

use std::sync::Arc;

use super::super::{Edit, Failover, Node, RangeLayout, Unhashed, WeightRange, invalid};
use super::table::{Shape, Table};
use super::{Built, Case, KeyPart, Proxy, Router, Settings};
use crate::placement::registry::Descriptor;
use crate::placement::system::{HAPROXY_WEIGHT_MAX, hashes, proxies, total_weight};
use crate::placement::{Continuum, PlacementError, System, WeightedNode};

/// Filling a map visits every server for every entry. This bounds the product.
const MAP_STEPS_MAX: u64 = 1 << 28;

#[derive(Clone, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Haproxy {
    pub(crate) is_consistent: bool,
    pub(crate) hash: HaproxyHash,
    pub(crate) avalanche: bool,
    pub(crate) key: KeyPart,
    pub(crate) case: Option<Case>,
    /// Whether all backups share the load, instead of the first taking it.
    pub(crate) all_backups: bool,
    /// The `default-server` weight at the end of the section.
    pub(crate) default_weight: Option<u32>,
    /// Whether this is one of the releases that hash a server's id to find its points.
    #[cfg_attr(feature = "serde", serde(default))]
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "std::ops::Not::not"))]
    pub(crate) hashes_ids: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum HaproxyHash {
    #[default]
    Sdbm,
    Djb2,
    Wt6,
    Crc32,
    /// The XOR of an address's words, which `balance source` uses whatever `hash-type` names.
    Source,
}

impl HaproxyHash {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Sdbm => "sdbm",
            Self::Djb2 => "djb2",
            Self::Wt6 => "wt6",
            Self::Crc32 => "crc32",
            Self::Source => "source address",
        }
    }

    fn function(self, avalanche: bool) -> fn(&[u8]) -> u32 {
        use hashes::{CRC32, avalanche as mix, djb2, sdbm, wt6};
        match (self, avalanche) {
            (Self::Sdbm, false) => sdbm,
            (Self::Sdbm, true) => |bytes| mix(sdbm(bytes)),
            (Self::Djb2, false) => djb2,
            (Self::Djb2, true) => |bytes| mix(djb2(bytes)),
            (Self::Wt6, false) => wt6,
            (Self::Wt6, true) => |bytes| mix(wt6(bytes)),
            (Self::Crc32, false) => |bytes| CRC32.checksum(bytes),
            (Self::Crc32, true) => |bytes| mix(CRC32.checksum(bytes)),
            (Self::Source, false) => xor_words,
            (Self::Source, true) => |bytes| mix(xor_words(bytes)),
        }
    }
}

fn xor_words(address: &[u8]) -> u32 {
    let (words, _) = address.as_chunks::<4>();
    words
        .iter()
        .fold(0, |hash, &word| hash ^ u32::from_be_bytes(word))
}

impl Haproxy {
    pub(crate) fn consistent(hash: HaproxyHash, avalanche: bool) -> Self {
        Self {
            hash,
            avalanche,
            is_consistent: true,
            ..Self::default()
        }
    }

    pub(super) fn ring(&self, servers: &[WeightedNode]) -> Result<Continuum, PlacementError> {
        proxies::haproxy(servers, self.hash.function(self.avalanche), self.hashes_ids)
    }

    pub(super) fn system(&self) -> Option<System> {
        let hashes_sample_unchanged = matches!(
            self.key,
            KeyPart::Whole
                | KeyPart::Parameter(..)
                | KeyPart::Template(_)
                | KeyPart::ListItem(_)
                | KeyPart::Query
                | KeyPart::Uri {
                    depth: None,
                    length: None,
                    ..
                }
        );
        if !self.is_consistent || !hashes_sample_unchanged || self.case.is_some() || self.hashes_ids
        {
            return None;
        }
        match (self.hash, self.avalanche) {
            (HaproxyHash::Sdbm, true) => Some(System::Haproxy),
            (HaproxyHash::Djb2, false) => Some(System::HaproxyDjb2),
            (HaproxyHash::Djb2, true) => Some(System::HaproxyDjb2Avalanche),
            _ => None,
        }
    }

    pub(super) fn build(&self, nodes: &[Node]) -> Built {
        let mut ids = nodes.iter().filter_map(|node| node.id.as_ref());
        if let Some(id) = ids.find(|id| id.parse::<u32>().is_err()) {
            return Err(invalid(format!(
                "expected a number as the server id, found {id:?}"
            )));
        }
        let uses_backups = self.all_backups && !nodes.iter().any(Node::is_serving);
        let is_used = if uses_backups {
            Node::is_standing_by
        } else {
            Node::is_serving
        };
        // Unused servers stay in the list, because they count towards ids and the common divisor.
        let table = Table::new(nodes, (0..nodes.len()).collect(), |mut servers| {
            proxies::check_haproxy_weights(&servers)?;
            let divisor = servers.iter().map(|server| server.weight).fold(0, gcd);
            for (server, _) in servers
                .iter_mut()
                .zip(nodes)
                .filter(|(_, node)| !is_used(node))
            {
                server.weight = 0;
            }
            if self.is_consistent {
                return self.ring(&servers).map(Shape::Ring);
            }
            servers
                .iter_mut()
                .for_each(|server| server.weight /= divisor.max(1));
            interleave(&servers).map(Shape::Buckets)
        })?;
        Ok(Arc::new(Backend {
            settings: self.clone(),
            function: self.hash.function(self.avalanche),
            table,
        }))
    }
}

fn gcd(a: u32, b: u32) -> u32 {
    if b == 0 { a } else { gcd(b, a % b) }
}

/// Fills a map with one entry per unit of weight. Servers earn their weight in credit for every
/// entry, and the first of those that can afford the most entries pays for it.
fn interleave(servers: &[WeightedNode]) -> Result<Vec<u16>, PlacementError> {
    let entries = total_weight(servers);
    let limit = MAP_STEPS_MAX / servers.len().max(1) as u64;
    if entries > limit {
        let what = "units of weight for a map over this many servers";
        return Err(PlacementError::Full { what, limit });
    }
    let price = entries as i32;
    let mut credits = vec![price; servers.len()];
    let next = |_| {
        let (mut buyer, mut most) = (0, i32::MIN);
        for (index, server) in servers.iter().enumerate() {
            credits[index] += server.weight as i32;
            let affordable = credits[index] / price;
            if server.weight > 0 && affordable > most {
                (buyer, most) = (index, affordable);
            }
        }
        credits[buyer] -= price;
        buyer as u16
    };
    Ok((0..entries).map(next).collect())
}

struct Backend {
    settings: Haproxy,
    function: fn(&[u8]) -> u32,
    table: Table,
}

impl Backend {
    #[inline]
    fn hash(&self, key: &[u8]) -> Option<u64> {
        let bytes = self.settings.key.of(key).ok()?;
        let hash = match self.settings.case {
            None => (self.function)(&bytes),
            Some(Case::Lower) => (self.function)(&bytes.to_ascii_lowercase()),
            Some(Case::Upper) => (self.function)(&bytes.to_ascii_uppercase()),
        };
        Some(self.table.fit(hash))
    }
}

impl Router for Backend {
    fn name(&self) -> &'static str {
        self.settings.system().unwrap_or(System::Haproxy).name()
    }

    fn description(&self) -> String {
        let Haproxy {
            is_consistent,
            hash,
            avalanche,
            hashes_ids,
            ..
        } = self.settings;
        let method = if is_consistent {
            "consistent"
        } else {
            "map-based"
        };
        let modifier = if avalanche { ", avalanche" } else { "" };
        let points = if is_consistent && hashes_ids {
            ", points of early 3.x"
        } else {
            ""
        };
        format!("HAProxy ({method}, {}{modifier}{points})", hash.name())
    }

    fn algorithm(&self) -> Option<Descriptor> {
        self.settings.system().map(Descriptor::from)
    }

    fn weights(&self) -> Option<WeightRange> {
        Some(WeightRange::whole_up_to(HAPROXY_WEIGHT_MAX))
    }

    fn failover(&self) -> Failover {
        if self.settings.is_consistent && !self.settings.all_backups {
            Failover::NextNode
        } else {
            Failover::Rehash
        }
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.table.owner(self.hash(key)?)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.hash(key)
            .map_or(0, |hash| self.table.preference(hash, nodes))
    }

    fn size(&self) -> usize {
        self.table.size()
    }

    fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.settings.key.of(key).err()
    }

    fn layout(&self) -> Option<RangeLayout> {
        Some(self.table.layout())
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.table.position(self.hash(key)?))
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Proxy(Proxy::Haproxy(self.settings.clone())))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        self.settings.build(nodes)
    }

    fn parse_node(&self, description: &str) -> Result<Node, String> {
        Node::parse(
            description,
            self.settings.default_weight.unwrap_or(1).into(),
        )
    }

    fn warning(&self, edit: &Edit, members: &[Node]) -> Option<String> {
        let Edit::Remove(name) = edit else {
            return None;
        };
        let mut later = members.iter().skip_while(|node| node.name != *name).skip(1);
        let renumbers = later.any(|node| node.id.is_none() && node.is_serving());
        let message = "deleting a server line renumbers the servers after it and moves their keys \
                       too; mark it \"disabled\" instead, or give every server an \"id\"";
        (self.settings.is_consistent && renumbers).then(|| message.to_owned())
    }
}
