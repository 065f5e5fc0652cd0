//! The router for any registered placement that has none of its own. Some depend on the order of
//! past changes, so edits are replayed on a copy instead of building afresh.

use std::sync::Arc;

use ringlab_core::ring::hash::token;

use super::super::layout::entry_position;
use super::super::{Edit, Failover, LayoutKind, Node, RangeLayout};
use super::{Altered, Built, Router, Settings, require_active};
use crate::placement::registry::{Descriptor, Kind, PARTITIONS, VIRTUAL_NODES};
use crate::placement::system::memcached::dalli_key;
use crate::placement::{Maglev, Partitions, Placement};

#[derive(Clone)]
struct General {
    descriptor: Descriptor,
    state: State,
    is_edited: bool,
}

/// The algorithms with a table keep their type, so that the table can be drawn.
#[derive(Clone)]
enum State {
    Partitions(Partitions),
    Maglev(Maglev),
    Other(Box<dyn Placement>),
}

pub(super) fn build(descriptor: Descriptor, nodes: &[Node]) -> Built {
    require_active(descriptor.name(), nodes)?;
    let nodes = nodes
        .iter()
        .map(Node::weighted)
        .collect::<Result<Vec<_>, _>>()?;
    let state = match descriptor.kind() {
        Kind::Partitions => State::Partitions(Partitions::new(PARTITIONS, nodes)?),
        Kind::Maglev => State::Maglev(Maglev::new(nodes)?),
        _ => State::Other(descriptor.place(nodes)?),
    };
    Ok(Arc::new(General {
        descriptor,
        state,
        is_edited: false,
    }))
}

impl General {
    fn placement(&self) -> &dyn Placement {
        match &self.state {
            State::Partitions(partitions) => partitions,
            State::Maglev(maglev) => maglev,
            State::Other(other) => other.as_ref(),
        }
    }

    fn placement_mut(&mut self) -> &mut dyn Placement {
        match &mut self.state {
            State::Partitions(partitions) => partitions,
            State::Maglev(maglev) => maglev,
            State::Other(other) => other.as_mut(),
        }
    }

    fn table(&self) -> Option<&[u16]> {
        match &self.state {
            State::Partitions(partitions) => Some(partitions.owners()),
            State::Maglev(maglev) => Some(maglev.table().owners()),
            State::Other(_) => None,
        }
    }
}

impl Router for General {
    fn name(&self) -> &'static str {
        self.descriptor.name()
    }

    fn algorithm(&self) -> Option<Descriptor> {
        Some(self.descriptor)
    }

    fn failover(&self) -> Failover {
        self.descriptor.failover()
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.placement().primary(key)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.placement().first(key, nodes)
    }

    fn altered(&self, key: &[u8]) -> Option<Altered> {
        if self.name() != "dalli" {
            return None;
        }
        Altered::new(
            key,
            dalli_key(key),
            "Dalli shortens keys of over 250 characters. With its namespace option it keeps one \
             more character, so give those keys as they are stored",
        )
    }

    fn size(&self) -> usize {
        let weight: usize = self
            .placement()
            .nodes()
            .iter()
            .map(|node| node.weight as usize)
            .fold(0, usize::saturating_add);
        match self.descriptor.kind() {
            Kind::MultiProbe => weight,
            Kind::BoundedLoads { .. } => weight.saturating_mul(VIRTUAL_NODES as usize),
            _ => 0,
        }
    }

    fn layout(&self) -> Option<RangeLayout> {
        let kind = LayoutKind::Buckets;
        if matches!(self.descriptor.kind(), Kind::Modulo) {
            return Some(RangeLayout::table(
                kind,
                self.placement().nodes().len(),
                Some,
            ));
        }
        let owners = self.table()?;
        Some(RangeLayout::table(kind, owners.len(), |entry| {
            Some(owners[entry].into())
        }))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        if matches!(self.descriptor.kind(), Kind::Modulo) {
            return Some(entry_position(
                self.owner(key)?,
                self.placement().nodes().len(),
            ));
        }
        self.table().map(|_| token(key).0)
    }

    fn settings(&self) -> Option<Settings> {
        match self.descriptor.kind() {
            Kind::Anchor | Kind::Partitions if self.is_edited => None,
            Kind::BoundedLoads { factor } => Some(Settings::BoundedLoads { factor }),
            _ => Some(Settings::Registered(self.name().to_owned())),
        }
    }

    fn rebuilt(&self, nodes: &[Node], edits: &[Edit]) -> Built {
        require_active(self.name(), nodes)?;
        let mut changed = self.clone();
        changed.is_edited = true;
        let placement = changed.placement_mut();
        for edit in edits {
            match edit {
                Edit::Add(node) => placement.add(node.weighted()?)?,
                Edit::Remove(name) => placement.remove(name)?,
                Edit::Reweight(name, weight) => {
                    let node = Node::new(name).with_weight(*weight).weighted()?;
                    placement.reweight(name, node.weight)?;
                }
                _ => {}
            }
        }
        Ok(Arc::new(changed))
    }
}
