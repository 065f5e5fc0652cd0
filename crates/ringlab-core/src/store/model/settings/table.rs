//! The declaration of every cluster-wide setting.
//!
//! Validation, the journal, the broadcast, the server's API and `docs/reference/settings.md` all
//! derive from this table. To add a setting, give [`Settings`] a field, and append an entry with
//! the next id. Ids are stored and sent, and links contain the names of the variants, so neither
//! may change.

use crate::ring::REPLICAS_MAX;
use crate::store::model::pair::VALUE_BYTES_MAX;

use super::field::{Field, millis};
use super::{
    BUCKETS, BUCKETS_MAX, EXCHANGE_INTERVAL, EXCHANGE_INTERVAL_MAX, EXCHANGE_INTERVAL_MIN,
    FALLBACK_TIMEOUT, REQUEST_DEADLINE, Settings, TOMBSTONE_GRACE, Unit,
};

pub(super) struct Definition {
    pub(super) name: &'static str,
    pub(super) unit: Unit,
    pub(super) min: u64,
    pub(super) max: u64,
    pub(super) default: u64,
    pub(super) description: &'static str,
    /// Where the default comes from.
    pub(super) source: &'static str,
}

/// Defines a variant of [`Setting`], its [`Definition`] and the access to its field for each entry.
macro_rules! settings {
    ($($id:literal $variant:ident {
        name: $name:literal, field: $($field:ident).+, unit: $unit:expr,
        min: $min:expr, max: $max:expr, default: $default:expr,
        description: $description:literal,
        source: $source:literal,
    })*) => {
        /// Identifies a cluster-wide setting. The discriminant is its position in [`Setting::ALL`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
        pub enum Setting {$(
            #[doc = concat!("`", $name, "`: ", $description, ".")]
            $variant,
        )*}

        const COUNT: usize = {
            let mut count = 0;
            $(assert!($id == count, "ids must be consecutive"); count += 1;)*
            count
        };

        impl Setting {
            /// Every setting, in the order in which they are displayed and encoded.
            pub const ALL: [Self; COUNT] = [$(Self::$variant),*];
        }

        pub(super) static DEFINITIONS: [Definition; COUNT] = [$(Definition {
            name: $name,
            unit: $unit,
            min: $min,
            max: $max,
            default: $default,
            description: $description,
            source: $source,
        }),*];

        impl Settings {
            /// Returns the value of `setting` in its unit. For a choice, this is the option's index.
            #[must_use]
            pub fn get(&self, setting: Setting) -> u64 {
                match setting {$(Setting::$variant => self.$($field).+.to_value(),)*}
            }

            /// Stores a value that has passed [`Setting::check`].
            pub(super) fn set(&mut self, setting: Setting, value: u64) {
                match setting {$(Setting::$variant => self.$($field).+ = Field::from_value(value),)*}
            }
        }
    };
}

const ON_OR_OFF: Unit = Unit::Choice(&["off", "on"]);

settings! {
    0 N {
        name: "n", field: replication.n, unit: Unit::Count,
        min: 1, max: REPLICAS_MAX as u64, default: 3,
        description: "number of replicas of each key",
        source: "Dynamo, section 6: (N, R, W) = (3, 2, 2)",
    }
    1 R {
        name: "r", field: r, unit: Unit::Count,
        min: 1, max: REPLICAS_MAX as u64, default: 2,
        description: "replies required for a read",
        source: "Dynamo, section 6",
    }
    2 W {
        name: "w", field: w, unit: Unit::Count,
        min: 1, max: REPLICAS_MAX as u64, default: 2,
        description: "acknowledgements required for a write",
        source: "Dynamo, section 6",
    }
    3 Spread {
        name: "spread", field: replication.spread, unit: Unit::Choice(&["any", "zones"]),
        min: 0, max: 1, default: 0,
        description: "replica selection: the next nodes on the ring, or distinct zones first",
        source: "Dynamo, section 4.3",
    }
    4 Strictness {
        name: "strictness", field: strictness, unit: Unit::Choice(&["strict", "sloppy"]),
        min: 0, max: 1, default: 0,
        description: "whether fallbacks count towards a quorum",
        source: "strict by default; Dynamo, section 4.6, is sloppy",
    }
    5 ReadRepair {
        name: "read-repair", field: read_repair, unit: Unit::Choice(&["background", "blocking"]),
        min: 0, max: 1, default: 0,
        description: "whether a read repairs stale replicas after or before replying",
        source: "Dynamo, section 5; Cassandra blocks",
    }
    6 Merge {
        name: "merge", field: merge, unit: Unit::Choice(&["siblings", "last-writer-wins"]),
        min: 0, max: 1, default: 0,
        description: "how concurrent versions are resolved",
        source: "Dynamo, section 4.4",
    }
    7 HedgePercentile {
        name: "hedge-percentile", field: hedge_percentile, unit: Unit::Percent,
        min: 0, max: 99, default: 0,
        description: "latency percentile after which a read asks more than R replicas; 0 asks all at once",
        source: "Dynamo asks all N, section 5; Cassandra's speculative_retry is 99",
    }
    8 RequestDeadline {
        name: "request-deadline", field: request_deadline, unit: Unit::Milliseconds,
        min: 10, max: 3_600_000, default: millis(REQUEST_DEADLINE),
        description: "how long a request waits for replies",
        source: "many round trips; Cassandra waits 2 to 5 s, Riak 60 s",
    }
    9 FallbackPatience {
        name: "fallback-patience", field: fallback_patience, unit: Unit::Milliseconds,
        min: 1, max: 3_600_000, default: millis(FALLBACK_TIMEOUT),
        description: "how long to wait for a replica before trying a fallback; also how long conditional writes and gets of expired keys wait for all replicas",
        source: "several round trips",
    }
    10 Gossip {
        name: "gossip", field: gossips, unit: ON_OR_OFF,
        min: 0, max: 1, default: 1,
        description: "whether failure detection is enabled",
        source: "Dynamo, section 4.8",
    }
    11 GossipInterval {
        name: "gossip-interval", field: gossip.interval, unit: Unit::Milliseconds,
        min: 100, max: 60_000, default: 1_000,
        description: "time between a node's probes",
        source: "memberlist, Dynamo section 4.8.1, Cassandra: 1 s",
    }
    12 ProbeTimeout {
        name: "probe-timeout", field: gossip.probe_timeout, unit: Unit::Milliseconds,
        min: 10, max: 30_000, default: 500,
        description: "how long to wait for a probe reply; at most half of gossip-interval",
        source: "memberlist",
    }
    13 IndirectProbes {
        name: "indirect-probes", field: gossip.indirect_probes, unit: Unit::Count,
        min: 0, max: 8, default: 3,
        description: "number of peers asked to probe an unresponsive node",
        source: "memberlist",
    }
    14 SuspicionMultiplier {
        name: "suspicion-multiplier", field: gossip.suspicion_multiplier, unit: Unit::Count,
        min: 2, max: 32, default: 4,
        description: "a suspect is marked down after this times log4(nodes) gossip intervals",
        source: "memberlist",
    }
    15 AntiEntropy {
        name: "anti-entropy", field: compares, unit: ON_OR_OFF,
        min: 0, max: 1, default: 1,
        description: "whether replicas synchronize in the background",
        source: "Dynamo, section 4.7",
    }
    16 AntiEntropyInterval {
        name: "anti-entropy-interval", field: anti_entropy.interval, unit: Unit::Milliseconds,
        min: millis(EXCHANGE_INTERVAL_MIN), max: millis(EXCHANGE_INTERVAL_MAX), default: millis(EXCHANGE_INTERVAL),
        description: "time between the exchanges that a node starts",
        source: "Garage: 10 min; Riak: 8 min",
    }
    17 BucketCount {
        name: "bucket-count", field: anti_entropy.buckets, unit: Unit::Count,
        min: 1, max: BUCKETS_MAX as u64, default: BUCKETS as u64,
        description: "number of Merkle tree leaves; a power of two",
        source: "the width of a level of Riak's hashtree",
    }
    18 ClockPairs {
        name: "clock-pairs", field: clock_pairs, unit: Unit::Count,
        min: 2, max: 65_536, default: 50,
        description: "maximum number of entries in a new version's context",
        source: "Riak's small_vclock: 50; Dynamo, section 4.4: say 10",
    }
    19 SiblingsMax {
        name: "siblings-max", field: siblings_max, unit: Unit::Count,
        min: 1, max: 65_536, default: 100,
        description: "number of siblings at which a key accepts no more",
        source: "Riak's max_siblings",
    }
    20 ValueBytesMax {
        name: "value-bytes-max", field: value_bytes_max, unit: Unit::Bytes,
        min: 1, max: VALUE_BYTES_MAX as u64, default: 1 << 20,
        description: "maximum size of a value",
        source: "the largest supported value; Riak's object limit is 50 MB",
    }
    21 HintsMax {
        name: "hints-max", field: hints.count_max, unit: Unit::Count,
        min: 0, max: 16_777_216, default: 65_536,
        description: "maximum number of hints on a node",
        source: "limited by node memory",
    }
    22 HintBytesMax {
        name: "hint-bytes-max", field: hints.bytes_max, unit: Unit::Bytes,
        min: 0, max: 1 << 40, default: 256 << 20,
        description: "maximum total size of hinted values on a node",
        source: "limited by node memory",
    }
    23 HintsPerRound {
        name: "hints-per-round", field: hints.per_round, unit: Unit::Count,
        min: 1, max: 65_536, default: 1_024,
        description: "maximum hints delivered to a replica per round, per sender and in total",
        source: "sized to deliver an hour's backlog in about an hour",
    }
    24 HintInterval {
        name: "hint-interval", field: hints.interval, unit: Unit::Milliseconds,
        min: 10, max: 3_600_000, default: 1_000,
        description: "time between hint delivery rounds",
        source: "same as the gossip interval",
    }
    25 HintLifetime {
        name: "hint-lifetime", field: hints.lifetime, unit: Unit::Milliseconds,
        min: 1, max: 31_536_000_000, default: 10_800_000,
        description: "how long a hint is kept; less than tombstone-grace",
        source: "Cassandra's max_hint_window",
    }
    26 TombstoneGrace {
        name: "tombstone-grace", field: tombstone_grace, unit: Unit::Milliseconds,
        min: 2, max: 31_536_000_000, default: millis(TOMBSTONE_GRACE),
        description: "minimum age of a tombstone before it is purged; must exceed any message delay",
        source: "Garage: 24 h; Cassandra, without replica confirmation: 10 days",
    }
    27 FilterOneIn {
        name: "filter-one-in", field: filter_one_in, unit: Unit::OneIn,
        min: 2, max: 1_000_000, default: 100,
        description: "false positive rate of the Bloom filters",
        source: "Cassandra's bloom_filter_fp_chance: 0.01",
    }
    28 MemtableBytes {
        name: "memtable-bytes", field: memtable_bytes, unit: Unit::Bytes,
        min: 1 << 10, max: 1 << 30, default: 16 << 20,
        description: "approximate size at which a memtable is flushed",
        source: "limited by node memory",
    }
    29 LogSegmentBytes {
        name: "log-segment-bytes", field: log_segment_bytes, unit: Unit::Bytes,
        min: 1 << 10, max: 1 << 30, default: 16 << 20,
        description: "size of a write-ahead log segment",
        source: "same as the memtable; Cassandra uses 32 MiB",
    }
    30 SiblingBytesMax {
        name: "sibling-bytes-max", field: sibling_bytes_max, unit: Unit::Bytes,
        min: 1, max: 1 << 30, default: 8 << 20,
        description: "total size of values at which a key accepts no more siblings",
        source: "eight of the largest values",
    }
}
