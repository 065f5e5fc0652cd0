//! Checks that pending requests, hints and scheduled events stay bounded (L3).

use ringlab_core::internal::node::REQUESTS_IN_FLIGHT_MAX;
use ringlab_core::store::model::settings::Setting;

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

/// Limit on scheduled events, far above what a correct small cluster reaches.
const WAITING_MAX: usize = 100_000;

pub(super) struct Bounds;

impl Invariant for Bounds {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let Observed::Event(id, _) = observation else {
            return;
        };
        let Some(node) = context.cluster.node(*id) else {
            return;
        };
        for (queue, count, limit) in [
            (
                "requests",
                node.requests_in_flight(),
                REQUESTS_IN_FLIGHT_MAX,
            ),
            (
                "hints",
                node.hints(),
                context.chosen.max(Setting::HintsMax) as usize,
            ),
            ("events", context.cluster.pending_events(), WAITING_MAX),
        ] {
            if count > limit {
                let message = format!("{id:?}: {count} {queue}, more than {limit}");
                violations.report(Check::QueuesAreBounded, context.now(), message);
            }
        }
    }
}
