//! Checks that anti-entropy finds no differences once replicas have converged (A7).

use std::collections::BTreeSet;

use ringlab::ring::NodeId;
use ringlab::store::protocol::message::Event;

use super::{Check, CheckContext, Checker, Violations};
use crate::world::cluster::Observation;

#[derive(Default)]
pub(super) struct AntiEntropy {
    /// Exchanges that started after convergence.
    after_convergence: BTreeSet<(NodeId, u64)>,
}

impl Checker for AntiEntropy {
    fn saw(
        &mut self,
        observation: &Observation,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observation::Event(node, Event::ExchangeBegan { number, .. }) if context.is_equal => {
                self.after_convergence.insert((*node, *number));
            }
            Observation::Event(
                node,
                Event::ExchangeEnded {
                    number,
                    with,
                    tally,
                    ..
                },
            ) if tally.differing > 0 && self.after_convergence.contains(&(*node, *number)) => {
                let differing = tally.differing;
                let message = format!("{node:?} and {with:?} differ in {differing} buckets");
                violations.report(Check::RepairsEnd, context.now(), message);
            }
            _ => {}
        }
    }
}
