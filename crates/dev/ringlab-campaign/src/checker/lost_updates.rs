//! Checks that each replica ends up with every acknowledged, unsuperseded write (C1) and no
//! superseded one (C2).
//!
//! Resurrection of purged values (C7) is also checked on every read, because a later write would
//! hide it.

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{Outcome, RequestId};

use super::{Check, CheckContext, Invariant, Violations};
use crate::oracle::{Flaw, KeyHistory, Write};
use ringlab_sim::internal::world::cluster::Observed;

/// No replica misses the writes of this many actors in a run. With a lower limit on contexts, one may
/// keep a version that its successors no longer name.
pub const PAIRS_MAX: u64 = 32;

pub(super) struct LostUpdates;

impl Invariant for LostUpdates {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let Observed::Replied(_, id, Outcome::Values(answer)) = observation else {
            return;
        };
        let request = context.oracle.request(*id);
        let history = request.and_then(|request| context.oracle.history(&request.key));
        let (Some(request), Some(history)) = (request, history) else {
            return;
        };
        if context.chosen.may_truncate(PAIRS_MAX) {
            return;
        }
        for index in history.resurrected(&answer.siblings) {
            let writer = writer_name(history.writes()[index].request);
            let message = format!(
                "{:?}: {id:?} returned the deleted write of {writer}",
                request.key
            );
            violations.report_loss(
                Check::DeletedStaysDeleted,
                context.successor(&request.key, index),
                context.now(),
                message,
            );
        }
    }

    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        let Some(placement) = context.placement() else {
            return;
        };
        for (key, history) in context.oracle.keys() {
            for &owner in &*placement.replicas(key.token()) {
                let Some(node) = context.cluster.node(owner) else {
                    let message = format!("{owner:?} owns {key:?} but no longer exists");
                    violations.report(Check::NoLostUpdate, context.now(), message);
                    continue;
                };
                for flaw in history.flaws(&node.cell(key).unwrap_or_default()) {
                    let (check, message) = describe_flaw(key, owner, history, &flaw);
                    if check != Check::NoLostUpdate && context.chosen.may_truncate(PAIRS_MAX) {
                        continue;
                    }
                    let missing = match flaw {
                        Flaw::Foreign(_) => None,
                        Flaw::Lost(index) => Some(context.write(key, index)),
                        Flaw::Replaced(index) => Some(context.successor(key, index)),
                    };
                    match missing {
                        Some(write) => violations.report_loss(check, write, context.now(), message),
                        None => violations.report(check, context.now(), message),
                    }
                }
            }
        }
    }
}

fn describe_flaw(key: &Key, owner: NodeId, history: &KeyHistory, flaw: &Flaw) -> (Check, String) {
    let request = |index: usize| history.writes()[index].request;
    match *flaw {
        Flaw::Lost(index) => {
            let message = format!(
                "{owner:?} has lost the write of {} of {key:?}",
                writer_name(request(index))
            );
            (Check::NoLostUpdate, message)
        }
        Flaw::Foreign(dot) => {
            let message = format!("{owner:?} has {dot:?} of {key:?}, which was never written");
            (Check::NoLostUpdate, message)
        }
        Flaw::Replaced(index) => {
            let replaces = |write: &&Write| write.replaced.contains(index);
            let writer = history.writes().iter().rev().find(replaces);
            let by_delete = |write: &&Write| write.deletes && replaces(write);
            let check = if history.writes().iter().any(|write| by_delete(&write)) {
                Check::DeletedStaysDeleted
            } else {
                Check::NoFalseSibling
            };
            let message = format!(
                "{owner:?} still has the write of {} of {key:?}, which {} replaced",
                writer_name(request(index)),
                writer_name(writer.and_then(|write| write.request))
            );
            (check, message)
        }
    }
}

fn writer_name(request: Option<RequestId>) -> String {
    match request {
        Some(id) => format!("request {}", id.number),
        None => "the preloaded dataset".to_owned(),
    }
}
