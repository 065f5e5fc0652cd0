//! What settings are, and where their defaults come from: beside the table, for who shows neither is to
//! load neither.

use super::Setting;

impl Setting {
    /// Where its default comes from: a paper with the section, a system, or ourselves.
    ///
    /// ```
    /// use ringlab::store::model::settings::Setting;
    /// assert_eq!(Setting::R.source(), "Dynamo, section 6");
    /// ```
    #[must_use]
    pub const fn source(self) -> &'static str {
        match self {
            Self::N => "Dynamo, section 6: (N, R, W) = (3, 2, 2)",
            Self::R => "Dynamo, section 6",
            Self::W => "Dynamo, section 6",
            Self::Spread => "Dynamo, section 4.3",
            Self::Strictness => "ours: strict unless asked for; Dynamo, section 4.6, is sloppy",
            Self::ReadRepair => "Dynamo, section 5; Cassandra blocks",
            Self::Merge => "Dynamo, section 4.4",
            Self::HedgePercentile => {
                "Dynamo asks all N, section 5; Cassandra's speculative_retry is 99"
            }
            Self::RequestDeadline => "many round trips; Cassandra waits 2 to 5 s, Riak 60 s",
            Self::FallbackPatience => "several round trips",
            Self::Gossip => "off: a driver switches it on",
            Self::GossipInterval => "memberlist, Dynamo section 4.8.1, Cassandra: 1 s",
            Self::ProbeTimeout => "memberlist",
            Self::IndirectProbes => "memberlist",
            Self::SuspicionMultiplier => "memberlist",
            Self::AntiEntropy => "off: a driver switches it on",
            Self::AntiEntropyInterval => "Garage: 10 min; Riak: 8 min",
            Self::BucketCount => "the width of a level of Riak's hashtree",
            Self::ClockPairs => "Riak's small_vclock: 50; Dynamo, section 4.4: say 10",
            Self::SiblingsMax => "Riak's max_siblings",
            Self::ValueBytesMax => "what a cell can hold here; Riak's object limit is 50 MB",
            Self::HintsMax => "memory of a node",
            Self::HintBytesMax => "memory of a node",
            Self::HintsPerRound => "ours: what an hour left is handed over in as long",
            Self::HintInterval => "as often as gossip",
            Self::HintLifetime => "Cassandra's max_hint_window",
            Self::TombstoneGrace => "Garage: 24 h; Cassandra, which asks no replica: 10 days",
            Self::FilterOneIn => "Cassandra's bloom_filter_fp_chance: 0.01",
            Self::MemtableBytes => "memory of a node",
            Self::LogSegmentBytes => "as a memtable; Cassandra's is 32 MiB",
        }
    }

    /// What it is.
    ///
    /// ```
    /// use ringlab::store::model::settings::Setting;
    /// assert_eq!(Setting::R.about(), "replies that a read waits for");
    /// ```
    #[must_use]
    pub const fn about(self) -> &'static str {
        match self {
            Self::N => "nodes that hold a key",
            Self::R => "replies that a read waits for",
            Self::W => "acknowledgements that a write waits for",
            Self::Spread => "which nodes hold a key: the next ones, or first one of each zone",
            Self::Strictness => "whether replies of fallbacks count",
            Self::ReadRepair => {
                "when a read tells replicas what they lack: after its answer, or before"
            }
            Self::Merge => "what becomes of concurrent versions",
            Self::HedgePercentile => {
                "a read asks R replicas first, and the others after this percentile of recent reads; 0: all at once"
            }
            Self::RequestDeadline => "how long a request waits for replies",
            Self::FallbackPatience => "how long a replica is waited for before a fallback is asked",
            Self::Gossip => "whether nodes watch each other",
            Self::GossipInterval => "how often a node probes another",
            Self::ProbeTimeout => {
                "how long an answer to a probe may take; at most half a gossip-interval"
            }
            Self::IndirectProbes => "others that probe a node which does not answer",
            Self::SuspicionMultiplier => {
                "tolerance: a suspect is down after this times log4(nodes) periods"
            }
            Self::AntiEntropy => "whether replicas compare themselves",
            Self::AntiEntropyInterval => "from one comparison that a node begins to the next",
            Self::BucketCount => "leaves of a Merkle tree, a power of two",
            Self::ClockPairs => "pairs that the context of a new version keeps at most",
            Self::SiblingsMax => "versions beside each other before a cell takes no new one",
            Self::ValueBytesMax => "the largest value",
            Self::HintsMax => "hints that a node keeps",
            Self::HintBytesMax => "bytes of values in them",
            Self::HintsPerRound => {
                "hints handed to one replica in a round, by one holder or by all"
            }
            Self::HintInterval => "from one round to the next",
            Self::HintLifetime => "how long a hint is kept; below tombstone-grace",
            Self::TombstoneGrace => {
                "how long a tombstone stands before it may go; longer than any message travels"
            }
            Self::FilterOneIn => "absent keys of which a Bloom filter takes one for present",
            Self::MemtableBytes => "bytes in memory that become a table",
            Self::LogSegmentBytes => "bytes of a segment of the log",
        }
    }
}
