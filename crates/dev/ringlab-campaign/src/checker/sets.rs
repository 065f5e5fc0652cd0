//! Checks that every acknowledged set element is present at the end. This detects lost updates from
//! client observations alone, without the oracle.

use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::time::Instant;

use super::{Check, CheckContext, Invariant, MissingWrite, Violations};
use crate::workload::{OperationData, OperationRecord, OperationStatus};

pub(super) struct Sets;

impl Invariant for Sets {
    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        let Some(placement) = context.placement() else {
            return;
        };
        // Last-writer-wins drops concurrent additions by design.
        if context.chosen.may_drop_writes() {
            return;
        }
        let done = context
            .users
            .operations()
            .iter()
            .filter(|operation| operation.end == OperationStatus::Done);
        let added = |operation: &OperationRecord| match &operation.what {
            OperationData::Added(element) => Some((
                operation.key.clone(),
                element.clone(),
                Instant(operation.began),
            )),
            _ => None,
        };
        for (name, element, began) in done.filter_map(added) {
            let Ok(key) = Key::new(name.as_bytes()) else {
                continue;
            };
            for &owner in &*placement.replicas(key.token()) {
                let Some(node) = context.cluster.node(owner) else {
                    continue;
                };
                let record = node.cell(&key).unwrap_or_default();
                let has_element = |value: &Value| {
                    let mut elements = value.bytes().split(|byte| *byte == b',');
                    elements.any(|other| other == element.as_bytes())
                };
                if !record.values().any(has_element) {
                    let message = format!("{owner:?}: {name} lacks {element}: {record:?}");
                    let write = MissingWrite::new(&key, began);
                    violations.report_loss(Check::SetsAreWhole, write, context.now(), message);
                }
            }
        }
    }
}
