//! The report that a process gives its peers, and its encoding.
//!
//! A report travels in three parts: positional fields, and two strings of JSON. A field can be added
//! to the JSON without a new level, because one that the sender lacks has its default.

use std::time::Duration;

use ringlab_core::internal::model::VersionedSettings;
use ringlab_core::internal::node::{DiskUsage, RepairStatus};
use ringlab_core::internal::protocol::NodeState;
use ringlab_core::internal::supervision::{Counters, NodeReport};
use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::storage::RangeSet;
use serde::{Deserialize, Serialize};

use crate::Contact;
use crate::call::json;

/// The state of a process.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "Encoded", into = "Encoded")]
pub struct PeerReport {
    /// The state of its node. A stall arrives as a failure.
    pub node: NodeReport,
    /// Whether the node's layout is omitted because the caller has it.
    pub is_layout_unchanged: bool,
    /// The node's directory.
    pub directory: String,
    /// The members' addresses.
    pub contacts: Vec<Contact>,
    /// The nodes that it is connected to.
    pub reaches: Vec<NodeId>,
    /// The addresses of the standby processes that have contacted it.
    pub standby: Vec<String>,
    /// Its clock, in seconds since the Unix epoch.
    pub unix_seconds: Option<u64>,
}

#[derive(Serialize, Deserialize)]
struct Encoded {
    state: NodeState,
    layout: Option<Layout>,
    settings: VersionedSettings,
    has_deferred_change: bool,
    unsynced_version: u64,
    load: Load,
    settled_keys: u64,
    hints: usize,
    incomplete: RangeSet,
    unrecoverable: RangeSet,
    is_disk_full: bool,
    failure: Option<String>,
    suspects: Vec<NodeId>,
    keys_copied: u64,
    last_cancelled: Option<u64>,
    syncs: u64,
    writes: u64,
    read_repairs: u64,
    anti_entropy_records: u64,
    is_layout_unchanged: bool,
    directory: String,
    contacts: Vec<Contact>,
    reaches: Vec<NodeId>,
    standby: Vec<String>,
    #[serde(with = "json")]
    details: Details,
    #[serde(with = "json")]
    extended: ExtendedDetails,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Details {
    level: u8,
    unix_seconds: Option<u64>,
    live_bytes: u64,
    disk_bytes: u64,
    available_bytes: Option<u64>,
    is_low_on_space: bool,
    is_compacting: bool,
    sibling_bytes_refusals: u64,
    is_verifying: bool,
    repair: Option<RepairDetails>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct RepairDetails {
    requested_at_ms: Option<u64>,
    completed_at_ms: Option<u64>,
    peers: usize,
    remaining: Vec<NodeId>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct ExtendedDetails {
    release: Option<String>,
    possibly_lost: RangeSet,
    lost_before_seconds: Option<u64>,
    awaited: Vec<NodeId>,
    /// Always sent empty, and ignored. It listed peers of level 1.
    outdated_peers: Vec<NodeId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    read_failure: Option<(String, RangeSet)>,
    #[serde(skip_serializing_if = "is_zero")]
    set_aside_files: u64,
    #[serde(skip_serializing_if = "is_zero")]
    sync_micros: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    slow_sync_millis: Option<u64>,
    #[serde(skip_serializing_if = "is_zero")]
    largest_table_bytes: u64,
}

impl From<PeerReport> for Encoded {
    fn from(report: PeerReport) -> Self {
        let node = report.node;
        Self {
            failure: node.outage().map(str::to_owned),
            state: node.state,
            layout: node.layout,
            settings: node.settings,
            has_deferred_change: node.has_deferred_change,
            unsynced_version: node.unsynced_version,
            load: node.load,
            settled_keys: node.settled_keys,
            hints: node.hints,
            incomplete: node.incomplete,
            unrecoverable: node.unrecoverable,
            is_disk_full: node.is_disk_full,
            suspects: node.suspects,
            keys_copied: node.keys_copied,
            last_cancelled: node.last_cancelled,
            syncs: node.counters.syncs,
            writes: node.counters.writes,
            read_repairs: node.counters.read_repairs,
            anti_entropy_records: node.counters.anti_entropy_records,
            is_layout_unchanged: report.is_layout_unchanged,
            directory: report.directory,
            contacts: report.contacts,
            reaches: report.reaches,
            standby: report.standby,
            details: Details {
                level: node.level,
                unix_seconds: report.unix_seconds,
                live_bytes: node.usage.live_bytes,
                disk_bytes: node.usage.disk_bytes,
                available_bytes: node.usage.available_bytes,
                is_low_on_space: node.is_low_on_space,
                is_compacting: node.is_compacting,
                sibling_bytes_refusals: node.counters.sibling_bytes_refusals,
                is_verifying: node.is_verifying,
                repair: node.repair.map(RepairDetails::from),
            },
            extended: ExtendedDetails {
                release: node.release,
                possibly_lost: node.possibly_lost,
                lost_before_seconds: node.lost_before_seconds,
                awaited: node.awaited,
                outdated_peers: Vec::new(),
                read_failure: node.read_failure,
                set_aside_files: node.set_aside_files,
                sync_micros: node.counters.sync_time.as_micros() as u64,
                slow_sync_millis: node.slow_sync.map(millis),
                largest_table_bytes: node.usage.largest_table_bytes,
            },
        }
    }
}

impl From<Encoded> for PeerReport {
    fn from(encoded: Encoded) -> Self {
        let (details, extended) = (encoded.details, encoded.extended);
        let mut usage = DiskUsage::default();
        usage.live_bytes = details.live_bytes;
        usage.disk_bytes = details.disk_bytes;
        usage.available_bytes = details.available_bytes;
        usage.largest_table_bytes = extended.largest_table_bytes;
        let node = NodeReport {
            state: encoded.state,
            layout: encoded.layout,
            settings: encoded.settings,
            has_deferred_change: encoded.has_deferred_change,
            unsynced_version: encoded.unsynced_version,
            awaited: extended.awaited,
            load: encoded.load,
            hints: encoded.hints,
            incomplete: encoded.incomplete,
            unrecoverable: encoded.unrecoverable,
            read_failure: extended.read_failure,
            possibly_lost: extended.possibly_lost,
            lost_before_seconds: extended.lost_before_seconds,
            is_verifying: details.is_verifying,
            is_low_on_space: details.is_low_on_space,
            is_compacting: details.is_compacting,
            repair: details.repair.map(RepairStatus::from),
            failure: encoded.failure,
            is_stalled: false,
            is_disk_full: encoded.is_disk_full,
            usage,
            set_aside_files: extended.set_aside_files,
            slow_sync: extended.slow_sync_millis.map(Duration::from_millis),
            suspects: encoded.suspects,
            settled_keys: encoded.settled_keys,
            keys_copied: encoded.keys_copied,
            last_cancelled: encoded.last_cancelled,
            counters: Counters {
                syncs: encoded.syncs,
                sync_time: Duration::from_micros(extended.sync_micros),
                writes: encoded.writes,
                read_repairs: encoded.read_repairs,
                anti_entropy_records: encoded.anti_entropy_records,
                sibling_bytes_refusals: details.sibling_bytes_refusals,
            },
            release: extended.release,
            level: details.level,
        };
        Self {
            node,
            is_layout_unchanged: encoded.is_layout_unchanged,
            directory: encoded.directory,
            contacts: encoded.contacts,
            reaches: encoded.reaches,
            standby: encoded.standby,
            unix_seconds: details.unix_seconds,
        }
    }
}

impl From<RepairStatus> for RepairDetails {
    fn from(status: RepairStatus) -> Self {
        Self {
            requested_at_ms: status.requested_at.map(millis),
            completed_at_ms: status.completed_through.map(millis),
            peers: status.peers,
            remaining: status.remaining,
        }
    }
}

impl From<RepairDetails> for RepairStatus {
    fn from(details: RepairDetails) -> Self {
        let mut status = Self::default();
        status.requested_at = details.requested_at_ms.map(Duration::from_millis);
        status.completed_through = details.completed_at_ms.map(Duration::from_millis);
        status.peers = details.peers;
        status.remaining = details.remaining;
        status
    }
}

const fn millis(time: Duration) -> u64 {
    time.as_millis() as u64
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}
