//! The rings of Graphite's carbon-relay and of carbon-c-relay, which have 65,536 positions, and the
//! latter's jump hash. Nodes are named `host:port` or `host:port:instance`.

use std::cmp::Ordering;

use super::super::nodes::require_unit_weights;
use super::super::registry::Placed;
use super::super::{PlacementError, Rebuilt, Table, WeightedNode, jump_bucket};
use super::hashes::{fnv1a, fnv1a_64, md5_high};
use super::{Continuum, Rule, numbered};

const POINTS: usize = 100;
const POSITIONS: usize = 1 << 16;
/// Leaves one bit for the points that collisions push past the last position.
const SHIFT: u32 = 47;
const DEFAULT_PORT: &str = "2003";

/// A relay and its hash type.
#[derive(Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Relay {
    pub(crate) is_c_relay: bool,
    pub(crate) is_fnv1a: bool,
}

/// The parts of a node's name.
pub(crate) struct Destination<'a> {
    pub(crate) host: &'a str,
    port: &'a str,
    pub(crate) instance: Option<&'a str>,
}

impl<'a> Destination<'a> {
    pub(crate) fn new(name: &'a str) -> Self {
        let bracketed = name
            .strip_prefix('[')
            .and_then(|rest| rest.split_once("]:"));
        let (host, rest) = bracketed
            .or(name.split_once(':'))
            .unwrap_or((name, DEFAULT_PORT));
        let (port, instance) = rest
            .split_once(':')
            .map_or((rest, None), |(port, instance)| (port, Some(instance)));
        Self {
            host,
            port,
            instance,
        }
    }
}

impl Relay {
    pub(crate) const CARBON: Self = Self {
        is_c_relay: false,
        is_fnv1a: false,
    };
    pub(crate) const FNV1A: Self = Self {
        is_fnv1a: true,
        ..Self::CARBON
    };
    pub(crate) const C_CARBON: Self = Self {
        is_c_relay: true,
        ..Self::CARBON
    };
    pub(crate) const C_FNV1A: Self = Self {
        is_c_relay: true,
        ..Self::FNV1A
    };

    pub(crate) fn place(self, nodes: Vec<WeightedNode>) -> Placed {
        Ok(Box::new(Rebuilt::<Ring>::with_settings(self, nodes)?))
    }

    pub(crate) fn ring(self, nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
        require_unit_weights("Graphite", nodes)?;
        if nodes.len() > POSITIONS / POINTS {
            let (what, limit) = (
                "destinations for a ring of 65,536 positions",
                (POSITIONS / POINTS) as u64,
            );
            return Err(PlacementError::Full { what, limit });
        }
        let hash: fn(&[u8]) -> u64 = if self.is_fnv1a {
            |key| u64::from((fnv1a(key) >> 16) ^ (fnv1a(key) & 0xffff)) << SHIFT
        } else {
            |key| md5_high(key) >> 48 << SHIFT
        };
        let mut members: Vec<_> = numbered(nodes)
            .map(|(owner, node)| (owner, Destination::new(node.name.as_str())))
            .collect();
        if self.is_c_relay {
            // This order decides collisions.
            members.sort_by_key(|(_, member)| match self.is_fnv1a {
                true => (member.host, member.port.parse().unwrap_or(0_u16), None),
                false => (
                    member.host,
                    member.instance.is_none().into(),
                    member.instance,
                ),
            });
        }
        let (mut points, mut taken) = (Vec::new(), vec![false; 2 * POSITIONS]);
        for (owner, member) in members {
            for index in 0..POINTS {
                let wanted = (hash(self.label(&member, index).as_bytes()) >> SHIFT) as usize;
                // carbon-relay moves a colliding point up, and carbon-c-relay drops it.
                if self.is_c_relay && taken[wanted] {
                    continue;
                }
                let position = wanted + taken[wanted..].iter().take_while(|&&taken| taken).count();
                taken[position] = true;
                points.push(((position as u64) << SHIFT, owner));
            }
        }
        Ok(Continuum::new(points, hash, Rule::AtOrAfter))
    }

    /// Returns the text that is hashed for a point. Its forms are those in which Python prints
    /// tuples and `None`.
    fn label(self, member: &Destination<'_>, index: usize) -> String {
        let Destination {
            host,
            port,
            instance,
        } = member;
        match (self.is_fnv1a, instance) {
            (false, Some(instance)) => format!("('{host}', '{instance}'):{index}"),
            (false, None) => format!("('{host}', None):{index}"),
            (true, Some(instance)) => format!("{index}-{instance}"),
            (true, None) if self.is_c_relay => format!("{index}-{host}:{port}"),
            (true, None) => format!("{index}-None"),
        }
    }
}

/// The buckets of carbon-c-relay's `jump_fnv1a_ch`, as node indices.
pub(crate) struct JumpBuckets(Vec<usize>);

impl JumpBuckets {
    /// Sorts the nodes by instance. Those without one come last, in configuration order.
    pub(crate) fn new(nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        require_unit_weights("Graphite", nodes)?;
        let instance = |node: usize| Destination::new(nodes[node].name.as_str()).instance;
        let mut buckets = Vec::new();
        // Numbers mixed with names have no total order, so this inserts one by one like the relay.
        for node in 0..nodes.len() {
            let is_later =
                |&other: &usize| compare_instances(instance(other), instance(node)).is_gt();
            let position = buckets.iter().position(is_later);
            buckets.insert(position.unwrap_or(buckets.len()), node);
        }
        Ok(Self(buckets))
    }

    /// Each further owner is drawn from the remaining buckets, with the hash scrambled again.
    pub(crate) fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let (mut hash, mut remaining) = (fnv1a_64(key), self.0.clone());
        let found = owners.len().min(remaining.len());
        for owner in &mut owners[..found] {
            *owner = remaining.swap_remove(jump_bucket(hash, remaining.len() as u32) as usize);
            hash = xorshift_star(hash);
        }
        found
    }
}

fn compare_instances(one: Option<&str>, other: Option<&str>) -> Ordering {
    let number = |instance: Option<&str>| instance?.parse::<i64>().ok();
    match number(one).zip(number(other)) {
        Some((one, other)) => one.cmp(&other),
        None => (one.is_none(), one).cmp(&(other.is_none(), other)),
    }
}

/// Takes one step of Vigna's xorshift64* generator.
fn xorshift_star(state: u64) -> u64 {
    let state = state ^ (state >> 12);
    let state = state ^ (state << 25);
    (state ^ (state >> 27)).wrapping_mul(0x2545_f491_4f6c_dd1d)
}

#[derive(Clone)]
struct Ring(Continuum);

impl Table for Ring {
    type Settings = Relay;

    fn build(relay: &Relay, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        relay.ring(nodes).map(Self)
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.0.owner(self.0.hash(key))
    }

    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        self.0.first(self.0.hash(key), owners)
    }
}
