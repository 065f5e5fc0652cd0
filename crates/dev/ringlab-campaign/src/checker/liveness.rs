//! Checks that every request succeeds once all faults are healed (L1).

use super::{Check, CheckContext, Invariant, Violations};
use crate::workload::OperationStatus;

pub(super) struct Liveness;

impl Invariant for Liveness {
    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        let Some(healed) = context.healed else {
            return;
        };
        let after_healing = context
            .users
            .operations()
            .iter()
            .filter(|operation| operation.began > healed.0);
        for operation in after_healing.filter(|operation| operation.end != OperationStatus::Done) {
            violations.report(
                Check::RequestsSucceed,
                context.now(),
                format!("{operation:?}"),
            );
        }
    }
}
