//! Checks that a quorum's replies come from distinct nodes, and that no node is its own fallback
//! (H1).

use std::collections::BTreeSet;

use ringlab_core::internal::model::Fallback;
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Answer, Outcome};

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

pub(super) struct Targets;

impl Invariant for Targets {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let Observed::Replied(_, id, Outcome::Values(answer) | Outcome::Stored(answer)) =
            observation
        else {
            return;
        };
        if let Some(message) = find_violation(answer) {
            violations.report(
                Check::CountedOnce,
                context.now(),
                format!("{id:?}: {message}"),
            );
        }
        if !answer.fallbacks.is_empty() && !context.chosen.is_sloppy() {
            let message = format!(
                "{id:?}: fallbacks {:?} were counted in a strict quorum",
                answer.fallbacks
            );
            violations.report(Check::CountedOnce, context.now(), message);
        }
    }
}

fn find_violation(answer: &Answer) -> Option<String> {
    let fallbacks = answer.fallbacks.iter().map(|fallback| fallback.node);
    let counted: Vec<NodeId> = answer.replicas.iter().copied().chain(fallbacks).collect();
    let distinct: BTreeSet<NodeId> = counted.iter().copied().collect();
    if distinct.len() < counted.len() {
        return Some(format!("{counted:?} contains a duplicate"));
    }
    let is_own_fallback = |fallback: &&Fallback| fallback.node == fallback.place;
    let invalid = answer.fallbacks.iter().find(is_own_fallback)?;
    Some(format!("{invalid:?} is its own fallback"))
}
