//! The part of the journal that serves to detect and repair a rollback.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::checkpoint::{Checkpoint, CheckpointHistory};

use super::Entry;

const OWN: u8 = 0;
const FLOOR: u8 = 1;
const PEER: u8 = 2;
const MAY_RESURRECT: u8 = 3;

/// A durable update to a [`CheckpointState`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum CheckpointEntry {
    Own(Checkpoint),
    /// The number below which checkpoints are no longer evidence of a rollback.
    Floor(u64),
    Peer(NodeId, Checkpoint),
    MayResurrect(bool),
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct CheckpointState {
    pub(crate) own: CheckpointHistory,
    /// The latest checkpoint of each peer that this node is a witness of.
    pub(crate) peers: SortedMap<NodeId, Checkpoint>,
    /// Whether the node may hold deleted values whose tombstones have been purged.
    pub(crate) may_resurrect: bool,
}

impl CheckpointState {
    pub(crate) fn apply(&mut self, entry: CheckpointEntry) {
        match entry {
            CheckpointEntry::Own(checkpoint) => self.own.push(checkpoint),
            CheckpointEntry::Floor(floor) => self.own.raise_floor(floor),
            CheckpointEntry::Peer(peer, checkpoint) => drop(self.peers.insert(peer, checkpoint)),
            CheckpointEntry::MayResurrect(value) => self.may_resurrect = value,
        }
    }

    /// Returns the entries of a snapshot of this state.
    pub(crate) fn entries(&self) -> impl Iterator<Item = Entry> {
        let floor = Some(self.own.floor()).filter(|&floor| floor > 0);
        let own = self.own.runs().iter().copied().map(CheckpointEntry::Own);
        let peers = self.peers.iter();
        let peers = peers.map(|(&peer, &checkpoint)| CheckpointEntry::Peer(peer, checkpoint));
        let may_resurrect = CheckpointEntry::MayResurrect(true);
        own.chain(peers)
            .chain(floor.map(CheckpointEntry::Floor))
            .chain(self.may_resurrect.then_some(may_resurrect))
            .map(Entry::Checkpoint)
    }
}

impl CheckpointEntry {
    pub(super) fn encode(self, out: &mut Vec<u8>) {
        let fields =
            |checkpoint: Checkpoint| [checkpoint.number, checkpoint.run, checkpoint.gc_checks];
        let (tag, values) = match self {
            Self::Own(checkpoint) => (OWN, fields(checkpoint).to_vec()),
            Self::Floor(floor) => (FLOOR, vec![floor]),
            Self::Peer(peer, checkpoint) => {
                (PEER, [&[peer.0.into()], &fields(checkpoint)[..]].concat())
            }
            Self::MayResurrect(value) => (MAY_RESURRECT, vec![value.into()]),
        };
        out.push(tag);
        for value in values {
            write_varint(out, value);
        }
    }

    pub(super) fn decode(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(match reader.take(1)?[0] {
            OWN => Self::Own(read_checkpoint(reader)?),
            FLOOR => Self::Floor(reader.varint()?),
            PEER => Self::Peer(super::entry::read_node(reader)?, read_checkpoint(reader)?),
            MAY_RESURRECT => Self::MayResurrect(reader.varint()? != 0),
            _ => return Err(Malformed),
        })
    }
}

fn read_checkpoint(reader: &mut Reader<'_>) -> Result<Checkpoint, Malformed> {
    Ok(Checkpoint {
        number: reader.varint()?,
        run: reader.varint()?,
        gc_checks: reader.varint()?,
    })
}
