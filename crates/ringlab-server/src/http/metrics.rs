//! Prometheus metrics. Node metrics are read at each scrape, so a removed node leaves no series.

use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

use axum::extract::State;
use axum::http::request::Parts;
use axum::http::{Method, header};
use axum::response::IntoResponse;
use prometheus_client::encoding::{EncodeLabelSet, text};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use ringlab_client::{Health, NodeCondition, NodeStatus, OperationKind, Traffic};
use ringlab_core::internal::supervision::Counters;
use ringlab_db::internal::backend::Usage;
use ringlab_db::internal::cluster::NodeHost;
use ringlab_db::internal::store::Store;
use utoipa_axum::routes;

use super::{AppState, Routes, keys};
use crate::listener::client_connection::ClientConnection;

const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
/// Other methods share one label, so that clients cannot create series.
const METHODS: [&str; 6] = ["GET", "HEAD", "PUT", "POST", "PATCH", "DELETE"];
/// The statuses and methods of most requests for a key.
const COMMON_OUTCOMES: [(u16, &str); 3] = [(200, "GET"), (204, "PUT"), (404, "GET")];

/// A metric's name, help text and source.
type NodeMetric<T, V = u64> = (&'static str, &'static str, fn(&T) -> V);

const NODE_GAUGES: [NodeMetric<NodeStatus>; 8] = [
    ("node_up", "Whether the node is running", |node| {
        (node.state != NodeCondition::Down).into()
    }),
    (
        "node_healthy",
        "Whether the node reports no problem",
        |node| node.problem.is_none().into(),
    ),
    ("node_keys", "Keys stored", |node| node.keys),
    ("node_bytes", "Size of the data stored", |node| node.bytes),
    ("node_live_bytes", "Size of the current records", |node| {
        node.live_bytes
    }),
    ("node_disk_bytes", "Size of the node's files", |node| {
        node.disk_bytes
    }),
    (
        "node_low_on_space",
        "Whether the node refuses puts for lack of space",
        |node| node.low_on_space.into(),
    ),
    ("node_hints", "Writes held for other nodes", |node| {
        node.hints
    }),
];
/// Gauges that are left out for a node whose value is unknown.
const OPTIONAL_NODE_GAUGES: [NodeMetric<NodeStatus, Option<u64>>; 3] = [
    (
        "node_available_bytes",
        "Free space of the node's file system",
        |node| node.available_bytes,
    ),
    (
        "node_last_repair_timestamp_seconds",
        "The time since which the node has compared its data with every peer",
        |node| Some(node.repair.as_ref()?.completed_at_ms? / 1000),
    ),
    (
        "node_repair_peers_remaining",
        "Peers that the current repair has yet to finish with",
        |node| Some(node.repair.as_ref()?.remaining.len() as u64),
    ),
];
const NODE_COUNTERS: [NodeMetric<Counters>; 5] = [
    ("node_syncs", "Group commits", |node| node.syncs),
    ("node_writes", "Writes committed as a replica", |node| {
        node.writes
    }),
    (
        "node_read_repairs",
        "Reads that found a stale replica",
        |node| node.read_repairs,
    ),
    (
        "node_anti_entropy_records",
        "Records exchanged by anti-entropy",
        |node| node.anti_entropy_records,
    ),
    (
        "node_sibling_bytes_refusals",
        "Coordinated writes that sibling-bytes-max refused",
        |node| node.sibling_bytes_refusals,
    ),
];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    method: &'static str,
    route: String,
    status: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OperationLabels {
    op: &'static str,
    status: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct NodeLabels {
    node: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StatusLabels {
    status: u16,
}

pub(super) struct RequestMetrics {
    durations: Family<RequestLabels, Histogram>,
    /// The members of `durations` for the [`COMMON_OUTCOMES`], which need no lookup by their labels.
    common_durations: [OnceLock<Histogram>; COMMON_OUTCOMES.len()],
    operations: Family<OperationLabels, Counter>,
    changes: Family<StatusLabels, Counter>,
    started: Instant,
    reads: Counter,
    writes: Counter,
    errors: Counter,
}

impl RequestMetrics {
    pub(super) fn new() -> Self {
        // From 125 microseconds to 16 seconds.
        let histogram = || Histogram::new(exponential_buckets(0.000_125, 2.0, 18));
        Self {
            durations: Family::new_with_constructor(histogram),
            common_durations: Default::default(),
            operations: Family::default(),
            changes: Family::default(),
            started: Instant::now(),
            reads: Counter::default(),
            writes: Counter::default(),
            errors: Counter::default(),
        }
    }

    pub(super) fn record(&self, method: &Method, route: &str, status: u16, elapsed: Duration) {
        let method = METHODS
            .into_iter()
            .find(|known| method == known)
            .unwrap_or("other");
        let find = || {
            let route = route.replace('*', "");
            let labels = RequestLabels {
                method,
                route,
                status,
            };
            self.durations.get_or_create(&labels).clone()
        };
        let common = COMMON_OUTCOMES
            .iter()
            .position(|&common| common == (status, method));
        match common.filter(|_| route == keys::ROUTE) {
            Some(index) => self.common_durations[index]
                .get_or_init(find)
                .observe(elapsed.as_secs_f64()),
            None => find().observe(elapsed.as_secs_f64()),
        }
        self.count_traffic(method, route, status);
    }

    /// Counts one operation of a batch. The batch's own status is 200 even if all of them fail.
    pub(super) fn record_operation(&self, kind: OperationKind, status: u16) {
        let (op, counter) = match kind {
            OperationKind::Get => ("get", &self.reads),
            OperationKind::Put => ("put", &self.writes),
            OperationKind::Delete => ("delete", &self.writes),
        };
        let labels = OperationLabels { op, status };
        self.operations.get_or_create(&labels).inc();
        self.count(counter, status);
    }

    /// Counts one key in the response to a watch, whose own status is 200 even if no key can be read.
    pub(super) fn record_change(&self, status: u16) {
        self.changes.get_or_create(&StatusLabels { status }).inc();
    }

    pub(super) fn traffic(&self) -> Traffic {
        Traffic {
            seconds: self.started.elapsed().as_secs_f64(),
            reads: self.reads.get(),
            writes: self.writes.get(),
            errors: self.errors.get(),
        }
    }

    fn count_traffic(&self, method: &str, route: &str, status: u16) {
        let counter = match (method, route) {
            ("POST", "/v1/keys" | "/v1/increment" | "/v1/touch") => &self.writes,
            _ if !route.ends_with("key}") => return,
            // This classic route removes a node.
            ("DELETE", "/coordinator/{key}") => return,
            ("GET" | "HEAD", _) => &self.reads,
            _ => &self.writes,
        };
        self.count(counter, status);
    }

    fn count(&self, counter: &Counter, status: u16) {
        counter.inc();
        if status >= 500 {
            self.errors.inc();
        }
    }
}

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(metrics))
}

/// Get metrics for Prometheus
#[utoipa::path(
    get, path = "/metrics", tag = "operations",
    responses((status = 200, description = "The metrics", body = String,
        content_type = "application/openmetrics-text")),
)]
async fn metrics(State(app): AppState, request: Parts) -> impl IntoResponse {
    let mut registry = Registry::with_prefix("ringlab");
    registry.register(
        "http_request_duration_seconds",
        "Time until the response starts",
        app.metrics.durations.clone(),
    );
    registry.register(
        "batch_operations",
        "Operations in batches, by their own status",
        app.metrics.operations.clone(),
    );
    registry.register(
        "watch_changes",
        "Keys that watches reported, by their own status",
        app.metrics.changes.clone(),
    );
    let mut limits = app.backend.usage();
    limits.push(app.scheduler.usage());
    if let Some(scheduler) = &app.read_scheduler {
        limits.push(scheduler.usage());
    }
    limits.extend(app.buffers.usage());
    limits.extend(app.watches.usage());
    limits.extend(app.limits.usage());
    let connection = request.extensions.get::<ClientConnection>();
    limits.extend(connection.into_iter().flat_map(ClientConnection::usage));
    register_limits(&mut registry, &limits);
    match &app.store {
        Store::Ringlab(cluster) => register_cluster(&mut registry, cluster),
        Store::Valkey(gateway) => {
            register_warnings(&mut registry, &gateway.warnings());
            let ready = ConstGauge::<i64>::new(app.backend.check_ready().is_ok().into());
            registry.register(
                "ready",
                "Whether every slot has a primary and enough replicas",
                ready,
            );
        }
    }
    let mut body = String::new();
    text::encode(&mut body, &registry).expect("writing to a string cannot fail");
    ([(header::CONTENT_TYPE, CONTENT_TYPE)], body)
}

fn register_limits(registry: &mut Registry, limits: &[Usage]) {
    type Labels = [(&'static str, &'static str); 1];
    let (used, capacity) = <(Family<Labels, Gauge>, Family<Labels, Gauge>)>::default();
    let refusals = Family::<Labels, Counter>::default();
    for limit in limits {
        let labels = [("limit", limit.name)];
        if let Some(units) = limit.used {
            used.get_or_create(&labels).set(units as i64);
        }
        capacity.get_or_create(&labels).set(limit.capacity as i64);
        refusals.get_or_create(&labels).inc_by(limit.refusals);
    }
    registry.register(
        "limit_used",
        "What is in use of a limit, by the busiest key if each has its own",
        used,
    );
    registry.register("limit_capacity", "The size of a limit", capacity);
    registry.register("limit_refusals", "Requests that a limit refused", refusals);
}

fn register_warnings(registry: &mut Registry, warnings: &[String]) {
    let count = ConstGauge::new(warnings.len() as i64);
    registry.register("warnings", "Warnings in this process's status", count);
}

fn register_health(registry: &mut Registry, health: &Health) {
    let ready = ConstGauge::<i64>::new(health.ready.into());
    registry.register("ready", "Whether every key has a quorum", ready);
    let copies = ConstGauge::<i64>::new(health.copies.into());
    registry.register("copies", "The fewest available copies of any key", copies);
    let shares = Family::<[(&str, &str); 1], Gauge<f64, AtomicU64>>::default();
    for (condition, share) in [
        ("under_replicated", health.under_replicated),
        ("no_quorum", health.no_quorum),
        ("unreadable", health.unreadable),
        ("unwritable", health.unwritable),
        ("low_on_space", health.low_on_space),
        ("possibly_lost", health.possibly_lost),
    ] {
        shares.get_or_create(&[("condition", condition)]).set(share);
    }
    registry.register("ring_ratio", "The share of the ring in a condition", shares);
}

fn register_cluster(registry: &mut Registry, cluster: &NodeHost) {
    let (status, counters) = (cluster.monitor().status(), cluster.monitor().counters());
    register_health(registry, &cluster.health().document());
    for (name, help, value) in [
        (
            "layout_version",
            "The version of the membership",
            status.layout as i64,
        ),
        (
            "change_in_progress",
            "Whether the membership is changing",
            status.change.is_some().into(),
        ),
    ] {
        registry.register(name, help, ConstGauge::<i64>::new(value));
    }
    register_warnings(registry, &status.warnings);
    for (name, help, value) in NODE_GAUGES {
        let family = Family::<NodeLabels, Gauge>::default();
        for node in &status.nodes {
            family
                .get_or_create(&NodeLabels { node: node.id })
                .set(value(node) as i64);
        }
        registry.register(name, help, family);
    }
    for (name, help, value) in OPTIONAL_NODE_GAUGES {
        let family = Family::<NodeLabels, Gauge>::default();
        for node in &status.nodes {
            if let Some(value) = value(node) {
                let labels = NodeLabels { node: node.id };
                family.get_or_create(&labels).set(value as i64);
            }
        }
        registry.register(name, help, family);
    }
    let sync_time = Family::<NodeLabels, Counter<f64>>::default();
    for &(node, totals) in &counters {
        sync_time
            .get_or_create(&NodeLabels { node })
            .inc_by(totals.sync_time.as_secs_f64());
    }
    registry.register(
        "node_sync_seconds",
        "Time that group commits took",
        sync_time,
    );
    for (name, help, value) in NODE_COUNTERS {
        let family = Family::<NodeLabels, Counter>::default();
        for &(node, totals) in &counters {
            family
                .get_or_create(&NodeLabels { node })
                .inc_by(value(&totals));
        }
        registry.register(name, help, family);
    }
}
