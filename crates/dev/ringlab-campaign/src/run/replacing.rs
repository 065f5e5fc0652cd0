//! Follows the writes that supersede whatever their coordinator reads first.
//!
//! The oracle and the checkers see such a request as the two that it amounts to: a get with its ID,
//! and then a write with the next leg. Its user never learns what was superseded, so the operation
//! history takes that from the coordinator's event.

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::protocol::Command;
use ringlab_core::store::model::version::Dot;
use ringlab_core::store::{Event, Request, RequestId};
use ringlab_core::time::Instant;

use super::Run;
use super::rows::{row_key, row_value};
use crate::workload::{OperationData, OperationRecord, value_name};
use ringlab_sim::internal::world::cluster::Observed;

#[derive(Default)]
pub(super) struct ReplacingWrites {
    /// The requests that are still reading.
    reading: BTreeMap<RequestId, Request>,
    /// The requests whose write has begun and not ended.
    writing: BTreeSet<RequestId>,
    /// The value of every put.
    values: BTreeMap<RequestId, String>,
    /// When the write of each request began and the values that it superseded, by request number.
    replaced: BTreeMap<u64, (Instant, Vec<String>)>,
}

impl Run<'_> {
    /// Rewrites the observations of a replacing request as those of its read and its write.
    pub(super) fn split_replacing(&mut self, observation: Observed) -> Observed {
        let observation = match observation {
            Observed::Requested(node, id, request) if request.is_replacing() => {
                let read = Request::get(request.command().key().clone());
                self.replacing.reading.insert(id, request);
                Observed::Requested(node, id, read)
            }
            Observed::Event(
                node,
                Event::Replacing {
                    request: id,
                    ref versions,
                },
            ) => {
                let Some(write) = self.replacing.reading.remove(&id) else {
                    return observation;
                };
                self.replacing.writing.insert(id);
                self.record_replaced(next_leg(id), write.command(), versions);
                Observed::Requested(node, next_leg(id), write)
            }
            Observed::Replied(node, id, outcome) => {
                self.replacing.reading.remove(&id);
                let is_write = self.replacing.writing.remove(&id);
                Observed::Replied(node, if is_write { next_leg(id) } else { id }, outcome)
            }
            other => other,
        };
        if let Observed::Requested(_, id, request) = &observation
            && let Command::Put { value, .. } = request.command()
        {
            self.replacing.values.insert(*id, value_name(value));
        }
        observation
    }

    fn record_replaced(&mut self, id: RequestId, write: &Command, versions: &[Dot]) {
        let now = self.cluster.now();
        let writers = self
            .oracle
            .record_replacing_write(id, write.kind(), now, versions);
        let row = (0..self.trial.setup.rows).find(|&row| row_key(row) == *write.key());
        let value = |writer: Option<RequestId>| match writer {
            Some(writer) => self.replacing.values.get(&writer).cloned(),
            None => row.map(|row| row_value(row).to_string()),
        };
        let replaced = writers.into_iter().filter_map(value).collect();
        self.replacing.replaced.insert(id.number, (now, replaced));
    }

    /// Returns the users' operations, with the values that the replacing writes superseded.
    pub(super) fn operations(&self) -> Vec<OperationRecord> {
        let mut operations = self.users.operations().to_vec();
        for &(number, index) in self.users.replacing_operations() {
            let operation = &mut operations[index];
            if let Some((began, values)) = self.replacing.replaced.get(&number)
                && let OperationData::Wrote { replaced, .. } | OperationData::Deleted(replaced) =
                    &mut operation.what
            {
                replaced.clone_from(values);
                // The user may have given up before the read ended.
                operation.ended = operation.ended.max(began.0);
            }
        }
        operations
    }
}

const fn next_leg(id: RequestId) -> RequestId {
    RequestId {
        leg: id.leg + 1,
        ..id
    }
}
