//! An nginx upstream with `hash`, `hash ... consistent` or `ip_hash`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::super::{Edit, Failover, Node, RangeLayout, Role, Unhashed, WeightRange};
use super::table::{Shape, Table};
use super::{Built, KeyPart, Proxy, Router, Settings, select};
use crate::placement::distinct::first_distinct;
use crate::placement::registry::Descriptor;
use crate::placement::system::hashes::{CRC32, crc32};
use crate::placement::system::proxies;
use crate::placement::{PlacementError, System};

/// The number of hashes that nginx tries before it falls back to round robin.
const ATTEMPTS: u8 = 21;

#[derive(Clone, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Nginx {
    pub(crate) method: NginxMethod,
    pub(crate) key: KeyPart,
    /// The name and weight of each `server` line. A server that is listed twice is one node, but
    /// has two runs of buckets.
    pub(crate) lines: Vec<(String, u32)>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum NginxMethod {
    #[default]
    Consistent,
    Plain,
    IpHash,
}

impl Nginx {
    pub(super) fn system(&self) -> Option<System> {
        (self.method == NginxMethod::Consistent).then_some(System::Nginx)
    }

    pub(super) fn build(&self, nodes: &[Node]) -> Built {
        let table = match self.method {
            NginxMethod::Consistent => {
                Table::new(nodes, select(nodes, Node::is_serving), |servers| {
                    proxies::nginx(&servers).map(Shape::Ring)
                })
            }
            NginxMethod::Plain | NginxMethod::IpHash => self.buckets(nodes),
        }?;
        Ok(Arc::new(Upstream {
            settings: self.clone(),
            table,
        }))
    }

    /// Lays out the buckets in line order. Servers that are down keep theirs.
    fn buckets(&self, nodes: &[Node]) -> Result<Table, PlacementError> {
        let active = select(nodes, |node| node.role == Role::Active && node.weight > 0.0);
        let indices: BTreeMap<_, _> = active
            .into_iter()
            .map(|index| (&nodes[index].name, index))
            .collect();
        let lines = self
            .lines
            .iter()
            .filter_map(|(name, weight)| Some((*indices.get(name)?, *weight)));
        let (members, weights): (Vec<usize>, Vec<u32>) = lines.unzip();
        Table::new(nodes, members, |mut servers| {
            for (server, weight) in servers.iter_mut().zip(weights) {
                server.weight = weight;
            }
            Shape::runs(&servers)
        })
    }

    fn edit_lines(&mut self, edit: &Edit) {
        match edit {
            Edit::Add(node) => self.lines.push((node.name.clone(), node.weight as u32)),
            Edit::Remove(name) => self.lines.retain(|(server, _)| server != name),
            Edit::Reweight(name, weight) => {
                // The server's first line takes the whole weight.
                let mut remaining = *weight as u32;
                for (_, weight) in self.lines.iter_mut().filter(|(server, _)| server == name) {
                    *weight = std::mem::take(&mut remaining);
                }
            }
            _ => {}
        }
    }
}

struct Upstream {
    settings: Nginx,
    table: Table,
}

impl Upstream {
    /// nginx does not hash an empty value.
    #[inline]
    fn part<'a>(&self, key: &'a [u8]) -> Result<Cow<'a, [u8]>, Unhashed> {
        let part = self.settings.key.of(key)?;
        // An empty key keeps the owner that the bare algorithm gives it.
        if part.is_empty() && !key.is_empty() {
            Err(Unhashed::Absent)
        } else {
            Ok(part)
        }
    }

    /// Returns the hash for an attempt, given the previous attempt's.
    #[inline]
    fn hash(&self, key: &[u8], attempt: u8, previous: Option<u64>) -> Option<u64> {
        let bytes = &*self.part(key).ok()?;
        Some(match self.settings.method {
            NginxMethod::Consistent => crc32(bytes),
            NginxMethod::Plain => previous.unwrap_or(0) + salted_crc(bytes, attempt),
            NginxMethod::IpHash => {
                let network = if bytes.len() == 4 { &bytes[..3] } else { bytes };
                let step = |hash: u64, &byte: &u8| (hash * 113 + u64::from(byte)) % 6_271;
                network.iter().fold(previous.unwrap_or(89), step)
            }
        })
    }
}

/// Returns 15 bits of the key's CRC-32. Retries prefix the key with their number in decimal.
fn salted_crc(key: &[u8], attempt: u8) -> u64 {
    let mut digest = CRC32.digest();
    match attempt {
        0 => {}
        1..10 => digest.update(&[b'0' + attempt]),
        _ => digest.update(&[b'0' + attempt / 10, b'0' + attempt % 10]),
    }
    digest.update(key);
    u64::from((digest.finalize() >> 16) & 0x7fff)
}

impl Router for Upstream {
    fn name(&self) -> &'static str {
        System::Nginx.name()
    }

    fn description(&self) -> String {
        let method = match self.settings.method {
            NginxMethod::Consistent => "consistent hash",
            NginxMethod::Plain => "plain hash",
            NginxMethod::IpHash => "ip_hash",
        };
        format!("nginx ({method})")
    }

    fn algorithm(&self) -> Option<Descriptor> {
        self.settings.system().map(Descriptor::from)
    }

    fn weights(&self) -> Option<WeightRange> {
        Some(WeightRange::WHOLE)
    }

    fn failover(&self) -> Failover {
        Failover::NextNode
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.table.owner(self.hash(key, 0, None)?)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        let Some(first) = self.hash(key, 0, None) else {
            return 0;
        };
        if self.settings.method == NginxMethod::Consistent {
            return self.table.preference(first, nodes);
        }
        let attempts = (0..ATTEMPTS).scan(None, |hash, attempt| {
            *hash = self.hash(key, attempt, *hash);
            self.table.owner((*hash)?)
        });
        // Round robin has no fixed order, so configuration order stands in for it.
        first_distinct(attempts.chain(self.table.nodes()), usize::MAX, nodes)
    }

    fn size(&self) -> usize {
        self.table.size()
    }

    fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.part(key).err()
    }

    fn layout(&self) -> Option<RangeLayout> {
        Some(self.table.layout())
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.table.position(self.hash(key, 0, None)?))
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Proxy(Proxy::Nginx(self.settings.clone())))
    }

    fn rebuilt(&self, nodes: &[Node], edits: &[Edit]) -> Built {
        let mut settings = self.settings.clone();
        edits.iter().for_each(|edit| settings.edit_lines(edit));
        settings.build(nodes)
    }

    fn parse_node(&self, description: &str) -> Result<Node, String> {
        let node = Node::parse(description.trim_end_matches(';'), 1.0)?;
        match node.address {
            Some(address) => Err(format!(
                "nginx servers have no names: give only {address:?}"
            )),
            None => Ok(node),
        }
    }

    fn warning(&self, edit: &Edit, _: &[Node]) -> Option<String> {
        let message = match edit {
            Edit::Reweight(_, 0.0) => {
                "nginx does not start with weight=0: remove the server instead"
            }
            Edit::Remove(_) if self.settings.method != NginxMethod::Consistent => {
                "deleting a server line moves other servers' keys too; marking it \"down\" does not"
            }
            _ => return None,
        };
        Some(message.to_owned())
    }
}
