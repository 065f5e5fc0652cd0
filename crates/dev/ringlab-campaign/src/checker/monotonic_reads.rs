//! Checks that reads are monotonic under blocking read repair and overlapping read quorums (Q2).
//!
//! The guarantee does not apply after a layout change is requested or a disk loses data.

use std::collections::BTreeMap;

use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{Outcome, RequestId};

use super::{Check, CheckContext, Invariant, Violations};
use crate::oracle::{KeyHistory, Writes};
use ringlab_sim::internal::world::cluster::Observed;

#[derive(Default)]
pub(super) struct MonotonicReads {
    /// The writes that reads have returned so far.
    returned: BTreeMap<Key, Writes>,
    /// The value of `returned` for each request's key when the request was sent.
    at_request_start: BTreeMap<RequestId, Writes>,
}

impl Invariant for MonotonicReads {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let bounds = context.chosen;
        let is_guaranteed =
            bounds.has_blocking_repair() && bounds.read_quorums_overlap() && !bounds.is_sloppy();
        if !is_guaranteed
            || bounds.may_drop_writes()
            || context.layout_changes
            || context.lost_by.is_some()
        {
            return;
        }
        match observation {
            Observed::Requested(_, id, request) => {
                let key = request.command().key();
                let returned = match context.oracle.intent(*id) {
                    Some(intent) if intent.has_low_r => return,
                    Some(_) => context.oracle.history(key).map(KeyHistory::results),
                    None => self.returned.get(key),
                };
                let returned = returned.cloned().unwrap_or_default();
                self.at_request_start.insert(*id, returned);
            }
            Observed::Replied(_, id, Outcome::Values(answer)) => {
                let (Some(required), Some(request)) = (
                    self.at_request_start.remove(id),
                    context.oracle.request(*id),
                ) else {
                    return;
                };
                let Some(history) = context.oracle.history(&request.key) else {
                    return;
                };
                for index in history.unseen(&required, &answer.siblings) {
                    let message =
                        format!("{:?}: {id:?} missed a previously read write", request.key);
                    violations.report_loss(
                        Check::MonotonicReads,
                        context.write(&request.key, index),
                        context.now(),
                        message,
                    );
                }
                let returned = self.returned.entry(request.key.clone()).or_default();
                returned.extend(&history.covered_by(&answer.siblings));
            }
            _ => {}
        }
    }
}
