//! A twemproxy pool: `ketama` or `modula` over servers sorted by name.

use std::sync::Arc;

use super::super::{Edit, Failover, Hashed, Node, RangeLayout, WeightRange};
use super::table::{Shape, Table};
use super::{Built, Proxy, Router, Settings, require_active, select};
use crate::placement::redis::hash_tag;

use crate::placement::registry::Descriptor;
use crate::placement::system::hashkit::KeyHash;
use crate::placement::system::ketama::{self, without_default_port};
use crate::placement::{Continuum, PlacementError, System, WeightedNode};

#[derive(Clone, Copy)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Twemproxy {
    pub(crate) hash: KeyHash,
    pub(crate) hash_tag: Option<[u8; 2]>,
    pub(crate) is_modula: bool,
    pub(crate) auto_eject_hosts: bool,
}

impl Twemproxy {
    pub(crate) const fn new(hash: KeyHash) -> Self {
        Self {
            hash,
            hash_tag: None,
            is_modula: false,
            auto_eject_hosts: false,
        }
    }

    /// Returns the name that twemproxy gives to a server that has only an address.
    pub(crate) fn default_name(address: &str) -> String {
        if address.starts_with('/') {
            return format!("{address}:");
        }
        without_default_port(address).to_owned()
    }

    pub(super) fn system(&self) -> Option<System> {
        match (self.hash.name, self.hash_tag, self.is_modula) {
            ("fnv1a_64", None, false) => Some(System::Twemproxy),
            ("md5", None, false) => Some(System::TwemproxyMd5),
            _ => None,
        }
    }

    /// Builds the ketama ring over servers that have their hashed names.
    pub(super) fn ring(&self, servers: &[WeightedNode]) -> Result<Continuum, PlacementError> {
        ketama::weighted(servers, self.hash.function)
    }

    pub(super) fn build(self, nodes: &[Node]) -> Built {
        require_active("twemproxy", nodes)?;
        let name = |index: usize| hashed_name(&nodes[index]);
        let mut members = select(nodes, |node| !(node.is_down && self.auto_eject_hosts));
        // twemproxy compares lengths before bytes, so "cache-9" precedes "cache-10".
        members.sort_by_key(|&index| (name(index).len(), name(index)));
        let table = Table::new(nodes, members.clone(), |mut servers| {
            if self.is_modula {
                return Shape::runs(&servers);
            }
            for (server, index) in servers.iter_mut().zip(members) {
                server.name = name(index).parse()?;
            }
            self.ring(&servers).map(Shape::Ring)
        })?;
        Ok(Arc::new(Pool {
            settings: self,
            table,
        }))
    }
}

/// An explicit name is hashed as written, even if it ends in the default port.
fn hashed_name(node: &Node) -> &str {
    match node.address {
        Some(_) => &node.name,
        None => without_default_port(&node.name),
    }
}

/// Splits `host:port:weight` or `/socket:weight`.
fn split_weight(server: &str) -> Option<(&str, u32)> {
    let (address, weight) = server.rsplit_once(':')?;
    let has_port = address
        .split_once(':')
        .is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    (has_port || address.starts_with('/')).then_some((address, weight.parse().ok()?))
}

struct Pool {
    settings: Twemproxy,
    table: Table,
}

impl Pool {
    #[inline]
    fn hash(&self, key: &[u8]) -> u64 {
        if key.is_empty() {
            return 0;
        }
        let tag = self.settings.hash_tag.and_then(|tag| hash_tag(key, tag));
        self.table
            .fit((self.settings.hash.function)(tag.unwrap_or(key)))
    }
}

impl Router for Pool {
    fn name(&self) -> &'static str {
        self.settings.system().unwrap_or(System::Twemproxy).name()
    }

    fn description(&self) -> String {
        let Twemproxy {
            hash,
            hash_tag,
            is_modula,
            ..
        } = self.settings;
        let distribution = if is_modula { "modula" } else { "ketama" };
        let tag = hash_tag.map(|tag| format!(", hash tag {}", tag.escape_ascii()));
        format!(
            "twemproxy ({distribution}, {}{})",
            hash.name,
            tag.unwrap_or_default()
        )
    }

    fn algorithm(&self) -> Option<Descriptor> {
        self.settings.system().map(Descriptor::from)
    }

    fn weights(&self) -> Option<WeightRange> {
        Some(WeightRange::WHOLE)
    }

    fn failover(&self) -> Failover {
        if self.settings.auto_eject_hosts {
            Failover::Rehash
        } else {
            Failover::Unavailable
        }
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.table.owner(self.hash(key))
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.table.preference(self.hash(key), nodes)
    }

    fn size(&self) -> usize {
        self.table.size()
    }

    fn hashed(&self) -> Hashed {
        Hashed::key(self.settings.hash_tag)
    }

    fn layout(&self) -> Option<RangeLayout> {
        Some(self.table.layout())
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.table.position(self.hash(key)))
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Proxy(Proxy::Twemproxy(self.settings)))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        self.settings.build(nodes)
    }

    fn parse_node(&self, description: &str) -> Result<Node, String> {
        let mut node = Node::parse(description, 1.0)?;
        let mut address = node.endpoint().to_owned();
        if let Some((endpoint, weight)) = split_weight(&address) {
            if node.weight != 1.0 && node.weight != f64::from(weight) {
                return Err("weight is given twice: keep one".to_owned());
            }
            node.weight = weight.into();
            address = endpoint.to_owned();
        }
        if node.address.is_none() {
            node.name = Twemproxy::default_name(&address);
        }
        node.address = Some(address);
        Ok(node)
    }

    fn warning(&self, edit: &Edit, _: &[Node]) -> Option<String> {
        let message = "twemproxy does not start with a weight of 0: remove the server instead";
        matches!(edit, Edit::Reweight(_, 0.0)).then(|| message.to_owned())
    }
}
