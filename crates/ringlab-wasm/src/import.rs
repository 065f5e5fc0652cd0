//! Bindings that build placements from other systems' configuration files and command output.

use js_sys::Object;
use ringlab_plan::placement::Topology;
use ringlab_plan::placement::topology::{
    HaproxyVersion, KeyType, ParseOptions, Source, TopologyError,
};
use serde::Deserialize;
use wasm_bindgen::prelude::*;

use crate::errors::{error, import_error, option_error, placement_error};
use crate::objects::parse_options;
use crate::placement::{Inner, Placement};

/// [`ParseOptions`] as JavaScript writes them.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Options {
    system: Option<String>,
    pool: Option<String>,
    replicas: Option<usize>,
    simple_strategy: Option<bool>,
    datacenters: Vec<(String, usize)>,
    algorithm: Option<String>,
    virtual_nodes: Option<u32>,
    key_type: Option<String>,
    haproxy_version: Option<String>,
    topology_header: Option<bool>,
    allow_unassigned_slots: Option<bool>,
    all_topics: bool,
}

#[wasm_bindgen]
impl Placement {
    /// Imports a configuration file or a command's output.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid, or one that decides owners is missing, or like [`Topology::parse`].
    pub fn parse(text: &[u8], options: &Object) -> Result<Self, JsValue> {
        let options = read_options(options)?;
        let topology = Topology::parse(text, &options).map_err(topology_error)?;
        Ok(Self {
            algorithm: topology.name(),
            inner: Inner::Imported(Box::new(topology)),
        })
    }

    /// Returns the node that owns the range of `key`. Only in Cassandra can it differ from the
    /// primary.
    #[must_use]
    pub fn owner(&self, key: &[u8]) -> Option<String> {
        let index = match &self.inner {
            Inner::Imported(topology) => topology.owner(key),
            Inner::Algorithm(placement) => placement.primary(key),
        };
        Some(self.inner.nodes()[index?].name.to_string())
    }

    /// Returns the caveats that the import found.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        match &self.inner {
            Inner::Imported(topology) => topology.warnings().to_vec(),
            Inner::Algorithm(_) => Vec::new(),
        }
    }
}

pub(crate) fn read_options(options: &Object) -> Result<ParseOptions, JsValue> {
    let given: Options = parse_options(options)?;
    let mut options = ParseOptions::default();
    let system = given.system.map(|name| name.parse::<Source>()).transpose();
    options.system = system.map_err(|cause| option_error("system", &cause.to_string()))?;
    let algorithm = given.algorithm.map(|name| name.parse()).transpose();
    options.algorithm = algorithm.map_err(|cause| placement_error(&cause))?;
    let key_type = given
        .key_type
        .map(|name| name.parse::<KeyType>())
        .transpose();
    options.key_type = key_type.map_err(|cause| option_error("keyType", &cause.to_string()))?;
    let version = given
        .haproxy_version
        .map(|text| text.parse::<HaproxyVersion>())
        .transpose();
    options.haproxy_version =
        version.map_err(|cause| option_error("haproxyVersion", &cause.to_string()))?;
    options.topology_header = given.topology_header;
    options.all_topics = given.all_topics;
    options.pool = given.pool;
    options.replicas = given.replicas;
    options.simple_strategy = given.simple_strategy.unwrap_or_default();
    options.datacenters = given.datacenters;
    options.virtual_nodes = given.virtual_nodes;
    options.allow_unassigned_slots = given.allow_unassigned_slots.unwrap_or_default();
    Ok(options)
}

pub(crate) fn topology_error(cause: TopologyError) -> JsValue {
    match cause {
        TopologyError::Text(cause) => import_error(&cause),
        TopologyError::Placement(cause) => placement_error(&cause),
        TopologyError::Option { option, message } => option_error(option, &message),
        other => error("BAD_TOPOLOGY", &other.to_string()),
    }
}
