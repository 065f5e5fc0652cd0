//! Lists keys by reading the reachable replicas directly, as the server does. It takes no time.

use ringlab::store::model::pair::Key;
use ringlab::store::model::settings::Merge;
use ringlab::store::model::version::Siblings;
use ringlab::time::Instant;

use super::api::{self, BAD_REQUEST, QUORUM_UNREACHABLE, Success, error};
use crate::engine::{COORDINATOR, Engine};
use crate::lab::protocol::{Operation, OperationError};

const PAGE_KEYS: u32 = 1_000;
const PAGE_KEYS_MAX: u32 = 10_000;

/// Returns one page of those `keys`, given in token order, that have the prefix and a value.
pub(super) fn page<'a>(
    operation: &Operation,
    keys: impl Iterator<Item = &'a Key>,
    engine: &Engine,
) -> Result<Success, OperationError> {
    let start =
        u64::from_str_radix(operation.cursor.as_deref().unwrap_or("0"), 16).map_err(|_| {
            error(
                BAD_REQUEST,
                "invalid cursor; use the one from the last page",
            )
        })?;
    let limit @ 1..=PAGE_KEYS_MAX = operation.limit.unwrap_or(PAGE_KEYS) else {
        return Err(error(
            BAD_REQUEST,
            format!("limit must be 1 to {PAGE_KEYS_MAX}"),
        ));
    };
    let placement = engine.layout().placement();
    let quorum = api::options(operation).quorum_config(placement.sizes);
    let quorum = quorum.map_err(|cause| error(BAD_REQUEST, cause))?;
    let needed = quorum.limited_to(placement.ring.storage_nodes()).r as usize;

    let mut found: Vec<Key> = Vec::new();
    for key in keys.filter(|key| key.token().0 >= start && key.bytes().starts_with(&operation.key))
    {
        let is_new_token = found.last().is_none_or(|last| last.token() != key.token());
        if found.len() >= limit as usize && is_new_token {
            return Ok(Success::Page(
                found,
                Some(format!("{:016x}", key.token().0)),
            ));
        }
        let copies = engine.reachable_copies(key);
        if copies.len() < needed {
            return Err(error(
                QUORUM_UNREACHABLE,
                "too few replicas answered for some keys",
            ));
        }
        if has_value(&copies, engine) {
            found.push(key.clone());
        }
    }
    Ok(Success::Page(found, None))
}

fn has_value(copies: &[Siblings], engine: &Engine) -> bool {
    let mut record = Siblings::default();
    for copy in copies {
        record.join(copy);
    }
    let coordinator = engine.cluster().node(COORDINATOR);
    if coordinator.is_some_and(|node| node.settings().merge == Merge::LastWriterWins) {
        record = record.last_writer_wins();
    }
    record.expire(engine.now().since(Instant::ZERO).as_millis() as u64);
    record.values().next().is_some()
}
