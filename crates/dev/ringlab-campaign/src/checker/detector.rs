//! Checks that failure detection never changes ownership, and that a node with a correct clock does
//! not blame its peers for its own pause (M5).

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::time::Instant;

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

/// Shorter than any probe timeout, so an accusation this soon after a pause cannot be based on a
/// probe.
const TOO_SOON: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) struct Detector {
    /// When each node last resumed, and how many whole gossip intervals it was paused.
    resumed: BTreeMap<NodeId, (Instant, u128)>,
}

impl Invariant for Detector {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Resumed(node, paused) => {
                let period = context.chosen.max(Setting::GossipInterval);
                let periods = paused.as_millis() / u128::from(period.max(1));
                if context.cluster.is_clock_accurate(*node) {
                    self.resumed.insert(*node, (context.now(), periods));
                }
            }
            Observed::Event(_, Event::ChangeBegan { version, .. }) if !context.layout_changes => {
                let message = format!("no operator requested the change to layout {version}");
                violations.report(Check::BeliefsChangeNothing, context.now(), message);
            }
            Observed::Event(node, Event::Suspected { node: suspect, by }) if node == by => {
                self.check_accusation(*node, *suspect, 1, context, violations);
            }
            // A pause of less than two intervals cannot have caused a down verdict.
            Observed::Event(node, Event::Down { node: suspect, by }) if node == by => {
                self.check_accusation(*node, *suspect, 2, context, violations);
            }
            _ => {}
        }
    }
}

impl Detector {
    /// Reports a violation if `node` accuses `suspect` right after a pause of at least `periods`
    /// gossip intervals.
    fn check_accusation(
        &self,
        node: NodeId,
        suspect: NodeId,
        periods: u128,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let is_too_soon = |&(at, paused): &(Instant, u128)| {
            paused >= periods && context.now().since(at) < TOO_SOON
        };
        // A clock fault may have started since the node resumed.
        let has_correct_clock = context.cluster.is_clock_accurate(node);
        if has_correct_clock && self.resumed.get(&node).is_some_and(is_too_soon) {
            let message = format!("{node:?} accused {suspect:?} right after its own pause");
            violations.report(Check::BeliefsChangeNothing, context.now(), message);
        }
    }
}
