//! Topologies and the changes to them.

use js_sys::{Object, Uint8Array};
use ringlab_core::ring::Ring;
use ringlab_plan::placement::topology::{Edit, Node, Role};
use ringlab_plan::placement::{self, PlacementError};
use ringlab_plan::plan::{self, Report, SlotMove};
use serde::{Deserialize, Serialize};
use wasm_bindgen::prelude::*;

use super::plan_error;
use crate::errors::{option_error, placement_error};
use crate::import::{read_options, topology_error};
use crate::objects::{parse_options, to_js};

/// A system's nodes and its way of placing keys on them.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Topology(pub(super) placement::Topology);

/// A change to a [`Topology`].
#[wasm_bindgen]
#[derive(Debug)]
pub struct Change(pub(super) plan::Change);

#[derive(Default, Deserialize)]
#[serde(default)]
struct Edits {
    add: Vec<String>,
    remove: Vec<String>,
    reweight: Vec<(String, f64)>,
    disable: Vec<String>,
    enable: Vec<String>,
    partitions: Option<usize>,
}

/// What a `HashRing`'s `toJSON` gives.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct SavedRing {
    nodes: Vec<SavedNode>,
    virtual_nodes: u32,
}

#[derive(Deserialize)]
struct SavedNode {
    name: String,
    weight: f64,
    zone: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Description<'a> {
    system: &'a str,
    description: String,
    pool: Option<&'a str>,
    replicas: usize,
    virtual_nodes: Option<u32>,
    warnings: &'a [String],
    nodes: Vec<NodeDescription<'a>>,
    brokers: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct NodeDescription<'a> {
    name: &'a str,
    address: Option<&'a str>,
    weight: f64,
    zone: Option<&'a str>,
    datacenter: Option<&'a str>,
    role: &'a str,
    is_down: bool,
}

#[wasm_bindgen]
impl Topology {
    /// Parses a configuration file, a command's output or a list of nodes.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid, or like [`placement::Topology::parse`].
    #[wasm_bindgen(constructor)]
    pub fn new(text: &[u8], options: &Object) -> Result<Self, JsValue> {
        let mut options = read_options(options)?;
        options.for_planner = true;
        let topology = placement::Topology::parse(text, &options);
        topology.map(Self).map_err(topology_error)
    }

    /// Takes a ring's nodes with exactly their names, which the parser of node lists might tidy.
    ///
    /// # Errors
    ///
    /// Fails if `ring` is not the JSON of a ring.
    #[wasm_bindgen(js_name = ofRing)]
    pub fn of_ring(ring: JsValue) -> Result<Self, JsValue> {
        let ring: SavedRing = serde_wasm_bindgen::from_value(ring)?;
        let nodes = ring.nodes.into_iter().map(|saved| {
            let mut node = Node::new(saved.name);
            node.weight = saved.weight;
            node.zone = Some(saved.zone).filter(|zone| !zone.is_empty());
            node
        });
        let topology = placement::Topology::with_virtual_nodes(ring.virtual_nodes, nodes.collect());
        topology.map(Self).map_err(|cause| placement_error(&cause))
    }

    /// Returns the system, its settings and its nodes.
    ///
    /// # Errors
    ///
    /// Fails if they cannot be converted to a JavaScript object.
    pub fn describe(&self) -> Result<JsValue, JsValue> {
        to_js(&Description {
            system: self.0.name(),
            description: self.0.description(),
            pool: self.0.pool(),
            replicas: self.0.replicas(),
            virtual_nodes: self.0.ring().map(Ring::virtual_nodes),
            warnings: self.0.warnings(),
            nodes: self.0.nodes().iter().map(describe_node).collect(),
            brokers: self.0.brokers(),
        })
    }

    /// Returns the owners of `keys` as `[result, document]`.
    ///
    /// # Errors
    ///
    /// Fails like [`plan::locate`].
    pub fn locate(&self, keys: Vec<Uint8Array>, options: &Object) -> Result<JsValue, JsValue> {
        let options: plan::Options = parse_options(options)?;
        let mut locator = plan::Locator::new(&self.0, &options.algorithms).map_err(plan_error)?;
        let locations = locator.locate_all(keys.into_iter().map(|key| key.to_vec()));
        let locations = locations.map_err(plan_error)?;
        to_js(&(&locations, locations.document()))
    }

    /// Parses edits to this topology.
    ///
    /// # Errors
    ///
    /// Fails if an edit is malformed.
    pub fn edits(&self, edits: &Object) -> Result<Change, JsValue> {
        let edits: Edits = parse_options(edits)?;
        let edits = edits
            .resolve(&self.0)
            .map_err(|cause| placement_error(&cause))?;
        Ok(Change(plan::Change::Edits(edits)))
    }

    /// Returns the change that leads to this topology.
    #[must_use]
    #[wasm_bindgen(js_name = asTarget)]
    pub fn as_target(&self) -> Change {
        Change(plan::Change::To(Box::new(self.0.clone())))
    }

    /// Returns the topology after `change` and the slot moves that were proposed for it.
    ///
    /// # Errors
    ///
    /// Fails like [`plan::Change::apply`].
    pub fn apply(&self, change: Change, slot_moves: JsValue) -> Result<Self, JsValue> {
        let moves: Vec<SlotMove> = serde_wasm_bindgen::from_value(slot_moves)
            .map_err(|cause| option_error("slotMoves", &cause.to_string()))?;
        change
            .0
            .apply(&self.0, &moves)
            .map(Self)
            .map_err(plan_error)
    }
}

impl Edits {
    /// Lists removals first, so that a new node can take the name of one that leaves.
    fn resolve(self, topology: &placement::Topology) -> Result<Vec<Edit>, PlacementError> {
        let mut edits: Vec<_> = self.remove.into_iter().map(Edit::Remove).collect();
        for node in self.add {
            edits.push(Edit::Add(topology.new_node(&node)?));
        }
        edits.extend(
            self.reweight
                .into_iter()
                .map(|(name, weight)| Edit::Reweight(name, weight)),
        );
        edits.extend(self.disable.into_iter().map(Edit::Disable));
        edits.extend(self.enable.into_iter().map(Edit::Enable));
        edits.extend(self.partitions.map(Edit::Partitions));
        Ok(edits)
    }
}

fn describe_node(node: &Node) -> NodeDescription<'_> {
    NodeDescription {
        name: &node.name,
        address: node.address.as_deref(),
        weight: node.weight,
        zone: node.zone.as_deref(),
        datacenter: node.datacenter.as_deref(),
        role: match node.role {
            Role::Backup => "backup",
            Role::Replica { .. } => "replica",
            _ => "active",
        },
        is_down: node.is_down,
    }
}
