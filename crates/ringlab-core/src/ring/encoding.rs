//! Binary encoding of a ring for the journal.
//!
//! Tokens are not stored, since they derive from the node specs. The highest id ever used is
//! stored, so that ids are not reused after a restart.

use crate::codec::{Malformed, Reader, write_bytes, write_varint};

use super::{NodeId, NodeName, NodeSpec, Ring, Weight, Zone};

impl Ring {
    /// Appends the virtual node count, the nodes in id order and the highest id ever used to `out`.
    /// O(nodes).
    pub fn encode(&self, out: &mut Vec<u8>) {
        write_varint(out, self.virtual_nodes.into());
        write_varint(out, self.len() as u64);
        for node in self.nodes() {
            write_varint(out, node.id.0.into());
            write_bytes(out, node.name.as_str().as_bytes());
            write_varint(out, node.weight.thousandths().into());
            write_bytes(out, node.zone.as_str().as_bytes());
        }
        let highest = self.nodes.highest();
        write_varint(out, highest.map_or(0, |id| u64::from(id.0) + 1));
    }

    /// Decodes a ring written by [`encode`](Self::encode) and advances `reader` past it. O(virtual
    /// nodes).
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::HashRing;
    /// use ringlab::codec::Reader;
    /// use ringlab::ring::Ring;
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut bytes = Vec::new();
    /// ring.ring().encode(&mut bytes);
    /// assert_eq!(Ring::decode(&mut Reader::new(&bytes)).as_ref(), Ok(ring.ring()));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if the input is truncated or does not describe a valid ring.
    pub fn decode(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let virtual_nodes = read_u32(reader)?;
        let mut nodes = Vec::<NodeSpec>::new();
        for _ in 0..reader.length()? {
            let node = read_node(reader)?;
            if nodes.last().is_some_and(|last| last.id >= node.id) {
                return Err(Malformed);
            }
            nodes.push(node);
        }
        let highest = match reader.varint()? {
            0 => None,
            next_id => Some(NodeId(u32::try_from(next_id - 1).map_err(|_| Malformed)?)),
        };
        let last = nodes.last().map(|node| node.id);
        let mut ring = Self::with_nodes(virtual_nodes, nodes).map_err(|_| Malformed)?;
        if last > highest {
            return Err(Malformed);
        }
        ring.nodes.raise_highest(highest);
        Ok(ring)
    }
}

fn read_node(reader: &mut Reader<'_>) -> Result<NodeSpec, Malformed> {
    let id = NodeId(read_u32(reader)?);
    let name: NodeName = read_str(reader)?.parse().map_err(|_| Malformed)?;
    let weight = Weight::from_thousandths(read_u32(reader)?).map_err(|_| Malformed)?;
    let zone: Zone = read_str(reader)?.parse().map_err(|_| Malformed)?;
    Ok(NodeSpec {
        id,
        name,
        weight,
        zone,
    })
}

fn read_u32(reader: &mut Reader<'_>) -> Result<u32, Malformed> {
    u32::try_from(reader.varint()?).map_err(|_| Malformed)
}

fn read_str<'a>(reader: &mut Reader<'a>) -> Result<&'a str, Malformed> {
    std::str::from_utf8(reader.bytes()?).map_err(|_| Malformed)
}
