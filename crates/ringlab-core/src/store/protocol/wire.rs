//! Serde support for the parts of a message that have invariants. Each is rebuilt through its
//! checked constructor or its on-disk decoder, so no input yields an invalid value.

use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::codec::{Malformed, Reader};
use crate::ring::{NodeId, Ring, TokenRange};
use crate::store::model::pair::{Key, Value};
use crate::store::model::quorum::QuorumConfig;
use crate::store::model::settings::{BucketCount, VersionedSettings};
use crate::store::model::version::{ClusterId, Siblings, VersionVector};
use crate::store::storage::RangeSet;

use super::layout::{Change, Layout, Lead, MembershipChange, Placement, Step};

/// Maximum number of nodes in a ring, and of virtual nodes per unit of weight. Without it, a few
/// bytes could describe a ring that takes seconds to build.
const RING_SIZE_MAX: u64 = 256;

/// Serializes a type as what `$encode` returns, and deserializes it from `$parts` with `$decode`.
macro_rules! serde_as {
    ($type:ty, $parts:ty, |$value:ident| $encode:expr, $decode:expr) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                let $value = self;
                $encode.serialize(serializer)
            }
        }

        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let decode: fn($parts) -> Option<Self> = $decode;
                decode(<$parts>::deserialize(deserializer)?)
                    .ok_or_else(|| de::Error::custom(Malformed))
            }
        }
    };
}

type ChangeParts = (u64, NodeId, Placement, MembershipChange);
type LayoutParts = (
    u64,
    Placement,
    Option<NodeId>,
    Option<(Arc<Change>, Lead)>,
    Step,
);

serde_as!(Key, &[u8], |key| Bytes(key.bytes()), |bytes| {
    Key::new(bytes).ok()
});
// Only the bytes. `written_value` adds the deadline.
serde_as!(Value, &[u8], |value| Bytes(value.bytes()), |bytes| {
    Value::new(bytes).ok()
});
serde_as!(
    Siblings,
    &[u8],
    |record| encoded(|out| record.encode(out)),
    |bytes| Siblings::decode(bytes).ok()
);
serde_as!(
    VersionVector,
    &[u8],
    |context| Bytes(context.encode(ClusterId::default())),
    |bytes| VersionVector::decode(bytes, ClusterId::default()).ok()
);
serde_as!(
    VersionedSettings,
    &[u8],
    |settings| encoded(|out| settings.encode(out)),
    |bytes| VersionedSettings::decode(bytes).ok()
);
serde_as!(BucketCount, u32, |count| count.get(), |count| {
    BucketCount::new(count).ok()
});
serde_as!(
    RangeSet,
    Vec<TokenRange>,
    |set| set.ranges().collect::<Vec<_>>(),
    |ranges| Some(ranges.into_iter().collect())
);
serde_as!(
    Lead,
    (u64, NodeId, Vec<NodeId>),
    |lead| (lead.term, lead.leader, Vec::from_iter(lead.lost.iter())),
    |(term, leader, lost)| Some(Lead {
        term,
        leader,
        lost: lost.into_iter().collect()
    })
);
serde_as!(
    Placement,
    (QuorumConfig, &[u8]),
    |placement| (placement.sizes, encoded(|out| placement.ring.encode(out))),
    to_placement
);
// The receiver plans the change again, as it does from the journal.
serde_as!(
    Change,
    ChangeParts,
    |change| (
        change.version,
        change.leader,
        &change.before,
        &change.wanted
    ),
    to_change
);
serde_as!(
    Layout,
    LayoutParts,
    |layout| (
        layout.last_settled().0,
        layout.last_settled().1,
        layout.ended_by(),
        layout.change().zip(layout.lead()),
        layout.stage().step
    ),
    to_layout
);

/// The serde form of [`NewVersion::value`](super::NewVersion::value).
pub(super) mod written_value {
    use super::{Deserialize, Deserializer, Serialize, Serializer, Value};

    /// Postcard encodes the first two variants like `Option<Value>`, as the first wire format had it.
    #[derive(Serialize, Deserialize)]
    enum Written {
        Tombstone,
        Permanent(Value),
        Expiring(Value, u64),
    }

    pub(crate) fn serialize<S: Serializer>(
        value: &Option<Value>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let written = value.clone().map(|value| match value.expires_at() {
            Some(deadline) => Written::Expiring(value, deadline),
            None => Written::Permanent(value),
        });
        written.unwrap_or(Written::Tombstone).serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Value>, D::Error> {
        Ok(match Written::deserialize(deserializer)? {
            Written::Tombstone => None,
            Written::Permanent(value) => Some(value),
            Written::Expiring(value, deadline) => Some(value.expiring_at(deadline)),
        })
    }
}

/// Serializes as one byte string instead of a sequence of numbers.
struct Bytes<T>(T);

impl<T: AsRef<[u8]>> Serialize for Bytes<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.0.as_ref())
    }
}

fn encoded(encode: impl FnOnce(&mut Vec<u8>)) -> Bytes<Vec<u8>> {
    // Enough for a typical record.
    let mut out = Vec::with_capacity(256);
    encode(&mut out);
    Bytes(out)
}

fn to_placement((sizes, ring): (QuorumConfig, &[u8])) -> Option<Placement> {
    sizes.check().ok()?;
    let mut header = Reader::new(ring);
    let virtual_nodes = header.varint().ok()?;
    let nodes = header.varint().ok()?;
    if virtual_nodes.max(nodes) > RING_SIZE_MAX {
        return None;
    }
    let mut reader = Reader::new(ring);
    let ring = Arc::new(Ring::decode(&mut reader).ok()?);
    reader.end().ok()?;
    Some(Placement { ring, sizes })
}

fn to_change((version, leader, before, request): ChangeParts) -> Option<Change> {
    let edits = request.add.len() + request.reweight.len() + request.rezone.len();
    if version == 0 || edits as u64 > RING_SIZE_MAX {
        return None;
    }
    Change::plan(version, leader, before, &request).ok()
}

fn to_layout((version, placement, ended_by, active, step): LayoutParts) -> Option<Layout> {
    let mut layout = Layout::settled(version, placement.ring, placement.sizes);
    layout.set_ended_by(ended_by);
    if let Some((change, lead)) = active {
        if change.version <= version || step == Step::Released {
            return None;
        }
        layout.announce(change);
        layout.follow(&lead);
        if step != Step::Announced {
            layout.take(step);
        }
    }
    Some(layout)
}
