//! A slow but simple reference ring that scans all points on every lookup.

use std::collections::BTreeMap;

use super::*;
use crate::ring::hash::virtual_token;

#[derive(Clone)]
pub(crate) struct Model {
    nodes: Vec<NodeSpec>,
    points: Vec<(Token, usize)>,
}

impl Model {
    pub(crate) fn new(virtual_nodes: u32, nodes: &[NodeSpec]) -> Self {
        let points = nodes.iter().enumerate().flat_map(|(index, node)| {
            let exact = f64::from(node.weight.thousandths() * virtual_nodes) / 1_000.0;
            let min = u32::from(node.weight != Weight::ZERO);
            let name = node.name.as_str().as_bytes();
            (0..(exact.round() as u32).max(min)).map(move |i| (virtual_token(name, i), index))
        });
        Self {
            points: points.collect(),
            nodes: nodes.to_vec(),
        }
    }

    /// Returns the owner of each point. Of nodes that collide, it is the one with the first name.
    pub(crate) fn owners(&self) -> BTreeMap<Token, NodeId> {
        let mut points = self.points.clone();
        points.sort_by_key(|&(_, index)| &self.nodes[index].name);
        let mut owners = BTreeMap::new();
        for (token, index) in points {
            owners.entry(token).or_insert(self.nodes[index].id);
        }
        owners
    }

    /// Returns all storage nodes in clockwise order from `token`.
    pub(crate) fn order(&self, token: Token) -> Vec<&NodeSpec> {
        let mut nearest: Vec<Option<u64>> = vec![None; self.nodes.len()];
        for &(point, index) in &self.points {
            let distance = token.distance_to(point);
            nearest[index] = Some(nearest[index].map_or(distance, |min| min.min(distance)));
        }
        let distances = self.nodes.iter().zip(nearest);
        let mut order: Vec<_> = distances
            .filter_map(|(node, distance)| Some((distance?, node)))
            .collect();
        order.sort_by_key(|&(distance, node)| (distance, &node.name));
        order.into_iter().map(|(_, node)| node).collect()
    }

    pub(crate) fn list(&self, token: Token, replication: Replication) -> Vec<NodeId> {
        let order = self.order(token);
        let is_first_in_zone = |index: usize| {
            order[..index]
                .iter()
                .all(|node| node.zone != order[index].zone)
        };
        let mut ranked: Vec<usize> = (0..order.len()).collect();
        if replication.spread == Spread::Zones {
            ranked.sort_by_key(|&index| !is_first_in_zone(index));
        }
        let ids = ranked.into_iter().map(|index| order[index].id);
        ids.take(replication.n as usize).collect()
    }
}
