//! Reads every copy of a key straight from the nodes, without a request or a read repair.

use ringlab::ring::NodeId;
use ringlab::store::model::pair::Key;
use ringlab::store::model::version::Siblings;

use super::{hint_holders, intact};
use crate::engine::Engine;
use crate::lab::protocol::{KeyReplicas, ReplicaVersions};
use crate::lab::run::versions;

/// Returns the copies of `key`, or `None` if it is not a valid key.
pub(super) fn replicas(engine: &Engine, key: &[u8]) -> Option<KeyReplicas> {
    let key = Key::new(key).ok()?;
    let owners = engine.layout().placement().replicas(key.token());
    let read = |id| {
        intact(engine, id)
            .and_then(|node| node.cell(&key))
            .unwrap_or_default()
    };
    let stored = owners.iter().map(|&id| (id, read(id)));
    let hinted = hint_holders(engine).map(|node| (node.id(), node.hinted_versions(&key)));
    let copies: Vec<_> = stored
        .chain(hinted.filter(|(_, record)| !record.is_empty()))
        .collect();

    let mut merged = Siblings::default();
    for (_, record) in &copies {
        merged.join(record);
    }
    let describe = |(index, (node, record)): (usize, (NodeId, Siblings))| ReplicaVersions {
        node,
        condition: engine.condition(node),
        is_hint: index >= owners.len(),
        is_stale: record != merged,
        versions: versions(&record),
    };
    Some(KeyReplicas {
        key: key.bytes().to_vec(),
        replicas: copies.into_iter().enumerate().map(describe).collect(),
    })
}
