//! `cluster.json`, which lists the nodes to start. Membership itself is in the nodes' journals.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::ClusterId;
use ringlab_wire::Contact;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::replace_file;
use super::site::Site;
use crate::Error;
use crate::cluster::checksum;

const FILE: &str = "cluster.json";
const EMBEDDED_FORMAT: u32 = 1;
/// Adds `peers`. A release that ignored them would start every member in its own process.
const FORMAT: u32 = 2;
/// How the file starts. The checksum covers the lines after its own, and earlier releases ignore it.
const CHECKSUM_PREFIX: &str = "{\n  \"checksum\": \"";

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
    /// The local node's founding, in case its own file is lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) founding: Option<u64>,
    /// The highest id among the `peers` of the snapshot that this directory was restored from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) newest_in_snapshot: Option<NodeId>,
    /// The most members that a cluster of processes has had, but no more than the options of its latest
    /// start named or it has had since. Tells a cluster that has shrunk from a snapshot of one that grew.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) most_members: Option<u32>,
    /// The members of a cluster of processes, in the latest settled layout.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) members: Vec<NodeId>,
    /// The addresses of the members that were seen to leave, until a start no longer lists them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) removed: BTreeSet<String>,
    /// The latest epoch of the fencing tokens, which only a process without peers has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) epoch: Option<u32>,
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
            founding: None,
            newest_in_snapshot: None,
            most_members: None,
            members: Vec::new(),
            removed: BTreeSet::new(),
            epoch: None,
        }
    }

    pub(super) fn register(&mut self, id: NodeId) {
        self.stamps.entry(id.0).or_default();
        self.next_id = self.next_id.max(id.0.saturating_add(1));
    }

    pub(super) fn set_peers(&mut self, peers: Vec<Contact>) {
        (self.format, self.peers) = (FORMAT, peers);
    }

    /// Records the members, and the addresses of those that have left. `peers` must still list these.
    pub(super) fn set_members(&mut self, members: Vec<NodeId>) {
        let has_left =
            |peer: &&Contact| self.members.contains(&peer.id) && !members.contains(&peer.id);
        let left = self.peers.iter().filter(has_left);
        self.removed.extend(left.map(|peer| peer.address.clone()));
        for member in self.peers.iter().filter(|peer| members.contains(&peer.id)) {
            self.removed.remove(&member.address);
        }
        self.members = members;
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
        let corrupt = |error: serde_json::Error| {
            let problem = format!("it is corrupt ({error}); move it away to have it rebuilt");
            Error::data(&path, problem)
        };
        if !has_valid_checksum(&bytes) {
            return Err(corrupt(de::Error::custom("wrong checksum")));
        }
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
        let text = format!("{:#}\n", serde_json::json!(self));
        let fields = text.trim_start_matches("{\n");
        let checksum = checksum::of(fields.as_bytes());
        replace_file(
            directory,
            FILE,
            &format!("{CHECKSUM_PREFIX}{checksum}\",\n{fields}"),
        )
    }
}

/// Also accepts a file that has none, as those of releases up to 0.3.0.
fn has_valid_checksum(bytes: &[u8]) -> bool {
    let Some(rest) = bytes.strip_prefix(CHECKSUM_PREFIX.as_bytes()) else {
        return true;
    };
    let parts = str::from_utf8(rest)
        .ok()
        .and_then(|rest| rest.split_once("\",\n"));
    parts.is_some_and(|(found, fields)| found == checksum::of(fields.as_bytes()))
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

#[cfg(test)]
mod tests {
    use super::*;

    const RECORDED: &str = r#"{
  "checksum": "a4196be6cd6ab582",
  "cluster": "2cee3e5d7bf28cd8",
  "format": 1,
  "layout": 1,
  "next_id": 2,
  "stamps": {
    "1": 2
  }
}
"#;

    #[test]
    fn no_flipped_bit_changes_what_is_read() {
        let directory = tempfile::tempdir().unwrap();
        let read = |bytes: &[u8]| {
            fs::write(directory.path().join(FILE), bytes).unwrap();
            Manifest::read(directory.path()).ok()
        };
        let intact = read(RECORDED.as_bytes()).unwrap();
        for bit in 0..RECORDED.len() * 8 {
            let mut changed = RECORDED.as_bytes().to_vec();
            changed[bit / 8] ^= 1 << (bit % 8);
            assert!(read(&changed).is_none_or(|found| found == intact), "{bit}");
        }
    }
}
