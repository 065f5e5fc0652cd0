//! What a driver tells a node at startup, and why a node may refuse to start.

use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::version::ClusterId;
use crate::store::storage::disk::{Disk, DiskError};

use super::OpenError;
use super::identity::{FORMAT_VERSION, Identity};

/// Options for [`Node::create`](super::Node::create) and [`Node::recover`](super::Node::recover).
/// Build them anew for every start.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct StartOptions {
    /// The node that the disk must belong to.
    pub node: NodeId,
    /// The cluster that the disk must belong to.
    pub cluster: ClusterId,
    /// The current time since the Unix epoch. It measures downtime, and orders concurrent writes
    /// under last-writer-wins.
    pub unix_time: Duration,
    /// A random number. It keeps dots distinct from those of runs that the disk does not remember.
    pub entropy: u64,
    /// The nodes to ask for the layout and settings if the disk is empty. Defaults to none, in which
    /// case a wiped member waits for the next membership change. A restarted member also asks them
    /// whether its disk is an older copy.
    pub peers: Vec<NodeId>,
    /// Whether the disk is known to be an older copy. The node then resyncs its ranges from the
    /// other replicas before it serves them. Defaults to `false`.
    pub stale: bool,
    /// Whether to emit the events that follow each request from `RequestBegan` to `Finished`. A
    /// driver that ignores them saves their cost. Defaults to `true`.
    pub traces_requests: bool,
}

/// An error from starting a node. Except after [`Self::Open`], the disk is unchanged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The disk belongs to another node.
    #[error(
        "the data belongs to node {}, not node {}; start each node on its own directory",
        .found.0, .expected.0
    )]
    WrongNode {
        /// The node that was to be started.
        expected: NodeId,
        /// The disk's owner.
        found: NodeId,
    },
    /// The disk belongs to another cluster.
    #[error(
        "the data belongs to cluster {:016x}, not cluster {:016x}; check the path, or move the \
         directory away",
        .found.0, .expected.0
    )]
    WrongCluster {
        /// The cluster that was to be started.
        expected: ClusterId,
        /// The cluster recorded on the disk.
        found: ClusterId,
    },
    /// The disk has this format version, which is newer than the supported one.
    #[error(
        "the data has format {0}, but this release reads up to {FORMAT_VERSION}; upgrade Ringlab"
    )]
    NewerFormat(u32),
    /// The identity file cannot be parsed, or fails its checksum.
    #[error(
        "the file `identity` is corrupt; restore it, or remove it if you are sure that the \
         directory belongs to this node"
    )]
    InvalidIdentity,
    /// The node was the only member, and its manifest does not match its other files. Those are unchanged.
    #[error(
        "the file `manifest` seems to be an older copy: it lists {missing}, which is missing, but not \
         the later {later}; put back the one that belongs to these files, or salvage their keys"
    )]
    OlderManifest {
        /// A file that the manifest lists.
        missing: String,
        /// A file that was written after it.
        later: String,
    },
    /// A new node was to be created on a disk that holds this file of an existing one.
    #[error("the directory already holds a node (file `{0}`); open it, or use an empty directory")]
    AlreadyUsed(String),
    /// The settings are invalid, or the disk failed or is corrupt.
    #[error(transparent)]
    Open(#[from] OpenError),
}

impl StartOptions {
    /// Creates options with the defaults for all other fields.
    #[must_use]
    pub const fn new(node: NodeId, cluster: ClusterId, unix_time: Duration, entropy: u64) -> Self {
        Self {
            node,
            cluster,
            unix_time,
            entropy,
            peers: Vec::new(),
            stale: false,
            traces_requests: true,
        }
    }

    /// Checks the identity recorded on `disk`, if any, without writing.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::WrongNode`], [`StartError::WrongCluster`] or any error from
    /// [`Identity::read`].
    pub fn check(&self, disk: &impl Disk) -> Result<(), StartError> {
        Identity::read(disk)?.map_or(Ok(()), |found| self.identity().check(found))
    }

    pub(super) const fn identity(&self) -> Identity {
        Identity {
            node: self.node,
            cluster: Some(self.cluster),
        }
    }
}

impl From<DiskError> for StartError {
    fn from(error: DiskError) -> Self {
        Self::Open(OpenError::Journal(error.into()))
    }
}
