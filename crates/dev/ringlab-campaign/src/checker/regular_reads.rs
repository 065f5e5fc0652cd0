//! Checks that a get sees every write acknowledged before it started, or a superseding write (Q1).
//!
//! This holds if the read's layout has R + W > N and no disk lost data, regardless of earlier
//! quorum configs. With sloppy quorums, it holds only for reads and writes served without fallbacks
//! (Q3).

use std::collections::BTreeSet;

use ringlab_core::store::{Event, Outcome, RequestId};

use super::{Check, CheckContext, Exception, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

#[derive(Default)]
pub(super) struct RegularReads {
    /// Requests started under a layout with R + W > N.
    overlapping: BTreeSet<RequestId>,
}

impl Invariant for RegularReads {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        if let Observed::Event(node, Event::RequestBegan { request, .. }) = observation
            && !context
                .oracle
                .intent(*request)
                .is_some_and(|it| it.has_low_r)
        {
            let layout = context.cluster.node(*node).and_then(|node| node.layout());
            if layout.is_some_and(|layout| layout.placement().effective_quorum().intersect()) {
                self.overlapping.insert(*request);
            }
        }
        if let Observed::Requested(_, write, _) = observation
            && let Some(read) = context.oracle.read_before(*write)
            && self.overlapping.remove(&read)
        {
            check_replacing_write(read, *write, context, violations);
        }
        let Observed::Replied(coordinator, id, Outcome::Values(answer)) = observation else {
            return;
        };
        let is_guaranteed = self.overlapping.remove(id) && !context.chosen.may_drop_writes();
        // A layout change may have copied the faulty node's incomplete data to other nodes.
        let may_lack = |node| context.layout_changes || answer.replicas.contains(&node);
        if !is_guaranteed || !answer.fallbacks.is_empty() {
            return;
        }
        let Some(request) = context.oracle.request(*id) else {
            return;
        };
        let must_see = if context.chosen.is_sloppy() {
            &request.acknowledged_by_owners
        } else {
            &request.acknowledged
        };
        let Some(history) = context.oracle.history(&request.key) else {
            return;
        };
        for index in history.unseen(must_see, &answer.siblings) {
            if context.lost_by.is_some_and(may_lack) {
                return violations.excuse(Exception::StaleRead);
            }
            let write = history.writes()[index].request;
            let message = format!(
                "{:?}: {id:?}, answered by {:?} via {coordinator:?}, does not see the write of \
                 {write:?}",
                request.key, answer.replicas
            );
            let write = context.write(&request.key, index);
            violations.report_loss(Check::RegularReads, write, context.now(), message);
        }
    }
}

/// Checks that a replacing write supersedes every write acknowledged before its read began.
fn check_replacing_write(
    read: RequestId,
    write: RequestId,
    context: &CheckContext<'_>,
    violations: &mut Violations,
) {
    let (oracle, bounds) = (context.oracle, context.chosen);
    let confirms_expiry = oracle.intent(read).is_some_and(|it| it.is_read);
    if bounds.is_sloppy() || bounds.may_drop_writes() || confirms_expiry {
        return;
    }
    if let (Some(get), Some(put)) = (oracle.request(read), oracle.request(write))
        && let Some(history) = oracle.history(&get.key)
    {
        for index in history.missing_from(&get.acknowledged, put.read.clone()) {
            if context.lost_by.is_some() {
                return violations.excuse(Exception::StaleRead);
            }
            let missed = history.writes()[index].request;
            let message = format!(
                "{:?}: {write:?} does not replace the write of {missed:?}",
                get.key
            );
            let missed = context.write(&get.key, index);
            violations.report_loss(Check::RegularReads, missed, context.now(), message);
        }
    }
}
