//! `cluster.json`, which lists the nodes to start. Membership itself is in the nodes' journals.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use ringlab::ring::NodeId;
use ringlab::store::model::version::ClusterId;
use ringlab_wire::Contact;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::replace_file;
use super::site::Site;
use crate::Error;

const FILE: &str = "cluster.json";
const EMBEDDED_FORMAT: u32 = 1;
/// Adds `peers`. A release that ignored them would start every member in its own process.
const FORMAT: u32 = 2;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Manifest {
    format: u32,
    #[serde(serialize_with = "to_hex", deserialize_with = "from_hex")]
    pub(super) cluster: ClusterId,
    pub(super) next_id: u32,
    /// The highest layout version seen. A lower one comes from a stale node.
    pub(super) layout: u64,
    /// Each node's id, with the stamp last written to its directory.
    pub(super) stamps: BTreeMap<u32, u64>,
    /// Where each node last ran, starting with the local one. Empty for an embedded cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) peers: Vec<Contact>,
    /// Tells a node whose join was rolled back from one that an operator removed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) joining: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) site: Option<Site>,
    /// The `peers` that are not dialled, because the directory may be a copy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) withheld: Vec<NodeId>,
    /// The address at which a node of another founding was met, until an operator accepts that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) other_founding: Option<String>,
}

/// The part of the manifest that every format has.
#[derive(Deserialize)]
struct Version {
    format: u32,
}

impl Manifest {
    pub(super) fn new(cluster: ClusterId) -> Self {
        Self {
            format: EMBEDDED_FORMAT,
            cluster,
            next_id: 1,
            layout: 0,
            stamps: BTreeMap::new(),
            peers: Vec::new(),
            joining: false,
            site: None,
            withheld: Vec::new(),
            other_founding: None,
        }
    }

    pub(super) fn register(&mut self, id: NodeId) {
        self.stamps.entry(id.0).or_default();
        self.next_id = self.next_id.max(id.0.saturating_add(1));
    }

    pub(super) fn set_peers(&mut self, peers: Vec<Contact>) {
        (self.format, self.peers) = (FORMAT, peers);
    }

    /// Returns whether `found`, in place of this manifest's file, cannot be an earlier state of it.
    pub(super) fn is_displaced_by(&self, found: &Self) -> bool {
        let mut locals = self.peers.first().zip(found.peers.first()).into_iter();
        found.cluster != self.cluster
            || (self.stamps.is_empty() && !found.stamps.is_empty())
            || locals.any(|(own, found)| (own.id, own.instance) != (found.id, found.instance))
    }

    pub(super) fn read(directory: &Path) -> Result<Option<Self>, Error> {
        let path = directory.join(FILE);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|error| Error::data(&path, error))?,
        };
        let corrupt = |error| {
            let problem = format!("it is corrupt ({error}); move it away to have it rebuilt");
            Error::data(&path, problem)
        };
        let Version { format } = serde_json::from_slice(&bytes).map_err(corrupt)?;
        if format > FORMAT {
            let problem = format!(
                "it has format {format}, but this release reads up to {FORMAT}; upgrade Ringlab"
            );
            return Err(Error::data(&path, problem));
        }
        serde_json::from_slice(&bytes).map_err(corrupt)
    }

    pub(super) fn write(&self, directory: &Path) -> Result<(), Error> {
        replace_file(directory, FILE, &format!("{:#}\n", serde_json::json!(self)))
    }
}

fn to_hex<S: Serializer>(cluster: &ClusterId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("{:016x}", cluster.0))
}

fn from_hex<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ClusterId, D::Error> {
    let text = String::deserialize(deserializer)?;
    u64::from_str_radix(&text, 16)
        .map(ClusterId)
        .map_err(de::Error::custom)
}
