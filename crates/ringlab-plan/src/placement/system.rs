//! Bit-exact reimplementations of other systems' placements. Each reproduces the system's points,
//! key hash and search rule. `vectors/systems/README.md` describes the algorithms and how their
//! test vectors were recorded.

mod continuum;
pub(super) mod envoy;
pub(super) mod graphite;
pub(super) mod hashes;
pub(super) mod hashkit;
pub(crate) mod kafka;
pub(super) mod ketama;
mod libraries;
pub(super) mod memcached;
pub(super) mod proxies;
mod remainder;

use super::error::PlacementError;
use super::maglev::TableSize;
use super::nodes::WeightedNode;
use super::rebuilt::{Rebuilt, Table};
use super::topology::router::{Envoy, EnvoyPolicy, Haproxy, HaproxyHash, Nginx, Proxy, Twemproxy};

pub(crate) use self::continuum::Continuum;
use self::continuum::Rule;
use self::envoy::EnvoyMaglevTable;
use self::hashkit::KeyHash;
pub(super) use self::proxies::HAPROXY_WEIGHT_MAX;

/// A placement that gives the same results as another [`System`].
///
/// Like libmemcached and twemproxy, it hashes `host:11211` as `host` for those systems.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Compatible, Placement, PlacementError, System, WeightedNode};
///
/// let names = (19_001..=19_008).map(|port| format!("127.0.0.1:{port}"));
/// let nodes: Result<Vec<_>, _> = names.map(|name| WeightedNode::named(&name)).collect();
/// let nginx = Compatible::with_settings(System::Nginx, nodes?)?;
/// // nginx 1.22.1 picks the same server.
/// let owner = nginx.primary(b"typescript").expect("there are nodes");
/// assert_eq!(nginx.nodes()[owner].name.as_str(), "127.0.0.1:19007");
/// # Ok::<(), PlacementError>(())
/// ```
pub type Compatible = Rebuilt<SystemTable>;

/// A system whose placement depends only on its nodes and their weights. See [`Compatible`].
///
/// Each is tested against the owners that the named version gave for 10,000 keys, except stathat,
/// which is tested against the vectors in its own test suite.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum System {
    /// libmemcached 1.1.4, `MEMCACHED_DISTRIBUTION_CONSISTENT_KETAMA`. Unweighted.
    LibmemcachedKetama,
    /// libmemcached 1.1.4, `MEMCACHED_BEHAVIOR_KETAMA_WEIGHTED` with MD5. Treats weight 0 as 1.
    LibmemcachedWeighted,
    /// twemproxy 0.5.0, `distribution: ketama` with the default `hash: fnv1a_64`.
    Twemproxy,
    /// twemproxy 0.5.0, `distribution: ketama` with `hash: md5`.
    TwemproxyMd5,
    /// nginx 1.22.1, `hash ... consistent`; names are `host:port`.
    Nginx,
    /// HAProxy 2.6.12, `hash-type consistent`: servers are hashed by their ids, not by their names.
    Haproxy,
    /// HAProxy 2.6.12, `hash-type consistent djb2`.
    HaproxyDjb2,
    /// HAProxy 2.6.12, `hash-type consistent djb2 avalanche`.
    HaproxyDjb2Avalanche,
    /// Envoy 1.40.0, `RING_HASH` with `XX_HASH`.
    EnvoyRingHash {
        /// Envoy's `minimum_ring_size`, 1,024 by default.
        minimum: u32,
    },
    /// Envoy 1.40.0, `MAGLEV`.
    EnvoyMaglev {
        /// Envoy's `table_size`, 65,537 by default.
        size: TableSize,
    },
    /// npm `hashring` 3.2.0.
    Hashring,
    /// PyPI `uhashring` 2.5.
    Uhashring,
    /// PyPI `uhashring` 2.5 with `hash_fn='ketama'`.
    UhashringKetama,
    /// Go `groupcache/consistenthash` (2020) with 50 points per node. Unweighted.
    Groupcache,
    /// Go `stathat.com/c/consistent` (2014 and later). Unweighted.
    Stathat,
}

/// The lookup structure behind [`Compatible`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum SystemTable {
    /// A ring of points.
    #[doc(hidden)]
    Points(Continuum),
    /// Envoy's Maglev table.
    #[doc(hidden)]
    Table(EnvoyMaglevTable),
}

/// How a [`System`] is built.
pub(super) enum Recipe {
    /// A client library's ring.
    Ring(BuildRing),
    /// A proxy with these settings.
    Proxy(Proxy),
}

pub(super) type BuildRing = fn(&[WeightedNode]) -> Result<Continuum, PlacementError>;

impl System {
    /// All systems, with default settings.
    pub const ALL: [Self; 15] = [
        Self::LibmemcachedKetama,
        Self::LibmemcachedWeighted,
        Self::Twemproxy,
        Self::TwemproxyMd5,
        Self::Nginx,
        Self::Haproxy,
        Self::HaproxyDjb2,
        Self::HaproxyDjb2Avalanche,
        Self::EnvoyRingHash { minimum: 1_024 },
        Self::EnvoyMaglev {
            size: TableSize::DEFAULT,
        },
        Self::Hashring,
        Self::Uhashring,
        Self::UhashringKetama,
        Self::Groupcache,
        Self::Stathat,
    ];

    /// Returns the system's algorithm name, such as `"envoy-ring-hash"`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::LibmemcachedKetama => "libmemcached-ketama",
            Self::LibmemcachedWeighted => "libmemcached-weighted",
            Self::Twemproxy => "twemproxy",
            Self::TwemproxyMd5 => "twemproxy-md5",
            Self::Nginx => "nginx",
            Self::Haproxy => "haproxy",
            Self::HaproxyDjb2 => "haproxy-djb2",
            Self::HaproxyDjb2Avalanche => "haproxy-djb2-avalanche",
            Self::EnvoyRingHash { .. } => "envoy-ring-hash",
            Self::EnvoyMaglev { .. } => "envoy-maglev",
            Self::Hashring => "hashring",
            Self::Uhashring => "uhashring",
            Self::UhashringKetama => "uhashring-ketama",
            Self::Groupcache => "groupcache",
            Self::Stathat => "stathat",
        }
    }

    /// Returns whether the system supports weights other than 1.
    #[must_use]
    pub(super) const fn is_weighted(self) -> bool {
        !matches!(
            self,
            Self::LibmemcachedKetama | Self::Groupcache | Self::Stathat
        )
    }

    /// Returns how to build the system, for [`Compatible`] and for a topology alike.
    pub(super) fn recipe(self) -> Recipe {
        let twemproxy = |hash| Recipe::Proxy(Proxy::Twemproxy(Twemproxy::new(hash)));
        let haproxy =
            |hash, avalanche| Recipe::Proxy(Proxy::Haproxy(Haproxy::consistent(hash, avalanche)));
        let envoy = |policy| Recipe::Proxy(Proxy::Envoy(Envoy::new(policy)));
        match self {
            Self::LibmemcachedKetama => {
                Recipe::Ring(|nodes| ketama::plain(&ketama::hashed_names(nodes)?))
            }
            Self::LibmemcachedWeighted => Recipe::Ring(ketama::libmemcached),
            Self::Twemproxy => twemproxy(KeyHash::DEFAULT),
            Self::TwemproxyMd5 => twemproxy(KeyHash::MD5),
            Self::Nginx => Recipe::Proxy(Proxy::Nginx(Nginx::default())),
            Self::Haproxy => haproxy(HaproxyHash::Sdbm, true),
            Self::HaproxyDjb2 => haproxy(HaproxyHash::Djb2, false),
            Self::HaproxyDjb2Avalanche => haproxy(HaproxyHash::Djb2, true),
            Self::EnvoyRingHash { minimum } => envoy(EnvoyPolicy::ring(minimum)),
            Self::EnvoyMaglev { size } => envoy(EnvoyPolicy::Maglev(size)),
            Self::Hashring => Recipe::Ring(libraries::hashring),
            Self::Uhashring => Recipe::Ring(libraries::uhashring),
            Self::UhashringKetama => Recipe::Ring(libraries::uhashring_ketama),
            Self::Groupcache => Recipe::Ring(libraries::groupcache),
            Self::Stathat => Recipe::Ring(libraries::stathat),
        }
    }
}

impl Table for SystemTable {
    type Settings = System;

    /// O(points x log points).
    fn build(&system: &System, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        if !system.is_weighted() {
            super::nodes::require_unit_weights(system.name(), nodes)?;
        }
        match system.recipe() {
            Recipe::Ring(build) => build(nodes).map(Self::Points),
            Recipe::Proxy(proxy) => proxy.table(nodes),
        }
    }

    /// O(key length).
    #[inline]
    fn primary(&self, key: &[u8]) -> Option<usize> {
        match self {
            Self::Points(continuum) => continuum.owner(continuum.hash(key)),
            Self::Table(table) => table.primary(key),
        }
    }

    /// Collects distinct owners from the primary's point onwards, like a client that fails over to
    /// the next node. HAProxy takes the next nearest point in either direction. O(n) on average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        match self {
            Self::Points(continuum) => continuum.first(continuum.hash(key), owners),
            Self::Table(table) => table.first(key, owners),
        }
    }
}

/// Maps a 32-bit point or hash onto the 64-bit ring, preserving order.
pub(super) const fn widen(point: u32) -> u64 {
    (point as u64) << 32
}

/// Enumerates nodes with `u16` indices. `Nodes` ensures that they fit.
pub(super) fn numbered(
    nodes: &[WeightedNode],
) -> impl DoubleEndedIterator<Item = (u16, &WeightedNode)> {
    nodes
        .iter()
        .enumerate()
        .map(|(index, node)| (index as u16, node))
}

/// Returns the sum of the weights.
pub(super) fn total_weight(nodes: &[WeightedNode]) -> u64 {
    nodes.iter().map(|node| u64::from(node.weight)).sum()
}

/// Rejects point counts above the limit of Ringlab's own ring.
pub(super) fn check_point_limit(points: u64) -> Result<(), PlacementError> {
    let limit = ringlab_core::ring::POINTS_MAX as u64;
    if points > limit {
        let what = "points";
        return Err(PlacementError::Full { what, limit });
    }
    Ok(())
}
