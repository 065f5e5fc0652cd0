//! Opens the copy of a live cluster.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::keyspace::KeyspaceBuilder;

use super::service::Service;
use super::state::WorkerState;
use super::visits::Visit;
use crate::wire::live::{LiveChannel, Rehearsal};

#[derive(Default)]
pub(super) struct Rehearsals;

impl Service for Rehearsals {
    type Channel = LiveChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, Rehearsal { link, keys }: Rehearsal) {
        let mut keyspace = KeyspaceBuilder::new(keys.len() as u64);
        for (key, bytes) in keys {
            // Valkey allows empty and huge keys, which a sample can do without.
            keyspace.push(&key, 1, Some(bytes)).ok();
        }
        worker.cache_keys(link.spec.keys.clone(), Arc::new(keyspace.finish()));
        worker.last_file.take();
        worker.starts_over.set(true);
        worker.load_and_open(Visit::new(link));
        Self::reply(&());
    }
}
