//! The identity file, which records a disk's format version, node and cluster.
//!
//! It is checked before anything is written, because recovery deletes the ranges that the node does
//! not own and treats unknown formats as corruption. It is text, so that an operator can read it:
//!
//! ```text
//! ringlab-format 6
//! node 1
//! cluster 00000000000004d2
//! checksum 0123456789abcdef
//! ```
//!
//! The checksum covers the lines before it, and is verified first. Later formats must keep it so, or this
//! release would call their files corrupt. Formats before 4 have none.

use std::ops::ControlFlow;

use crate::ring::NodeId;
use crate::ring::hash::token;
use crate::store::membership::ownership::allowed_ranges;
use crate::store::model::version::ClusterId;
use crate::store::replica::journal::Journal;
use crate::store::storage::disk::{Disk, DiskError, ignore_full, replace_file};
use crate::store::storage::{Lsm, LsmError, RangeSet, StorageEngine, is_engine_file};

use super::{OpenError, StartError};

/// The version of all files on a disk. Raise it whenever one of them gains content that earlier
/// releases cannot read. Version 1 had no identity file, version 3 renamed the write-ahead log,
/// version 4 made the manifest identify its files and gave this one a checksum, version 5 added
/// fencing tokens to records, and version 6 marks the versions that raised a fence.
pub(super) const FORMAT_VERSION: u32 = 6;
const FILE: &str = "identity";
const CHECKSUM_FIELD: &str = "checksum ";

/// The owner of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Identity {
    /// The node that the disk belongs to.
    pub node: NodeId,
    /// Its cluster, or `None` on a disk of format 2 that does not record it.
    pub cluster: Option<ClusterId>,
}

impl Identity {
    /// Reads the identity of `disk`. Returns `None` if the disk is unused or has format version 1.
    ///
    /// # Errors
    ///
    /// Returns [`StartError::NewerFormat`], [`StartError::InvalidIdentity`], or
    /// [`StartError::Open`] if the disk fails.
    pub fn read(disk: &impl Disk) -> Result<Option<Self>, StartError> {
        let bytes = match disk.read_all(FILE) {
            Err(DiskError::Missing { .. }) => return Ok(None),
            read => read?,
        };
        let text = String::from_utf8_lossy(&bytes);
        // The checksum comes first, so that a flipped bit is not reported as a newer format or
        // another owner.
        let text = match text.rsplit_once(CHECKSUM_FIELD) {
            Some((fields, _)) if with_checksum(fields) == text => fields,
            Some(_) => return Err(StartError::InvalidIdentity),
            // Formats before 4 have no checksum.
            None => &text,
        };
        let mut lines = text.lines();
        let mut field = |name| lines.next()?.strip_prefix(name);
        let format = field("ringlab-format ").and_then(|format| format.parse().ok());
        // A newer format may have other fields, so this precedes parsing them.
        if let Some(newer) = format.filter(|&format| format > FORMAT_VERSION) {
            return Err(StartError::NewerFormat(newer));
        }
        let node = field("node ").and_then(|id| id.parse().ok());
        let cluster = field("cluster ").and_then(|id| u64::from_str_radix(id, 16).ok());
        let identity = node.map(|node| Self {
            node: NodeId(node),
            cluster: cluster.map(ClusterId),
        });
        // Encoding the result again rejects what the parser has skipped, such as a damaged
        // `cluster` line.
        match identity.zip(format) {
            Some((identity, format @ 2..)) if identity.encode(format) == text => Ok(Some(identity)),
            _ => Err(StartError::InvalidIdentity),
        }
    }

    /// Fails if `found` contradicts this identity.
    pub(super) fn check(self, found: Self) -> Result<(), StartError> {
        if let (Some(expected), Some(found)) = (self.cluster, found.cluster)
            && expected != found
        {
            return Err(StartError::WrongCluster { expected, found });
        }
        let (expected, found) = (self.node, found.node);
        if expected != found {
            return Err(StartError::WrongNode { expected, found });
        }
        Ok(())
    }

    /// Checks that `disk` has no other owner, and records what it does not know of this identity.
    pub(super) fn claim<D: Disk>(self, mut disk: D) -> Result<D, StartError> {
        if let Some(found) = Self::read(&disk)? {
            self.check(found)?;
            if self.has_format(&disk, FORMAT_VERSION)? {
                return Ok(disk);
            }
        } else {
            // Only the records can show whose disk this is. Recovery under the wrong id would
            // delete them.
            disk = check_contents(self.node, disk)?;
        }
        // On a full disk, the node runs on the old format until a later start finds space.
        ignore_full(self.write(&mut disk))?;
        Ok(disk)
    }

    /// Returns whether the format of `disk` allows a manifest that identifies its files.
    pub(super) fn allows_file_ids(self, disk: &impl Disk) -> Result<bool, DiskError> {
        self.has_format(disk, 4)
    }

    /// Returns whether `disk` records this identity in the format `oldest` or a later one.
    fn has_format(self, disk: &impl Disk, oldest: u32) -> Result<bool, DiskError> {
        match disk.read_all(FILE) {
            Err(DiskError::Missing { .. }) => Ok(false),
            read => read.map(|bytes| {
                (oldest..=FORMAT_VERSION)
                    .any(|format| bytes == with_checksum(&self.encode(format)).as_bytes())
            }),
        }
    }

    pub(super) fn write(self, disk: &mut impl Disk) -> Result<(), DiskError> {
        let text = with_checksum(&self.encode(FORMAT_VERSION));
        replace_file(disk, FILE, text.as_bytes())
    }

    fn encode(self, format: u32) -> String {
        let mut text = format!("ringlab-format {format}\nnode {}\n", self.node.0);
        if let Some(ClusterId(cluster)) = self.cluster {
            text += &format!("cluster {cluster:016x}\n");
        }
        text
    }
}

fn with_checksum(fields: &str) -> String {
    let checksum = token(fields.as_bytes()).0;
    format!("{fields}{CHECKSUM_FIELD}{checksum:016x}\n")
}

/// Fails if a node has ever run on `disk`.
pub(super) fn check_unused(disk: &impl Disk) -> Result<(), StartError> {
    let is_used = |name: &String| name == FILE || is_engine_file(name) || Journal::is_log(name);
    let used = disk.list()?.into_iter().find(is_used);
    used.map_or(Ok(()), |name| Err(StartError::AlreadyUsed(name)))
}

/// Checks a disk without an identity file. Fails if it holds records that node `id` would delete,
/// while another member owns all of its records. Writes nothing.
fn check_contents<D: Disk>(id: NodeId, disk: D) -> Result<D, StartError> {
    let Some((_, recovered)) = Journal::read(&disk).map_err(OpenError::from)? else {
        return Ok(disk);
    };
    let Some(layout) = recovered.layout().map_err(OpenError::from)? else {
        return Ok(disk);
    };
    let engine = Lsm::inspect(disk).map_err(OpenError::from)?;
    let owns_all = |node| is_empty_in(&engine, &allowed_ranges(node, &layout).complement());
    // Unowned records alone prove nothing, because a crash may have interrupted their deletion.
    if !owns_all(id)? {
        let members = layout.last_settled().1.ring.nodes().map(|node| node.id);
        let changing = layout.change().into_iter();
        for found in members.chain(changing.flat_map(|change| change.nodes.iter().copied())) {
            if owns_all(found)? {
                let expected = id;
                return Err(StartError::WrongNode { expected, found });
            }
        }
    }
    Ok(engine.into_disk())
}

/// Returns whether the engine has no readable record in `ranges`.
fn is_empty_in(engine: &Lsm<impl Disk>, ranges: &RangeSet) -> Result<bool, OpenError> {
    let mut is_empty = true;
    for range in ranges.ranges() {
        let visited = engine.visit(range, &mut |_, _| {
            is_empty = false;
            ControlFlow::Break(())
        });
        // Recovery deals with corruption.
        if !matches!(visited, Err(LsmError::Damaged(_) | LsmError::Malformed(_))) {
            visited?;
        }
    }
    Ok(is_empty)
}
