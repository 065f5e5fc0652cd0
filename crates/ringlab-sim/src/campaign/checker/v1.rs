//! The released interface of the checkers, which takes the frozen [`Observation`].

use super::{CheckContext, Invariant, Violations, invariants};
use crate::world::cluster::{Observation, Observed};

/// Checks one invariant, or several that depend on the same observations.
pub trait Checker {
    /// Handles an observation. The context shows the state after the step that produced it.
    fn saw(
        &mut self,
        _observation: &Observation,
        _context: &CheckContext<'_>,
        _violations: &mut Violations,
    ) {
    }

    /// Checks the final state, once the cluster is quiescent.
    fn at_the_end(&mut self, _context: &CheckContext<'_>, _violations: &mut Violations) {}
}

/// Creates one instance of every checker.
#[must_use]
pub fn all() -> Vec<Box<dyn Checker>> {
    let adapt = |invariant| Box::new(Adapter(invariant)) as _;
    invariants(super::Clocks::Inexact)
        .into_iter()
        .map(adapt)
        .collect()
}

struct Adapter(Box<dyn Invariant>);

impl Checker for Adapter {
    fn saw(
        &mut self,
        observation: &Observation,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        if let Some(observation) = Observed::from_v1(observation.clone()) {
            self.0.observe(&observation, context, violations);
        }
    }

    fn at_the_end(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        self.0.finish(context, violations);
    }
}
