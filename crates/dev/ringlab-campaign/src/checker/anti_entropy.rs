//! Checks that anti-entropy finds no differences once replicas have converged (A7).

use std::collections::BTreeSet;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

#[derive(Default)]
pub(super) struct AntiEntropy {
    /// Exchanges that started after convergence.
    after_convergence: BTreeSet<(NodeId, u64)>,
}

impl Invariant for AntiEntropy {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Event(node, Event::ExchangeBegan { number, .. }) if context.is_equal => {
                self.after_convergence.insert((*node, *number));
            }
            Observed::Event(
                node,
                Event::ExchangeEnded {
                    number,
                    with,
                    stats,
                    ..
                },
            ) if stats.differing > 0 && self.after_convergence.contains(&(*node, *number)) => {
                let differing = stats.differing;
                let message = format!("{node:?} and {with:?} differ in {differing} buckets");
                violations.report(Check::RepairsEnd, context.now(), message);
            }
            _ => {}
        }
    }
}
