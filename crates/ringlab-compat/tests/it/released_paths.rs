//! Imports every public path of 1719b52, and those of `ringlab` in 0.5.0, so that removing one fails
//! to compile.
//!
//! `cargo xtask semver` checks methods, fields, variants and trait implementations.

#![expect(unused_imports, reason = "the imports are the test")]

mod root {
    use ringlab::{
        Cluster, ClusterBuilder, HashRing, HashRingBuilder, NamedMove, NamedMovement, Node,
    };
}

mod ringlab_client {
    use ringlab::client::{
        ATTEMPTS_MAX, CONTEXTS_MAX, Client, ClientAction, ClientEffect, ClientInput, ClientRequest,
        DEFAULT_TIMEOUT, PATIENCE, REQUESTS_MAX, REQUESTS_PER_RETRY, RETRIES_SAVED_MAX,
        RETRY_BUDGET_MAX, Retries, WISHES_PER_RETRY, Wish,
    };
}

mod ringlab_cluster {
    use ringlab::cluster::{Cluster, ClusterBuilder, KeyMove, Moved, Route};
}

mod ringlab_codec {
    use ringlab::codec::{Malformed, Reader, write_bytes, write_number, write_varint};
}

mod ringlab_collection {
    use ringlab::collection::{
        BYTES_PER_CHECK_MAX, BYTES_PER_QUESTION_MAX, CELLS_PER_ROUND, COLLECTION_INTERVAL,
        GC_INTERVAL, MESSAGE_AGE_MAX, RECORDS_PER_ROUND, TOMBSTONES_PER_CHECK_MAX,
        TOMBSTONES_PER_QUESTION_MAX, TOMBSTONES_WATCHED_MAX,
    };
}

mod ringlab_coordinator {
    use ringlab::coordinator::{
        FALLBACKS_MAX, LIVES_MAX, REQUESTS_IN_FLIGHT_MAX, TRACKED_PEERS_MAX,
    };
}

mod ringlab_disk {
    use ringlab::disk::{Disk, DiskError, MemoryDisk, NAME_BYTES_MAX, Operation, read_within};
}

mod ringlab_event {
    use ringlab::event::{
        Answered, Event, ExchangeEnd, ExchangeRefusal, ExchangeStats, ExchangeTally,
        LOST_RANGES_REPORTED_MAX, LOST_RANGES_TOLD_MAX, NodeState, OutcomeSummary, Phase, Refusal,
        RequestId, RequestKind, Unequal,
    };
}

mod ringlab_gossip {
    use ringlab::gossip::{
        DOUBT_AFTER, ISOLATION_THRESHOLD, RETRANSMIT_MULTIPLIER, RUMOURS_MAX, TELLINGS_MULTIPLIER,
        UPDATES_PER_MESSAGE_MAX,
    };
}

mod ringlab_handoff {
    use ringlab::handoff::HINT_BYTES_PER_ROUND_MAX;
}

mod ringlab_hash {
    use ringlab::hash::{SEEDS, Token, token, virtual_token};
}

mod ringlab_health {
    use ringlab::health::{GossipUpdate, Health, Rumour, Status};
}

mod ringlab_journal {
    use ringlab::journal::{JOURNAL_BYTES_MAX, JournalError};
}

mod ringlab_keyspace {
    use ringlab::keyspace::{
        Census, Imbalance, KEY_BYTES_MAX, KeyError, Keyspace, KeyspaceBuilder, LOAD_MAX, Load,
        Rows, Sorting, Unevenness, moved_by_modulo,
    };
}

mod ringlab_kv {
    use ringlab::kv::{
        Bytes, Code, Condition, Count, Entry, Error, IncrementOptions, ListOptions, Page,
        ReadOptions, Result, TouchOptions, Value, Versions, WriteOptions, Written,
    };
}

mod ringlab_layout {
    use ringlab::layout::{
        Bereft, Change, ChangeError, Layout, Lead, MembershipChange, Placement, PossibleDataLoss,
        Stage, Step,
    };
}

mod ringlab_merkle {
    use ringlab::merkle::{FAN_OUT, Incomparable, Scope, ScopeMismatch, Tree};
}

mod ringlab_message {
    use ringlab::message::{
        Answer, Answered, AntiEntropyMessage, AppendId, Certainty, Collection, Command, Comparison,
        Difference, Effect, Event, ExchangeEnd, ExchangeHeader, ExchangeRefusal, ExchangeStats,
        ExchangeTally, HintId, Input, Membership, MembershipMessage, Message, NewVersion,
        NodeState, Options, Outcome, OutcomeSummary, Phase, Probe, Question, Random, Record,
        Refusal, RequestId, RequestKind, SettingsMessage, SettingsNews, TimerId,
        TombstoneGcMessage, Unequal,
    };
}

mod ringlab_movement {
    use ringlab::movement::{Dropped, Gained, Move, Movement, Transfer, exchanges, primary_moves};
}

mod ringlab_node {
    use ringlab::node::{
        DiskUsage, Identity, Machine, Node, NodeResources, OpenError, PossibleLoss, RepairStatus,
        StartError, StartOptions, format, held_ranges,
    };
}

mod ringlab_pair {
    use ringlab::pair::{Key, VALUE_BYTES_MAX, Value, ValueTooLong};
}

mod ringlab_placement {
    use ringlab::placement::{
        Algorithm, Anchor, BoundedLoads, Cassandra, CassandraNode, CassandraStrategy, Compatible,
        Continuum, Count, Jump, MAGLEV_TABLE, MULTI_PROBES, Maglev, MaglevTable, Modulo,
        ModuloTable, MultiProbe, MultiProbeTable, Partitions, Placed, Placement, PlacementError,
        ProbeCount, Probes, REDIS_SLOTS, Rebuilt, RedisCluster, RedisGroup, Rendezvous,
        RendezvousTable, Scores, System, SystemTable, Table, TableSize, Topology, Turns,
        VirtualNodes, WeightedNode, cassandra_token, jump_bucket, redis_slot,
    };
}

mod ringlab_placement_import {
    use ringlab::placement::import::{
        Format, IMPORT_BYTES_MAX, ImportError, Pool, Pools, Source, cassandra_ranges,
        cassandra_ring, haproxy_backends, nginx_upstreams, redis_groups, redis_nodes,
        twemproxy_pools,
    };
}

mod ringlab_placement_registry {
    use ringlab::placement::registry::{Descriptor, Family, all};
}

mod ringlab_placement_topology {
    use ringlab::placement::topology::{
        Brokers, Contents, Edit, Failover, Hashed, KeyKind, KeyType, Layout, LayoutKind, LogField,
        Node, OwnedRange, ParseOptions, Profile, Role, Source, Topology, TopologyError, Unhashed,
        WeightRange, whisper_metric,
    };
}

mod ringlab_plan {
    use ringlab::plan::{
        Analysis, Balance, BrokerLoad, Cell, Change, Comparison, Contender, CurvePoint, Document,
        Dump, Failures, Heir, HotKey, Input, KeyMove, KeyTrace, Location, Locations, Locator,
        Measure, Migration, MoveFormat, NodeLoad, Options, Outage, PartitionCheck, Plan, PlanError,
        Report, SlotMove, Step, Style, Table, Terms, Transfer, WeightChange, balance, compare,
        failures, locate, plan,
    };
}

mod ringlab_plan_format {
    use ringlab::plan::format::{
        bytes, capitalized, count, csv_field, duration, factor, key, percent, plural, printable,
    };
}

mod ringlab_property {
    use ringlab::property::{holds, is_broken};
}

mod ringlab_quorum {
    use ringlab::quorum::{
        Fallback, Quorum, QuorumConfig, QuorumConfigError, Sizes, SizesError, State,
    };
}

mod ringlab_replica {
    use ringlab::replica::{
        APPENDS_WAITING_MAX, DEDUP_WINDOW, DISK_FULL_RETRY_INTERVAL, FULL_PATIENCE, NAMED_MAX,
        REFETCH_PATIENCE, RESYNC_RETRY_INTERVAL, WORK_BYTES, WORK_INTERVAL,
    };
}

mod ringlab_replica_handoff {
    use ringlab::replica::handoff::HINT_BYTES_PER_ROUND_MAX;
}

mod ringlab_replica_journal {
    use ringlab::replica::journal::{JOURNAL_BYTES_MAX, JournalError};
}

mod ringlab_ring {
    use ringlab::ring::{
        NODE_NAME_BYTES_MAX, NODE_POINTS_MAX, NODES_MAX, NodeId, NodeName, NodeSpec, POINTS_MAX,
        PreferenceList, REPLICAS_MAX, Replication, Ring, RingError, Spread, TokenRange,
        VIRTUAL_NODES_MAX, WEIGHT_MAX, Weight, ZONE_BYTES_MAX, Zone,
    };
}

mod ringlab_ring_hash {
    use ringlab::ring::hash::{SEEDS, Token, token, virtual_token};
}

mod ringlab_ring_movement {
    use ringlab::ring::movement::{
        Dropped, Gained, Move, Movement, Transfer, exchanges, primary_moves,
    };
}

mod ringlab_settings {
    use ringlab::settings::{
        Adopted, AntiEntropy, AntiEntropySettingsError, BUCKETS, BUCKETS_MAX, BucketCount,
        DecodeError, EXCHANGE_INTERVAL, EXCHANGE_INTERVAL_MAX, EXCHANGE_INTERVAL_MIN, Epoch,
        FALLBACK_PATIENCE, FALLBACK_TIMEOUT, GossipSettings, HintSettings, Merge, REQUEST_DEADLINE,
        ReadRepair, Row, Setting, SettingError, Settings, SettingsChange, SettingsError,
        Strictness, TABLE, TOMBSTONE_GRACE, Unit, VersionedSettings,
    };
}

mod ringlab_sorted {
    use ringlab::sorted::{
        Entry, Iter, LongMap, LongSet, SortedMap, SortedSet, sort, sort_by, sort_by_key,
    };
}

mod ringlab_storage {
    use ringlab::storage::{
        BLOCK_BYTES, Batch, CACHE_BYTES, Cells, Corruption, Damage, FILTER_ONE_IN,
        LOG_SEGMENT_BYTES, Lsm, LsmError, LsmSettings, MEMTABLE_BYTES, MERGE_WIDTH, MemoryCells,
        MemoryEngine, OutOfBounds, Part, RangeSet, Recovery, SequenceNumber, Stats, Storage,
        StorageEngine, TABLES_MAX, Task, Ticket, Tombstones, Torn, TornTail, Work,
    };
}

mod ringlab_storage_conformance {
    use ringlab::storage::conformance::{
        Act, EngineFixture, EngineOp, Ground, LsmFixture, LsmGround, TINY, act, any_op, conforms,
        finds_bug, is_caught, key,
    };
}

mod ringlab_storage_disk {
    use ringlab::storage::disk::{
        Disk, DiskError, MemoryDisk, NAME_BYTES_MAX, Operation, read_within,
    };
}

mod ringlab_store {
    use ringlab::store::{
        AdminCommand, AdminError, Condition, Config, ConfigChange, ConfigError, ETag, Effect,
        Event, Input, Level, Node, Outcome, Parameter, PeerMessage, Refusal, Request, RequestId,
        Sequencer, Timer,
    };
}

mod ringlab_store_client {
    use ringlab::store::client::{
        ATTEMPTS_MAX, CONTEXTS_MAX, Client, ClientAction, ClientEffect, ClientInput, ClientRequest,
        DEFAULT_TIMEOUT, REQUESTS_MAX, REQUESTS_PER_RETRY, RETRY_BUDGET_MAX, Retries,
    };
}

mod ringlab_store_coordinator {
    use ringlab::store::coordinator::{FALLBACKS_MAX, REQUESTS_IN_FLIGHT_MAX, TRACKED_PEERS_MAX};
}

mod ringlab_store_gossip {
    use ringlab::store::gossip::{
        ISOLATION_THRESHOLD, RETRANSMIT_MULTIPLIER, UPDATES_PER_MESSAGE_MAX,
    };
}

mod ringlab_store_health {
    use ringlab::store::health::{Health, NodeHealth};
}

mod ringlab_store_membership {
    use ringlab::store::membership::{self};
}

mod ringlab_store_membership_transfer {
    use ringlab::store::membership::transfer::{
        BATCH_BYTES_MAX, BATCH_KEYS_MAX, BATCH_RANGES_MAX, BATCH_RETRIES_MAX, BATCH_TIMEOUT,
        STREAMS_MAX,
    };
}

mod ringlab_store_model {
    use ringlab::store::model::{self};
}

mod ringlab_store_model_condition {
    use ringlab::store::model::condition::{Condition, ETag, InvalidETag};
}

mod ringlab_store_model_config {
    use ringlab::store::model::config::{
        Config, ConfigChange, ConfigError, Parameter, VersionedConfig,
    };
}

mod ringlab_store_model_envelope {
    use ringlab::store::model::envelope::{DEFAULT_TYPE, MAGIC, decode, encode, to_renewal};
}

mod ringlab_store_model_health {
    use ringlab::store::model::health::{GossipUpdate, Health, Status};
}

mod ringlab_store_model_level {
    use ringlab::store::model::level::Level;
}

mod ringlab_store_model_pair {
    use ringlab::store::model::pair::{Key, VALUE_BYTES_MAX, Value, ValueTooLong};
}

mod ringlab_store_model_quorum {
    use ringlab::store::model::quorum::{Fallback, Quorum, QuorumConfig, QuorumConfigError, State};
}

mod ringlab_store_model_settings {
    use ringlab::store::model::settings::{
        AntiEntropy, AntiEntropySettingsError, BUCKETS, BUCKETS_MAX, BucketCount, DecodeError,
        EXCHANGE_INTERVAL, EXCHANGE_INTERVAL_MAX, EXCHANGE_INTERVAL_MIN, Epoch, FALLBACK_TIMEOUT,
        GossipSettings, HintSettings, Merge, REQUEST_DEADLINE, ReadRepair, Row, Setting,
        SettingError, Settings, SettingsChange, Strictness, TABLE, TOMBSTONE_GRACE, Unit,
        VersionedSettings,
    };
}

mod ringlab_store_model_version {
    use ringlab::store::model::version::{
        Actor, ClusterId, ContextError, Dot, Siblings, Version, VersionVector,
    };
}

mod ringlab_store_node {
    use ringlab::store::node::{
        DiskUsage, Identity, Node, NodeResources, OpenError, PossibleLoss, RepairStatus,
        StartError, StartOptions, format, held_ranges,
    };
}

mod ringlab_store_protocol {
    use ringlab::store::protocol::{
        AdminCommand, AdminError, Answer, AppendId, Command, Difference, Effect, Event,
        ExchangeEnd, ExchangeHeader, ExchangeRefusal, ExchangeStats, HintId, Input,
        LOST_RANGES_REPORTED_MAX, NewVersion, NodeState, Options, Outcome, OutcomeSummary,
        PeerMessage, Phase, Random, Record, Refusal, Request, RequestId, RequestKind, Timer,
    };
}

mod ringlab_store_protocol_event {
    use ringlab::store::protocol::event::{
        Event, ExchangeEnd, ExchangeRefusal, ExchangeStats, LOST_RANGES_REPORTED_MAX, NodeState,
        OutcomeSummary, Phase, Refusal, RequestId, RequestKind,
    };
}

mod ringlab_store_protocol_layout {
    use ringlab::store::protocol::layout::{
        Change, ChangeError, Layout, Lead, MembershipChange, Placement, PossibleDataLoss, Stage,
        Step,
    };
}

mod ringlab_store_protocol_merkle {
    use ringlab::store::protocol::merkle::{FAN_OUT, Scope, ScopeMismatch, Tree};
}

mod ringlab_store_protocol_message {
    use ringlab::store::protocol::message::{
        Answer, AntiEntropyMessage, AppendId, Certainty, Command, Difference, Effect, Event,
        ExchangeEnd, ExchangeHeader, ExchangeRefusal, ExchangeStats, HintId, Input,
        MembershipMessage, Message, NewVersion, NodeState, Options, Outcome, OutcomeSummary, Phase,
        Probe, Random, Record, Refusal, RequestId, RequestKind, SettingsMessage, TimerId,
        TombstoneGcMessage,
    };
}

mod ringlab_store_replica {
    use ringlab::store::replica::{
        APPENDS_WAITING_MAX, DEDUP_WINDOW, DISK_FULL_RETRY_INTERVAL, RESYNC_RETRY_INTERVAL,
        WORK_BYTES, WORK_INTERVAL,
    };
}

mod ringlab_store_replica_handoff {
    use ringlab::store::replica::handoff::HINT_BYTES_PER_ROUND_MAX;
}

mod ringlab_store_replica_journal {
    use ringlab::store::replica::journal::{JOURNAL_BYTES_MAX, JournalError};
}

mod ringlab_store_storage {
    use ringlab::store::storage::{
        BLOCK_BYTES, Batch, CACHE_BYTES, Corruption, FILTER_ONE_IN, LOG_SEGMENT_BYTES, Lsm,
        LsmError, LsmSettings, MEMTABLE_BYTES, MERGE_WIDTH, MemoryEngine, OutOfBounds, Part,
        RangeSet, Recovery, SequenceNumber, Stats, Storage, StorageEngine, TABLES_MAX, Task,
        Tombstones, TornTail, Work,
    };
}

mod ringlab_store_storage_conformance {
    use ringlab::store::storage::conformance::{
        EngineFixture, EngineOp, LsmFixture, TINY, any_op, conforms, finds_bug, key,
    };
}

mod ringlab_store_storage_disk {
    use ringlab::store::storage::disk::{
        Disk, DiskError, MemoryDisk, NAME_BYTES_MAX, Operation, read_within,
    };
}

mod ringlab_store_tombstone_gc {
    use ringlab::store::tombstone_gc::{
        BYTES_PER_CHECK_MAX, GC_INTERVAL, MESSAGE_AGE_MAX, RECORDS_PER_ROUND,
        TOMBSTONES_PER_CHECK_MAX, TOMBSTONES_WATCHED_MAX,
    };
}

mod ringlab_time {
    use ringlab::time::{Instant, doubled, micros};
}

mod ringlab_transfer {
    use ringlab::transfer::{
        BATCH_BYTES_MAX, BATCH_KEYS_MAX, BATCH_PATIENCE, BATCH_RANGES_MAX, BATCH_RETRIES_MAX,
        BATCH_TIMEOUT, STREAMS_MAX,
    };
}

mod ringlab_version {
    use ringlab::version::{Actor, ClusterId, ContextError, Dot, Siblings, Version, VersionVector};
}

mod ringlab_sim_checker {
    use ringlab_sim::checker::{Check, Checker, Found, Scene, Violation, all};
}

mod ringlab_sim_chosen {
    use ringlab_sim::chosen::Chosen;
}

mod ringlab_sim_chronicle {
    use ringlab_sim::chronicle::{Chronicle, DEEDS_MAX, LINE_BYTES_MAX, NoChronicle, Promises};
}

mod ringlab_sim_clock {
    use ringlab_sim::clock::{Clock, DRIFT_MAX, Strobe};
}

mod ringlab_sim_cluster {
    use ringlab_sim::cluster::{
        Cluster, Node, NodeDisk, Origin, Seen, Sight, USERS, WishAnswered, WorldOptions,
    };
}

mod ringlab_sim_diagram {
    use ringlab_sim::diagram::Diagram;
}

mod ringlab_sim_disk {
    use ringlab_sim::disk::{DiskFaults, DiskFaultsSeen, DiskOptions, MILLION, SimulatedDisk};
}

mod ringlab_sim_engine {
    use ringlab_sim::engine::{COORDINATOR, COORDINATOR_NAME, Engine};
}

mod ringlab_sim_fault {
    use ringlab_sim::fault::{Fault, Kind, OneIn, Ongoing, Place, Shape, Swarm};
}

mod ringlab_sim_history {
    use ringlab_sim::history::History;
}

mod ringlab_sim_judge {
    use ringlab_sim::judge::{Breach, judge};
}

mod ringlab_sim_keyfile {
    use ringlab_sim::keyfile::{FILE_BYTES_MAX, GZIP_SLICE_BYTES, HEAD_BYTES, KeyFile};
}

mod ringlab_sim_loading {
    use ringlab_sim::loading::{
        BAD_ROWS_KEPT_MAX, BadRow, BadRowReason, Format, ImportError, ImportReport, Loaded, Loader,
        Loading, SAMPLE, Stage,
    };
}

mod ringlab_sim_network {
    use ringlab_sim::network::{
        Arrivals, End, Network, NetworkFaultsSeen, NetworkOptions, Trouble, Ways,
    };
}

mod ringlab_sim_oracle {
    use ringlab_sim::oracle::{Flaw, Oracle, Past, Request, Write, Writes};
}

mod ringlab_sim_population {
    use ringlab_sim::population::{REQUESTS_EACH, REQUESTS_ZIPF_FIRST};
}

mod ringlab_sim_protocol {
    use ringlab_sim::protocol::{
        ARCS_MAX, Answer, Ask, Bereft, ChangeReport, Command, Condition, Deed, Fallback, Fault,
        Flight, Health, Hottest, Inspect, Inspection, KEYS_SHOWN_MAX, KeyLoad, KeySource,
        LINKS_MAX, NODES_MAX, NewNode, NodeRow, NodeState, NodeTable, NotTried, Owners, Phase,
        Population, Refusal, Refused, Request, Revisions, RingPicture, Setting, SettingError,
        SettingInForce, Settings, SettingsInForce, Shape, Situation, SituationError, Snapshot,
        Step, StepKind, Subject, TABLE, TOKENS_SHOWN_MAX, Trace, TransferProgress, UNDO_MAX, Unit,
        User, WAITING_MAX, WRITES_MAX,
    };
}

mod ringlab_sim_random {
    use ringlab_sim::random::Chance;
}

mod ringlab_sim_run {
    use ringlab_sim::run::{BEGINNING, Verdict, run, told};
}

mod ringlab_sim_sabotage {
    use ringlab_sim::sabotage::{CAUGHT_BY, Sabotage, Tampered};
}

mod ringlab_sim_scenario {
    use ringlab_sim::scenario::{Scenario, ScenarioError, Shown};
}

mod ringlab_sim_schedule {
    use ringlab_sim::schedule::{Moment, Schedule};
}

mod ringlab_sim_script {
    use ringlab_sim::script::{
        Act, Choice, Choices, Half, Keep, KeepError, Move, Script, Setup, Step,
    };
}

mod ringlab_sim_shrink {
    use ringlab_sim::shrink::{RUNS_MAX, shrink};
}

mod ringlab_sim_situation {
    use ringlab_sim::situation::{
        EXPONENT_MAX, FRAGMENT_BYTES_MAX, FragmentError, KEYS_MAX, KeySource, NODE_POINTS,
        NODES_MAX, POINTS_MAX, Population, Settings, Shape, Situation, SituationError,
        VIRTUAL_NODES, VIRTUAL_NODES_MAX, WRITES_MAX, Write, numbered_name,
    };
}

mod ringlab_sim_workload {
    use ringlab_sim::workload::{
        Deed, End, HUGE_BYTES, Keys, Mix, Operation, Size, Users, What, Zipf, key_name, set_name,
    };
}

/// These paths of b63fe00 lead to another crate, where `cargo xtask semver` cannot follow them.
mod ringlab_sim_dataset {
    use ringlab_sim::dataset::keyfile::{GZIP_SLICE_BYTES, HEAD_BYTES};
    use ringlab_sim::dataset::loading::{BAD_ROWS_KEPT_MAX, BadRow, BadRowReason, ImportError};
    use ringlab_sim::dataset::reader::{
        Column, GZIP_SLICE_BYTES as _, HEAD_BYTES as _, Options, ReadError, Reader, Report, Role,
        Sink, Syntax,
    };
}

mod ringlab_disk_directory {
    use ringlab_disk::directory::Directory;
}

mod ringlab_disk_redb_cells {
    use ringlab_disk::redb_cells::{RedbCells, RedbError};
}
