//! The canonical binary encoding of a record. Each record has exactly one valid encoding.
//!
//! If a record has fencing tokens, they follow its last version: first the fence, and then for each
//! version its flags, with its token unless that equals the fence.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::NodeId;
use crate::store::model::pair::Value;

use super::{Actor, Dot, Fencing, FencingToken, Siblings, Version, VersionVector};

/// Minimum encoded size of a version: a dot of three varints, an empty context and no value.
const VERSION_BYTES_MIN: usize = 5;
/// Minimum encoded size of a context entry.
const ENTRY_BYTES_MIN: usize = 3;
/// Takes the place of a value's length, which it exceeds, to announce a deadline. The deadline and
/// the real length follow.
const DEADLINE_MARKER: usize = (1 << 21) - 1;

/// The flags of a version's [`Fencing`].
const TOKEN_IS_FENCE: u8 = 1;
const TOKEN_FOLLOWS: u8 = 2;
const EXPIRES: u8 = 4;
const REPLACED_ALL: u8 = 8;

impl Siblings {
    /// Appends each version's dot, context and value to `out`, in dot order. O(bytes).
    pub fn encode(&self, out: &mut Vec<u8>) {
        write_varint(out, self.versions.len() as u64);
        for version in &*self.versions {
            write_dot(out, version.dot);
            write_context(out, &version.context);
            if let Some(deadline) = version.value.as_ref().and_then(Value::expires_at) {
                write_varint(out, DEADLINE_MARKER as u64);
                write_varint(out, deadline);
            }
            // The length is stored plus one, because 0 marks a tombstone.
            let value = version.value.as_ref().map(Value::bytes);
            write_varint(out, value.map_or(0, |value| value.len() as u64 + 1));
            out.extend_from_slice(value.unwrap_or_default());
        }
        if self.has_fencing_tokens() {
            write_token(out, self.fence);
            for version in &*self.versions {
                write_fencing(out, version.context.fencing, self.fence);
            }
        }
    }

    /// Decodes a record written by [`encode`](Self::encode).
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] unless `bytes` is exactly one canonically encoded record.
    pub fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let count = reader.length()?;
        let capacity = count.min(reader.rest().len() / VERSION_BYTES_MIN);
        let mut versions = SmallVec::<Version, 1>::with_capacity(capacity);
        for _ in 0..count {
            let version = read_version(reader)?;
            if versions.last().is_some_and(|last| last.dot >= version.dot) {
                return Err(Malformed);
            }
            versions.push(version);
        }
        let has_tokens = count > 0 && !reader.rest().is_empty();
        let mut fence = FencingToken::default();
        if has_tokens {
            fence = read_token(reader)?;
            for version in &mut versions {
                version.context.fencing = read_fencing(reader, fence)?;
            }
        }
        reader.end()?;
        let siblings = Self {
            versions: share(versions),
            fence,
        };
        let stale = |version: &Version| siblings.supersedes(version.dot);
        if siblings.versions.iter().any(stale) || has_tokens != siblings.has_fencing_tokens() {
            return Err(Malformed);
        }
        Ok(siblings)
    }
}

/// Moves `versions` to a shared slice. The usual single version takes only that one allocation.
fn share(versions: SmallVec<Version, 1>) -> Arc<[Version]> {
    match versions.into_inner() {
        Ok(only) => Arc::new(only),
        Err(versions) => versions.into_vec().into(),
    }
}

fn read_version(reader: &mut Reader<'_>) -> Result<Version, Malformed> {
    let dot = read_dot(reader)?;
    let context = read_context(reader)?;
    let value = match reader.length()? {
        0 => None,
        DEADLINE_MARKER => match (reader.varint()?, reader.length()?) {
            (0, _) | (_, 0) => return Err(Malformed),
            (deadline, length) => Some(read_value(reader, length - 1)?.expiring_at(deadline)),
        },
        length => Some(read_value(reader, length - 1)?),
    };
    Ok(Version {
        dot,
        context,
        value,
    })
}

fn read_value(reader: &mut Reader<'_>, length: usize) -> Result<Value, Malformed> {
    Value::new(reader.take(length)?).map_err(|_| Malformed)
}

pub(super) fn write_context(out: &mut Vec<u8>, context: &VersionVector) {
    write_varint(out, context.counters.len() as u64);
    for &(actor, counter) in &context.counters {
        write_dot(out, Dot { actor, counter });
    }
}

pub(super) fn read_context(reader: &mut Reader<'_>) -> Result<VersionVector, Malformed> {
    let count = reader.length()?;
    let capacity = count.min(reader.rest().len() / ENTRY_BYTES_MIN);
    let mut counters = SmallVec::<(Actor, u64), 1>::with_capacity(capacity);
    for _ in 0..count {
        let Dot { actor, counter } = read_dot(reader)?;
        if counters.last().is_some_and(|last| last.0 >= actor) {
            return Err(Malformed);
        }
        counters.push((actor, counter));
    }
    Ok(VersionVector {
        counters,
        fencing: None,
    })
}

fn write_fencing(out: &mut Vec<u8>, fencing: Option<Fencing>, fence: FencingToken) {
    let Some(fencing @ Fencing { token, .. }) = fencing else {
        return out.push(0);
    };
    let flag = |is_set, flag| if is_set { flag } else { 0 };
    let flags = flag(fencing.expires, EXPIRES) | flag(fencing.replaced_all, REPLACED_ALL);
    if token == fence {
        out.push(flags | TOKEN_IS_FENCE);
    } else {
        out.push(flags | TOKEN_FOLLOWS);
        write_token(out, token);
    }
}

fn read_fencing(
    reader: &mut Reader<'_>,
    fence: FencingToken,
) -> Result<Option<Fencing>, Malformed> {
    let flags = reader.take(1)?[0];
    let token = match flags & !(EXPIRES | REPLACED_ALL) {
        _ if flags == 0 => return Ok(None),
        TOKEN_IS_FENCE => fence,
        TOKEN_FOLLOWS => match read_token(reader)? {
            token if token > fence => token,
            _ => return Err(Malformed),
        },
        _ => return Err(Malformed),
    };
    Ok(Some(Fencing {
        token,
        raises_fence: false,
        replaced_all: flags & REPLACED_ALL != 0,
        keeps_token: true,
        expires: flags & EXPIRES != 0,
    }))
}

fn write_token(out: &mut Vec<u8>, token: FencingToken) {
    write_varint(out, token.epoch.into());
    write_varint(out, token.failures.into());
}

fn read_token(reader: &mut Reader<'_>) -> Result<FencingToken, Malformed> {
    Ok(FencingToken {
        epoch: reader.varint()?.try_into().map_err(|_| Malformed)?,
        failures: reader.varint()?.try_into().map_err(|_| Malformed)?,
    })
}

fn write_dot(out: &mut Vec<u8>, dot: Dot) {
    write_varint(out, u64::from(dot.actor.node.0));
    write_varint(out, dot.actor.since);
    write_varint(out, dot.counter);
}

fn read_dot(reader: &mut Reader<'_>) -> Result<Dot, Malformed> {
    let node = NodeId(u32::try_from(reader.varint()?).map_err(|_| Malformed)?);
    let since = reader.varint()?;
    let counter = reader.varint()?;
    if counter == 0 {
        return Err(Malformed);
    }
    Ok(Dot {
        actor: Actor { node, since },
        counter,
    })
}

#[cfg(test)]
mod tests;
