//! Checks that every request succeeds once all faults are healed (L1).

use super::{Check, Checker, Found, Scene};
use crate::campaign::workload::End;

pub(super) struct Liveness;

impl Checker for Liveness {
    fn at_the_end(&mut self, context: &Scene<'_>, violations: &mut Found) {
        let Some(healed) = context.healed else {
            return;
        };
        let after_healing = context
            .users
            .deeds()
            .iter()
            .filter(|operation| operation.began > healed.0);
        for operation in after_healing.filter(|operation| operation.end != End::Done) {
            violations.report(
                Check::RequestsSucceed,
                context.now(),
                format!("{operation:?}"),
            );
        }
    }
}
