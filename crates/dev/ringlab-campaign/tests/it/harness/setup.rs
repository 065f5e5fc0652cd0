//! The configuration of a test cluster, and constructors for numbered nodes, keys and values.

use std::time::Duration;

use ringlab_core::internal::storage::LsmSettings;
use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_core::ring::{NodeId, NodeSpec, Replication, Spread, Weight};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::{
    GossipSettings, HintSettings, ReadRepair, Setting, Settings, Strictness,
};
use ringlab_sim::internal::world::cluster::WorldOptions;
use ringlab_sim::internal::world::disk::{DiskFaults, DiskOptions, MILLION};
use ringlab_sim::internal::world::network::{LinkSelector, NetworkFault, NetworkOptions};
use ringlab_sim::internal::world::settings::BASE_SETTINGS;

use super::Bug;

/// The number of preloaded keys.
pub(crate) const PRELOADED: u64 = 120;

/// A [`Setup::loss`] that drops practically nothing, but lets the checks accept failed requests.
pub(crate) const RARE_LOSS: u64 = 1_000_000;

/// Slow hardware with much jitter, so that operations overlap and messages are reordered.
pub(crate) const HARDWARE: WorldOptions = WorldOptions {
    network: NetworkOptions {
        delay_least: Duration::from_micros(200),
        delay_jitter: Duration::from_millis(10),
        ..NetworkOptions::STEADY
    },
    disk: DiskOptions {
        sync: Duration::from_micros(500),
        write: Duration::ZERO,
        bytes_per_second: u64::MAX,
    },
};

/// Makes one message in eight take up to ten times as long.
pub(super) const TAIL_LATENCY: NetworkFault = NetworkFault::Delays {
    ways: LinkSelector::BetweenNodes,
    one_in: 8,
    extra: Duration::from_millis(90),
};

/// Makes half of all syncs take ten times as long.
pub(super) const DISK_JITTER: DiskFaults = DiskFaults {
    slow: MILLION / 2,
    slow_times: 10,
    ..DiskFaults::NONE
};

/// Small enough that a few writes cause log rotation, flushes and compactions.
pub(super) const STORE: LsmSettings = LsmSettings {
    memtable_bytes: 2 << 10,
    log_segment_bytes: 2 << 10,
    block_bytes: 1 << 8,
    filter_one_in: 8,
    merge_width: 2,
    cache_bytes: 1 << 10,
};

/// The parameters of a test cluster.
pub(crate) struct Setup {
    pub(crate) seed: u64,
    /// The weights of the initial nodes, in thousandths.
    pub(crate) weights: Vec<u32>,
    /// N, R and W.
    pub(crate) quorum: (u32, u32, u32),
    pub(crate) bug: Bug,
    /// Drops one in this many replication, gossip and anti-entropy messages. Zero drops none.
    pub(crate) loss: u64,
    pub(crate) strictness: Strictness,
    pub(crate) read_repair: ReadRepair,
    pub(crate) gossip: Option<GossipSettings>,
    pub(crate) tombstone_grace: Duration,
    /// Must be shorter than `tombstone_grace`.
    pub(crate) hint_lifetime: Duration,
    /// Further settings that differ from the defaults.
    pub(crate) overrides: Vec<(Setting, u64)>,
}

impl Setup {
    pub(crate) fn new(seed: u64, nodes: usize) -> Self {
        Self {
            seed,
            weights: vec![1_000; nodes],
            quorum: (3, 2, 2),
            bug: Bug::None,
            loss: 0,
            strictness: Strictness::Strict,
            read_repair: ReadRepair::Background,
            gossip: Some(GossipSettings::default()),
            tombstone_grace: Settings::DEFAULT.tombstone_grace,
            hint_lifetime: HintSettings::DEFAULT.lifetime,
            overrides: Vec::new(),
        }
    }

    /// Returns the initial settings of every node.
    pub(crate) fn settings(&self) -> Settings {
        let (n, r, w) = self.quorum;
        let spread = Spread::Any;
        let settings = Settings {
            replication: Replication { n, spread },
            r,
            w,
            strictness: self.strictness,
            read_repair: self.read_repair,
            gossips: self.gossip.is_some(),
            gossip: self.gossip.unwrap_or_default(),
            tombstone_grace: self.tombstone_grace,
            hints: HintSettings {
                lifetime: self.hint_lifetime,
                ..HintSettings::DEFAULT
            },
            filter_one_in: STORE.filter_one_in,
            memtable_bytes: STORE.memtable_bytes,
            log_segment_bytes: STORE.log_segment_bytes,
            ..BASE_SETTINGS
        };
        settings.with(&self.overrides).unwrap()
    }
}

pub(crate) fn spec(id: u32, weight: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::from_thousandths(weight).unwrap(),
        zone: Default::default(),
    }
}

pub(crate) fn key(number: u64) -> Key {
    Key::new(format!("key-{number}").as_bytes()).unwrap()
}

pub(crate) fn value(number: u64) -> Value {
    Value::new(number.to_string().as_bytes()).unwrap()
}

pub(super) fn keyspace() -> Keyspace {
    let mut builder = KeyspaceBuilder::new(PRELOADED);
    for number in 0..PRELOADED {
        builder.push(key(number).bytes(), number + 1, None).unwrap();
    }
    builder.finish()
}
