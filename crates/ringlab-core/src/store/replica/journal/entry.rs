//! Journal entries and their on-disk encoding: a tag byte followed by the fields.

use std::sync::Arc;
use std::time::Duration;

use crate::codec::{Malformed, Reader, write_bytes, write_varint};
use crate::ring::hash::Token;
use crate::ring::{NodeId, NodeSpec, Ring, TokenRange, Weight};
use crate::store::model::pair::Key;
use crate::store::model::quorum::QuorumConfig;
use crate::store::model::settings::{DecodeError, VersionedSettings};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Lead, MembershipChange, Placement, Step};
use crate::store::storage::RangeSet;
use crate::time::micros;

use super::CheckpointEntry;

const GENERATION: u8 = 1;
const LAYOUT: u8 = 2;
const ANNOUNCED: u8 = 3;
const STEP: u8 = 4;
const RECEIVED: u8 = 5;
const HINT: u8 = 6;
const HINT_REMOVED: u8 = 7;
const CORRUPT: u8 = 8;
const RESYNCED: u8 = 9;
const SETTINGS: u8 = 10;
const LEAD: u8 = 11;
const ENDED_BY: u8 = 12;
const UNOWNED_RECORDS: u8 = 13;
const HEARTBEAT: u8 = 14;
const CHECKPOINT: u8 = 15;

/// A durable update to a node's metadata.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Entry {
    /// The node's process generation, which keeps its dots distinct from earlier ones.
    Generation(u64),
    /// A committed layout and its version.
    Layout(u64, Placement),
    /// The next layout was announced.
    Announced(Announced),
    /// A takeover of the change in progress.
    Lead(Lead),
    /// The leader of the change that produced the committed layout.
    EndedBy(NodeId),
    /// A completed step of the announced change.
    Step(Step),
    /// Ranges of preloaded rows received from an old owner.
    Received(RangeSet),
    /// A hint, identified by its key and intended replica.
    Hint((Key, NodeId), StoredHint),
    /// The removal of a hint.
    HintRemoved((Key, NodeId)),
    /// Ranges in which records may have been lost.
    Corrupt(RangeSet),
    /// All corrupt ranges have been resynced.
    Resynced,
    /// The current settings and their epoch.
    Settings(VersionedSettings),
    /// The node accepted records that it will own in this layout version, which it has not seen
    /// yet.
    UnownedRecords(u64),
    /// The Unix time up to which the ages of the journaled hints have been counted.
    Heartbeat(Duration),
    /// An update to the state that detects a rollback of the disk.
    Checkpoint(CheckpointEntry),
}

/// The durable form of a hint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredHint {
    /// The hint's age when it was journaled. An instant would be meaningless after a restart.
    pub(crate) age: Duration,
    /// The hinted versions.
    pub(crate) siblings: Siblings,
}

/// The inputs of a membership change, from which recovery recomputes the much larger plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Announced {
    /// The target layout version.
    pub(crate) version: u64,
    /// The node that planned the change.
    pub(crate) leader: NodeId,
    /// The requested modifications to the ring.
    pub(crate) request: MembershipChange,
    /// The previous placement, for a joining node that has no layout yet.
    pub(crate) before: Option<Placement>,
}

impl Entry {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::Generation(generation) => {
                out.push(GENERATION);
                write_varint(out, *generation);
            }
            Self::Layout(version, placement) => {
                out.push(LAYOUT);
                write_varint(out, *version);
                write_placement(out, placement);
            }
            Self::Announced(announced) => {
                out.push(ANNOUNCED);
                write_announced(out, announced);
            }
            Self::Step(step) => out.extend_from_slice(&[STEP, encode_step(*step)]),
            Self::Lead(lead) => {
                out.push(LEAD);
                write_lead(out, lead);
            }
            Self::EndedBy(leader) => {
                out.push(ENDED_BY);
                write_varint(out, leader.0.into());
            }
            Self::Received(ranges) => {
                out.push(RECEIVED);
                write_ranges(out, ranges);
            }
            Self::Hint(hint_key, hint) => {
                out.push(HINT);
                write_hint_key(out, hint_key);
                write_varint(out, micros(hint.age));
                hint.siblings.encode(out);
            }
            Self::HintRemoved(hint_key) => {
                out.push(HINT_REMOVED);
                write_hint_key(out, hint_key);
            }
            Self::Corrupt(ranges) => {
                out.push(CORRUPT);
                write_ranges(out, ranges);
            }
            Self::Resynced => out.push(RESYNCED),
            Self::Settings(settings) => {
                out.push(SETTINGS);
                settings.encode(out);
            }
            Self::Heartbeat(time) => {
                out.push(HEARTBEAT);
                write_varint(out, micros(*time));
            }
            Self::Checkpoint(entry) => {
                out.push(CHECKPOINT);
                entry.encode(out);
            }
            Self::UnownedRecords(version) => {
                out.push(UNOWNED_RECORDS);
                write_varint(out, *version);
            }
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let (&kind, rest) = bytes.split_first().ok_or(Malformed)?;
        let reader = &mut Reader::new(rest);
        let entry = match kind {
            GENERATION => Self::Generation(reader.varint()?),
            LAYOUT => Self::Layout(reader.varint()?, read_placement(reader)?),
            ANNOUNCED => Self::Announced(read_announced(reader)?),
            STEP => Self::Step(decode_step(reader.take(1)?[0])?),
            LEAD => Self::Lead(read_lead(reader)?),
            ENDED_BY => Self::EndedBy(read_node(reader)?),
            RECEIVED => Self::Received(read_ranges(reader)?),
            HINT => {
                let hint_key = read_hint_key(reader)?;
                let age = Duration::from_micros(reader.varint()?);
                let siblings = Siblings::decode(reader.take(reader.rest().len())?)?;
                let hint = StoredHint { age, siblings };
                Self::Hint(hint_key, hint)
            }
            HINT_REMOVED => Self::HintRemoved(read_hint_key(reader)?),
            CORRUPT => Self::Corrupt(read_ranges(reader)?),
            RESYNCED => Self::Resynced,
            SETTINGS => Self::Settings(VersionedSettings::decode(
                reader.take(reader.rest().len())?,
            )?),
            HEARTBEAT => Self::Heartbeat(Duration::from_micros(reader.varint()?)),
            UNOWNED_RECORDS => Self::UnownedRecords(reader.varint()?),
            CHECKPOINT => Self::Checkpoint(CheckpointEntry::decode(reader)?),
            _ => return Err(DecodeError::Malformed),
        };
        reader.end()?;
        Ok(entry)
    }
}

const fn encode_step(step: Step) -> u8 {
    match step {
        Step::Announced => 0,
        Step::Committed => 1,
        Step::Retired => 2,
        Step::Released => 3,
        Step::Withdrawn => 4,
    }
}

fn decode_step(byte: u8) -> Result<Step, Malformed> {
    match byte {
        0 => Ok(Step::Announced),
        1 => Ok(Step::Committed),
        2 => Ok(Step::Retired),
        3 => Ok(Step::Released),
        4 => Ok(Step::Withdrawn),
        _ => Err(Malformed),
    }
}

fn write_hint_key(out: &mut Vec<u8>, (key, node): &(Key, NodeId)) {
    write_bytes(out, key.bytes());
    write_varint(out, node.0.into());
}

fn read_hint_key(reader: &mut Reader<'_>) -> Result<(Key, NodeId), Malformed> {
    let key = Key::new(reader.bytes()?).map_err(|_| Malformed)?;
    Ok((key, read_node(reader)?))
}

pub(super) fn read_node(reader: &mut Reader<'_>) -> Result<NodeId, Malformed> {
    let id = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
    Ok(NodeId(id))
}

fn write_lead(out: &mut Vec<u8>, lead: &Lead) {
    write_varint(out, lead.term);
    write_varint(out, lead.leader.0.into());
    write_varint(out, lead.lost.len() as u64);
    lead.lost
        .iter()
        .for_each(|id| write_varint(out, id.0.into()));
}

fn read_lead(reader: &mut Reader<'_>) -> Result<Lead, Malformed> {
    Ok(Lead {
        term: reader.varint()?,
        leader: read_node(reader)?,
        lost: read_list(reader, read_node)?.into_iter().collect(),
    })
}

fn write_ranges(out: &mut Vec<u8>, ranges: &RangeSet) {
    for range in ranges.ranges() {
        out.extend_from_slice(&range.after.0.to_le_bytes());
        out.extend_from_slice(&range.to.0.to_le_bytes());
    }
}

fn read_ranges(reader: &mut Reader<'_>) -> Result<RangeSet, Malformed> {
    let mut ranges = Vec::new();
    while !reader.rest().is_empty() {
        let (after, to) = (Token(reader.fixed_u64()?), Token(reader.fixed_u64()?));
        ranges.push(TokenRange { after, to });
    }
    Ok(ranges.into_iter().collect())
}

fn write_spec(out: &mut Vec<u8>, spec: &NodeSpec) {
    write_varint(out, spec.id.0.into());
    write_bytes(out, spec.name.as_str().as_bytes());
    write_varint(out, spec.weight.thousandths().into());
    write_bytes(out, spec.zone.as_str().as_bytes());
}

fn read_spec(reader: &mut Reader<'_>) -> Result<NodeSpec, Malformed> {
    Ok(NodeSpec {
        id: read_node(reader)?,
        name: read_text(reader)?.parse().map_err(|_| Malformed)?,
        weight: read_weight(reader)?,
        zone: read_text(reader)?.parse().map_err(|_| Malformed)?,
    })
}

fn read_text<'a>(reader: &mut Reader<'a>) -> Result<&'a str, Malformed> {
    std::str::from_utf8(reader.bytes()?).map_err(|_| Malformed)
}

fn read_weight(reader: &mut Reader<'_>) -> Result<Weight, Malformed> {
    let thousandths = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
    Weight::from_thousandths(thousandths).map_err(|_| Malformed)
}

fn write_placement(out: &mut Vec<u8>, placement: &Placement) {
    placement.sizes.encode(out);
    placement.ring.encode(out);
}

fn read_placement(reader: &mut Reader<'_>) -> Result<Placement, Malformed> {
    let sizes = QuorumConfig::decode(reader)?;
    let ring = Arc::new(Ring::decode(reader)?);
    Ok(Placement { ring, sizes })
}

fn write_announced(out: &mut Vec<u8>, announced: &Announced) {
    let request = &announced.request;
    write_varint(out, announced.version);
    write_varint(out, announced.leader.0.into());
    write_varint(out, request.add.len() as u64);
    request.add.iter().for_each(|spec| write_spec(out, spec));
    for ids in [&request.remove, &request.lost] {
        write_varint(out, ids.len() as u64);
        ids.iter().for_each(|id| write_varint(out, id.0.into()));
    }
    write_varint(out, request.reweight.len() as u64);
    for (id, weight) in &request.reweight {
        write_varint(out, id.0.into());
        write_varint(out, weight.thousandths().into());
    }
    write_varint(out, request.rezone.len() as u64);
    for (id, zone) in &request.rezone {
        write_varint(out, id.0.into());
        write_bytes(out, zone.as_str().as_bytes());
    }
    out.push(u8::from(request.sizes.is_some()));
    if let Some(sizes) = &request.sizes {
        sizes.encode(out);
    }
    if let Some(before) = &announced.before {
        write_placement(out, before);
    }
}

fn read_announced(reader: &mut Reader<'_>) -> Result<Announced, Malformed> {
    let version = reader.varint()?;
    let leader = read_node(reader)?;
    let add = read_list(reader, read_spec)?;
    let remove = read_list(reader, read_node)?;
    let lost = read_list(reader, read_node)?;
    let reweight = read_list(reader, |reader| {
        Ok((read_node(reader)?, read_weight(reader)?))
    })?;
    let rezone = read_list(reader, |reader| {
        let id = read_node(reader)?;
        Ok((id, read_text(reader)?.parse().map_err(|_| Malformed)?))
    })?;
    let has_sizes = reader.take(1)? == [1];
    let sizes = has_sizes
        .then(|| QuorumConfig::decode(reader))
        .transpose()?;
    // This field has no flag, so it must stay the last.
    let has_before = !reader.rest().is_empty();
    let before = has_before.then(|| read_placement(reader)).transpose()?;
    Ok(Announced {
        version,
        leader,
        request: MembershipChange {
            add,
            remove,
            lost,
            reweight,
            rezone,
            sizes,
        },
        before,
    })
}

fn read_list<T>(
    reader: &mut Reader<'_>,
    read: impl Fn(&mut Reader<'_>) -> Result<T, Malformed>,
) -> Result<Vec<T>, Malformed> {
    let count = reader.varint()?;
    (0..count).map(|_| read(reader)).collect()
}
