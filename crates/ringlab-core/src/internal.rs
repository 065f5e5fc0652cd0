//! What Ringlab's other crates need from this one, beyond its public API.
//!
//! Any release may change these items, so those crates depend on this one's exact version.

/// The rules of the key-value API, which every interface shares.
#[cfg(feature = "store")]
pub mod api {
    pub use crate::store::api::{
        ApiResult, Arguments, Bounds, Change, Conditions, Content, Counted, Deployment, Entry,
        Evaluation, Exclusion, Increment, IndexAnswer, IndexRequest, IndexSlice, KEY_BYTES_MAX,
        Listing, ListingArguments, Object, Operation, Order, OrderedPlan, Page, Precondition,
        Presentation, Quorum, REQUESTS_MAX, Remedy, Reply, Scan, ScanPlan, Slice, SortedKeys,
        Surface, TTL_SECONDS, Touch, Update, UpdateQueues, Versions, Watch, Write, Written,
        no_space_to_copy, record_of, suggest_quorum, writes_per_slot,
    };
}

/// The backup format.
#[cfg(all(feature = "serde", feature = "store"))]
pub mod backup {
    pub use crate::store::backup::{
        Admission, Kind, Limits, Line, Reader, Record, RepeatedKeys, Stored, at_line, header,
        trailer, write_record,
    };
}

/// Several operations in one request.
#[cfg(feature = "store")]
pub mod batch {
    pub use crate::store::api::batch::{BYTES_MAX, OPERATIONS_MAX, ResponseSize, group_by_key};
}

/// What the npm package needs from a `Cluster`.
#[cfg(feature = "store")]
pub mod cluster {
    #[cfg(feature = "serde")]
    pub use crate::cluster::backup::{Export, Import};
    pub use crate::cluster::driver::{Driver, Interceptor};
    pub use crate::cluster::record::Record;
}

/// The tests that every storage engine must pass.
#[cfg(all(any(test, feature = "testing"), feature = "store"))]
pub mod conformance {
    pub use crate::store::storage::conformance::{
        EngineFixture, LsmFixture, TINY, conforms, finds_bug, key,
    };
}

/// A stored value together with its content type.
#[cfg(feature = "store")]
pub mod envelope {
    pub use crate::store::model::envelope::{DEFAULT_TYPE, MAGIC, decode};
}

/// Statistics of load.
pub mod keyspace {
    pub use crate::keyspace::appender::Appender;
    pub use crate::keyspace::census::moved_by_modulo;
    pub use crate::keyspace::sorting::Sorting;
}

/// Conversions between the API and its Rust types.
#[cfg(feature = "store")]
pub mod kv {
    pub use crate::kv::conversions::only_value;
}

/// The hash trees that anti-entropy compares.
#[cfg(feature = "store")]
pub mod merkle {
    pub use crate::store::protocol::merkle::{FAN_OUT, Scope, ScopeMismatch, Tree};
}

/// Versions, quorums and settings.
#[cfg(feature = "store")]
pub mod model {
    pub use crate::store::model::health::{GossipUpdate, Health, Status};
    pub use crate::store::model::quorum::{
        Fallback, Quorum, QuorumConfig, QuorumConfigError, State,
    };
    pub use crate::store::model::settings::anti_entropy::{
        BUCKETS_MAX, BucketCount, EXCHANGE_INTERVAL,
    };
    pub use crate::store::model::settings::change::{Epoch, VersionedSettings};
    pub use crate::store::model::settings::unit::Unit;
    pub use crate::store::model::version::context::ContextError;
}

/// A node's state, and the limits of its parts.
#[cfg(feature = "store")]
pub mod node {
    pub use crate::store::coordinator::REQUESTS_IN_FLIGHT_MAX;
    pub use crate::store::coordinator::direct::DirectRead;
    pub use crate::store::health::{Health, NodeHealth};
    pub use crate::store::membership::ownership::held_ranges;
    pub use crate::store::node::identity::Identity;
    pub use crate::store::node::repair::RepairStatus;
    pub use crate::store::node::space::DiskUsage;
    pub use crate::store::sequencer::Attempt;
}

/// Reading the disks of stopped nodes.
#[cfg(feature = "store")]
pub mod offline {
    pub use crate::store::offline::{Conflict, Coverage, OfflineScan, Source, later_files};
}

/// Seeded property tests.
#[cfg(any(test, feature = "testing"))]
pub mod property {
    pub use crate::property::{holds, is_broken};
}

/// Requests, messages, events and layouts.
#[cfg(feature = "store")]
pub mod protocol {
    pub use crate::store::protocol::effect::{AppendId, Record};
    pub use crate::store::protocol::events::{
        ExchangeEnd, ExchangeRefusal, ExchangeStats, NodeState, Phase,
    };
    pub use crate::store::protocol::layout::change::ChangeError;
    pub use crate::store::protocol::layout::placement::Placement;
    pub use crate::store::protocol::layout::progress::{Lead, Stage};
    pub use crate::store::protocol::messages::{
        AntiEntropyMessage, MembershipMessage, Message, Probe, SettingsMessage, TombstoneGcMessage,
    };
    pub use crate::store::protocol::messages::{Difference, ExchangeHeader, HintId, NewVersion};
    pub use crate::store::protocol::request::{Command, Options, RequestKind};
    pub use crate::store::protocol::timer::TimerId;
}

/// Hashing, and the ranges that a change moves.
pub mod ring {
    pub use crate::ring::hash::mixing::{mix, spread, virtual_token_of};
}

/// Maps and sets that compile to less code than B-trees.
pub mod sorted {
    pub use crate::sorted::{SortedMap, SortedSet, collect_tree, sort, sort_by, sort_by_key};
}

/// The storage engine.
#[cfg(feature = "store")]
pub mod storage {
    pub use crate::store::storage::batch::Batch;
    pub use crate::store::storage::engine::{StorageEngine, Wait, Work};
    pub use crate::store::storage::lsm::{CACHE_BYTES, Lsm, LsmError, LsmSettings, Task};
}

/// A cluster's health, and the commands that change it.
#[cfg(feature = "store")]
pub mod supervision {
    pub use crate::store::supervision::{
        ClusterState, Counters, JoinProgress, NodeReport, Problem, REJOIN_DELAY, SharedDisk,
        SpaceEstimate, Submission, no_node,
    };
}

/// Keys and values in text formats.
#[cfg(feature = "store")]
pub mod text {
    pub use crate::store::text::{decode_key, decode_value, encode_key, encode_value, unescape};
}

/// Arithmetic on durations.
pub mod time {
    pub use crate::time::durations::{doubled, micros};
}
