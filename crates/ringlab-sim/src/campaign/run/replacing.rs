//! Follows the writes that supersede whatever their coordinator reads first.
//!
//! Their users never learn what that was. The oracle and the operation history take it from the
//! coordinator's report, which the checkers treat as a read.

use std::collections::BTreeMap;

use ringlab::store::protocol::message::{Command, RequestId};
use ringlab::time::Instant;

use super::{Run, row_record, row_value};
use crate::campaign::workload::{OperationData, OperationRecord, value_name};

#[derive(Default)]
pub(super) struct ReplacingWrites {
    /// The value of every put.
    values: BTreeMap<RequestId, String>,
    /// When the write of each request began and the values that it superseded, by request number.
    replaced: BTreeMap<u64, (Instant, Vec<String>)>,
}

impl Run<'_> {
    /// Handles a request as it is sent, or the write of a replacing request as it begins.
    pub(super) fn track_write(&mut self, id: RequestId, command: &Command) {
        if let Command::Put { value, .. } = command {
            self.replacing.values.insert(id, value_name(value));
        }
        let Some(versions) = self.cluster.take_replaced(id) else {
            return;
        };
        let now = self.cluster.now();
        let writers = self
            .oracle
            .record_replacing_write(id, command.kind(), now, &versions);
        let row = (0..self.trial.setup.rows).find(|&row| row_record(row).0 == *command.key());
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
