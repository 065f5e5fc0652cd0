//! Converts cluster options from JavaScript, and scenario results to JavaScript.

use ringlab_core::ring::{NodeId, NodeSpec, RingError, Weight, Zone};
use ringlab_core::store::model::settings::{Setting, SettingError};
use ringlab_sim::internal::engine::protocol::{self, ClusterSpec, KeySource};
use ringlab_sim::internal::scenario;
use serde::Serialize;
use wasm_bindgen::prelude::*;

use super::refused;
use crate::errors::ring_error;

/// The initial configuration of a cluster, apart from its keys.
pub(super) struct Options {
    pub(super) seed: u32,
    pub(super) virtual_nodes: u32,
    pub(super) nodes: NewNodes,
    pub(super) settings: Vec<(Setting, u64)>,
}

/// Nodes to be added.
#[wasm_bindgen]
#[derive(Debug, Default)]
pub struct NewNodes(Vec<NewNode>);

/// A node to add. A missing name or zone gets a default.
#[derive(Debug)]
struct NewNode {
    name: Option<String>,
    weight: String,
    zone: Option<String>,
}

/// The result of running a scenario.
#[derive(Serialize)]
pub(super) struct ScenarioResult {
    differences: Vec<Difference>,
    rewritten: String,
}

/// A step whose output differed from the expected text.
#[derive(Serialize)]
struct Difference {
    line: usize,
    expected: Vec<String>,
    shown: Vec<String>,
}

impl Options {
    pub(super) fn into_spec(self, keys: u64) -> Result<ClusterSpec, JsValue> {
        let mut cluster = ClusterSpec::fresh(self.seed.into());
        cluster.settings.virtual_nodes = self.virtual_nodes;
        let settings = cluster.settings.with(&self.settings);
        cluster.settings = settings.map_err(|error| refused::setting(&error))?;
        let specs: Result<_, _> = (1..)
            .zip(self.nodes.0)
            .map(|(id, node)| node.spec(id))
            .collect();
        cluster.nodes = specs?;
        cluster.next_id = cluster.nodes.len() as u32 + 1;
        cluster.keys = KeySource::Own {
            label: "keys".to_owned(),
            keys,
        };
        Ok(cluster)
    }
}

#[wasm_bindgen]
impl NewNodes {
    /// Creates an empty list.
    #[must_use]
    #[wasm_bindgen(constructor)]
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends a node.
    pub fn push(&mut self, name: Option<String>, weight: String, zone: Option<String>) {
        self.0.push(NewNode { name, weight, zone });
    }
}

impl NewNodes {
    pub(super) fn parse(self) -> Result<Vec<protocol::NewNode>, JsValue> {
        self.0.into_iter().map(NewNode::parse).collect()
    }
}

impl NewNode {
    fn parse(self) -> Result<protocol::NewNode, JsValue> {
        Ok(protocol::NewNode {
            name: ring(self.name.map(|name| name.parse()).transpose())?,
            weight: ring(self.weight.parse())?,
            zone: ring(self.zone.map(|zone| zone.parse()).transpose())?,
        })
    }

    /// Parses the node, calling it `node-{id}` if it has no name.
    fn spec(self, id: u32) -> Result<NodeSpec, JsValue> {
        let name = self.name.unwrap_or_else(|| format!("node-{id}"));
        let zone: Result<Zone, _> = self.zone.unwrap_or_default().parse();
        let weight: Result<Weight, _> = self.weight.parse();
        Ok(NodeSpec {
            id: NodeId(id),
            name: ring(name.parse())?,
            weight: ring(weight)?,
            zone: ring(zone)?,
        })
    }
}

impl From<scenario::ScenarioResult> for ScenarioResult {
    fn from(shown: scenario::ScenarioResult) -> Self {
        let difference = |(line, expected, shown)| Difference {
            line,
            expected,
            shown,
        };
        Self {
            differences: shown.differences.into_iter().map(difference).collect(),
            rewritten: shown.rewritten,
        }
    }
}

/// Converts the error of a ring operation to a JavaScript error.
pub(super) fn ring<T>(result: Result<T, RingError>) -> Result<T, JsValue> {
    result.map_err(|error| ring_error(&error))
}

/// Parses parallel lists of the names and values of settings.
pub(super) fn settings(
    names: &[String],
    values: &[String],
) -> Result<Vec<(Setting, u64)>, JsValue> {
    let pairs = names.iter().zip(values);
    pairs.map(|(name, value)| setting(name, value)).collect()
}

fn setting(name: &str, value: &str) -> Result<(Setting, u64), JsValue> {
    let parse = |setting: Setting| {
        let parsed = setting.parse(value).or_else(|error| match value {
            "true" => setting.parse("on").or(Err(error)),
            "false" => setting.parse("off").or(Err(error)),
            _ => Err(error),
        });
        Ok((setting, parsed?))
    };
    let parsed: Result<_, SettingError> = Setting::from_name(name).and_then(parse);
    parsed.map_err(|error| refused::setting(&error))
}
