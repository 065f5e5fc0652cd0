//! Cluster snapshots and request traces as plain JavaScript objects.
//!
//! Nodes appear by name, times are in milliseconds, and counts are exact up to 2^53. The field
//! names are part of the npm API.

use std::time::Duration;

use ringlab_core::internal::model::Unit;
use ringlab_core::keyspace;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{
    self, Answer, ChangeReport, NodeRow, Refusal, StepKind, Trace, TransferProgress,
};
use ringlab_sim::internal::engine::{COORDINATOR, COORDINATOR_NAME, Engine};
use serde::Serialize;

/// The cluster's observable state.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Snapshot {
    now: f64,
    events: f64,
    nodes: Vec<Node>,
    settings: Vec<(&'static str, Value)>,
    change: Option<Change>,
    transfer: Option<Transfer>,
    waiting: u32,
    refused: Vec<String>,
    uneasy: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Node {
    name: String,
    state: String,
    condition: String,
    health: String,
    weight: f64,
    zone: String,
    virtual_nodes: u32,
    share: f64,
    fair_share: f64,
    primary: Load,
    held: Load,
    hints: f64,
    differing: Option<f64>,
}

#[derive(Serialize)]
struct Load {
    keys: f64,
    requests: f64,
    bytes: f64,
}

/// A setting's value: the name of a choice, or a number in the setting's unit.
#[derive(Serialize)]
#[serde(untagged)]
enum Value {
    Choice(&'static str),
    Number(f64),
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Change {
    began: f64,
    ended: Option<f64>,
    share_moved: f64,
    moved: Load,
    rerouted: Load,
    to_copy: Load,
    lost: Load,
    modulo: Option<Load>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Transfer {
    phase: String,
    copied: Load,
    planned: Load,
    remaining: f64,
    stalled: bool,
    waits_for: Vec<String>,
}

/// A request's result and the steps that led to it.
#[derive(Serialize)]
pub(super) struct Request {
    outcome: &'static str,
    values: Vec<Bytes>,
    beside: u32,
    needed: u32,
    answered: u32,
    reason: Option<String>,
    fallbacks: Vec<String>,
    steps: Vec<Step>,
}

/// Serializes as a `Uint8Array`.
struct Bytes(Vec<u8>);

#[derive(Serialize)]
struct Step {
    at: f64,
    what: &'static str,
    nodes: Vec<String>,
}

pub(super) fn convert(
    snapshot: protocol::Snapshot,
    refusals: &[Refusal],
    engine: &Engine,
) -> Snapshot {
    let rows = snapshot.nodes.map(|table| table.rows).unwrap_or_default();
    let settings = snapshot.settings.map(|all| all.all).unwrap_or_default();
    let values = settings
        .iter()
        .map(|current| (current.setting, current.value));
    Snapshot {
        now: millis_at(snapshot.now),
        events: snapshot.events as f64,
        nodes: rows.iter().map(Node::new).collect(),
        settings: values.map(setting).collect(),
        change: snapshot.change.as_ref().map(Change::new),
        transfer: snapshot
            .transfer
            .as_ref()
            .map(|transfer| Transfer::new(transfer, engine)),
        waiting: snapshot.waiting,
        refused: refusals
            .iter()
            .map(|refusal| refusal.reason.to_string())
            .collect(),
        uneasy: snapshot.is_uneasy,
    }
}

impl Node {
    fn new(row: &NodeRow) -> Self {
        Self {
            name: row.name.as_str().to_owned(),
            state: variant_name(&row.state),
            condition: variant_name(&row.condition),
            health: variant_name(&row.health),
            weight: f64::from(row.weight.thousandths()) / 1_000.0,
            zone: row.zone.as_str().to_owned(),
            virtual_nodes: row.virtual_nodes,
            share: row.share,
            fair_share: row.fair,
            primary: row.primary.into(),
            held: row.held.into(),
            hints: row.hints as f64,
            differing: row.differing.map(|buckets| buckets as f64),
        }
    }
}

impl Change {
    fn new(report: &ChangeReport) -> Self {
        Self {
            began: millis_at(report.began),
            ended: report.ended.map(millis_at),
            share_moved: report.share_moved,
            moved: report.moved.into(),
            rerouted: report.rerouted.into(),
            to_copy: report.to_copy.into(),
            lost: report.lost.into(),
            modulo: report.modulo.map(Into::into),
        }
    }
}

impl Transfer {
    fn new(progress: &TransferProgress, engine: &Engine) -> Self {
        let waits_for = progress.waits_for.iter();
        Self {
            phase: variant_name(&progress.phase),
            copied: progress.copied.into(),
            planned: progress.planned.into(),
            remaining: millis(progress.remaining),
            stalled: progress.is_stalled,
            waits_for: waits_for.map(|&id| name_of(id, engine)).collect(),
        }
    }
}

impl From<keyspace::Load> for Load {
    fn from(load: keyspace::Load) -> Self {
        let [keys, requests, bytes] =
            [load.keys, load.requests, load.bytes].map(|amount| amount as f64);
        Self {
            keys,
            requests,
            bytes,
        }
    }
}

impl Request {
    pub(super) fn new(trace: &Trace, engine: &Engine) -> Self {
        let fallbacks = trace.fallbacks.iter();
        let step = |step: &protocol::Step| Step::new(step, engine);
        let mut request = Self {
            outcome: "unanswered",
            values: Vec::new(),
            beside: 0,
            needed: 0,
            answered: 0,
            reason: None,
            fallbacks: fallbacks
                .map(|fallback| name_of(fallback.node, engine))
                .collect(),
            steps: trace.steps.iter().map(step).collect(),
        };
        match &trace.answer {
            None | Some(Answer::NoAnswer) => {}
            Some(Answer::Stored { beside }) => {
                (request.outcome, request.beside) = ("stored", *beside);
            }
            Some(Answer::Values(values)) => {
                request.outcome = "values";
                request.values = values.iter().cloned().map(Bytes).collect();
            }
            Some(Answer::QuorumUnreachable { needed, answered }) => {
                request.outcome = "unreachable";
                (request.needed, request.answered) = (*needed, *answered);
            }
            Some(Answer::Refused(reason)) => {
                (request.outcome, request.reason) = ("refused", Some(reason.to_string()));
            }
        }
        request
    }
}

impl Step {
    fn new(step: &protocol::Step, engine: &Engine) -> Self {
        let (what, nodes) = match &step.what {
            StepKind::Coordinate { .. } => ("coordinate", vec![]),
            StepKind::Ask { replicas, .. } => ("ask", replicas.clone()),
            StepKind::Reply { from, .. } => ("reply", vec![*from]),
            StepKind::Fallbacks(all) => (
                "fallbacks",
                all.iter().map(|fallback| fallback.node).collect(),
            ),
            StepKind::Hedge => ("hedge", vec![]),
            StepKind::Quorum => ("quorum", vec![]),
            StepKind::Late { from } => ("late", vec![*from]),
            StepKind::Repaired(replicas) => ("repaired", replicas.clone()),
            StepKind::Dropped(_) => ("dropped", vec![]),
            StepKind::Answer => ("answer", vec![]),
        };
        Self {
            at: millis_at(step.at),
            what,
            nodes: nodes.iter().map(|&id| name_of(id, engine)).collect(),
        }
    }
}

impl Serialize for Bytes {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

fn setting((setting, value): (Setting, u64)) -> (&'static str, Value) {
    let choice = match setting.unit() {
        Unit::Choice(choices) => choices.get(value as usize).copied().map(Value::Choice),
        _ => None,
    };
    (
        setting.name(),
        choice.unwrap_or(Value::Number(value as f64)),
    )
}

fn name_of(id: NodeId, engine: &Engine) -> String {
    let node = engine.nodes().find(|node| node.id == id);
    match node {
        Some(node) => node.name.as_str().to_owned(),
        None if id == COORDINATOR => COORDINATOR_NAME.to_owned(),
        None => format!("node {}, gone", id.0),
    }
}

/// Returns the lowercase name of a unit variant.
fn variant_name(variant: &impl std::fmt::Debug) -> String {
    format!("{variant:?}").to_ascii_lowercase()
}

fn millis_at(at: Instant) -> f64 {
    millis(at.since(Instant::ZERO))
}

fn millis(duration: Duration) -> f64 {
    duration.as_micros() as f64 / 1_000.0
}
