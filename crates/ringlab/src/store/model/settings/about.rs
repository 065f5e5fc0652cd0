//! Human-readable descriptions of the settings and the sources of their defaults.

use super::Setting;

impl Setting {
    /// Returns the source of the default value: a paper, another system or a short rationale.
    #[must_use]
    pub const fn source(self) -> &'static str {
        match self {
            Self::N => "Dynamo, section 6: (N, R, W) = (3, 2, 2)",
            Self::R => "Dynamo, section 6",
            Self::W => "Dynamo, section 6",
            Self::Spread => "Dynamo, section 4.3",
            Self::Strictness => "strict by default; Dynamo, section 4.6, is sloppy",
            Self::ReadRepair => "Dynamo, section 5; Cassandra blocks",
            Self::Merge => "Dynamo, section 4.4",
            Self::HedgePercentile => {
                "Dynamo asks all N, section 5; Cassandra's speculative_retry is 99"
            }
            Self::RequestDeadline => "many round trips; Cassandra waits 2 to 5 s, Riak 60 s",
            Self::FallbackPatience => "several round trips",
            Self::Gossip => "off until the application enables it",
            Self::GossipInterval => "memberlist, Dynamo section 4.8.1, Cassandra: 1 s",
            Self::ProbeTimeout => "memberlist",
            Self::IndirectProbes => "memberlist",
            Self::SuspicionMultiplier => "memberlist",
            Self::AntiEntropy => "off until the application enables it",
            Self::AntiEntropyInterval => "Garage: 10 min; Riak: 8 min",
            Self::BucketCount => "the width of a level of Riak's hashtree",
            Self::ClockPairs => "Riak's small_vclock: 50; Dynamo, section 4.4: say 10",
            Self::SiblingsMax => "Riak's max_siblings",
            Self::ValueBytesMax => "the largest supported value; Riak's object limit is 50 MB",
            Self::HintsMax => "limited by node memory",
            Self::HintBytesMax => "limited by node memory",
            Self::HintsPerRound => "sized to deliver an hour's backlog in about an hour",
            Self::HintInterval => "same as the gossip interval",
            Self::HintLifetime => "Cassandra's max_hint_window",
            Self::TombstoneGrace => {
                "Garage: 24 h; Cassandra, without replica confirmation: 10 days"
            }
            Self::FilterOneIn => "Cassandra's bloom_filter_fp_chance: 0.01",
            Self::MemtableBytes => "limited by node memory",
            Self::LogSegmentBytes => "same as the memtable; Cassandra uses 32 MiB",
        }
    }

    /// Returns a one-line description of the setting.
    #[must_use]
    pub const fn description(self) -> &'static str {
        match self {
            Self::N => "number of replicas of each key",
            Self::R => "replies required for a read",
            Self::W => "acknowledgements required for a write",
            Self::Spread => {
                "replica selection: the next nodes on the ring, or distinct zones first"
            }
            Self::Strictness => "whether fallbacks count towards a quorum",
            Self::ReadRepair => "whether a read repairs stale replicas after or before replying",
            Self::Merge => "how concurrent versions are resolved",
            Self::HedgePercentile => {
                "latency percentile after which a read asks more than R replicas; 0 asks all at once"
            }
            Self::RequestDeadline => "how long a request waits for replies",
            Self::FallbackPatience => "how long to wait for a replica before trying a fallback",
            Self::Gossip => "whether failure detection is enabled",
            Self::GossipInterval => "time between a node's probes",
            Self::ProbeTimeout => {
                "how long to wait for a probe reply; at most half of gossip-interval"
            }
            Self::IndirectProbes => "number of peers asked to probe an unresponsive node",
            Self::SuspicionMultiplier => {
                "a suspect is marked down after this times log4(nodes) gossip intervals"
            }
            Self::AntiEntropy => "whether replicas synchronize in the background",
            Self::AntiEntropyInterval => "time between the exchanges that a node starts",
            Self::BucketCount => "number of Merkle tree leaves; a power of two",
            Self::ClockPairs => "maximum number of entries in a new version's context",
            Self::SiblingsMax => "number of siblings at which a key accepts no more",
            Self::ValueBytesMax => "maximum size of a value",
            Self::HintsMax => "maximum number of hints on a node",
            Self::HintBytesMax => "maximum total size of hinted values on a node",
            Self::HintsPerRound => {
                "maximum hints delivered to a replica per round, per sender and in total"
            }
            Self::HintInterval => "time between hint delivery rounds",
            Self::HintLifetime => "how long a hint is kept; less than tombstone-grace",
            Self::TombstoneGrace => {
                "minimum age of a tombstone before it is purged; must exceed any message delay"
            }
            Self::FilterOneIn => "false positive rate of the Bloom filters",
            Self::MemtableBytes => "approximate size at which a memtable is flushed",
            Self::LogSegmentBytes => "size of a write-ahead log segment",
        }
    }
}
