//! Checks that read-modify-write clients create at most one sibling each (C3).
//!
//! Each blind write, write with an unknown outcome, or extra dot for one write may add another.

use ringlab_core::store::Outcome;

use super::{Check, CheckContext, Invariant, PAIRS_MAX, Violations};
use crate::oracle::Writes;
use ringlab_sim::internal::world::cluster::Observed;

pub(super) struct SiblingsBound;

impl Invariant for SiblingsBound {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let Observed::Replied(_, id, Outcome::Values(answer)) = observation else {
            return;
        };
        let Some(request) = context.oracle.request(*id) else {
            return;
        };
        let Some(history) = context.oracle.history(&request.key) else {
            return;
        };
        if context.chosen.may_truncate(PAIRS_MAX) {
            return;
        }
        let known = history.covered_by(&answer.siblings);
        // Only writes that no other write superseded may be siblings.
        let mut replaced = Writes::default();
        for index in known.iter() {
            replaced.extend(&history.writes()[index].replaced);
        }
        // If a node crashes between storing and confirming a write, a retry assigns a second dot
        // and the write becomes its own sibling.
        let live = known.without(&replaced);
        let max: usize = live.map(|index| history.dot_count(index)).sum();
        let siblings = answer.siblings.versions().len();
        if siblings > max.max(1) {
            let message = format!("{:?}: {siblings} siblings, {max} expected", request.key);
            violations.report(Check::NoSiblingExplosion, context.now(), message);
        }
    }
}
