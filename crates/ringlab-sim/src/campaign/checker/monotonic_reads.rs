//! Checks that reads are monotonic under blocking read repair and overlapping read quorums (Q2).
//!
//! The guarantee does not apply after a layout change is requested or a disk loses data.

use std::collections::BTreeMap;

use ringlab::store::model::pair::Key;
use ringlab::store::protocol::message::{Outcome, RequestId};

use super::{Check, Checker, Found, Scene};
use crate::campaign::oracle::Writes;
use crate::world::cluster::Sight;

#[derive(Default)]
pub(super) struct MonotonicReads {
    /// The writes that reads have returned so far.
    returned: BTreeMap<Key, Writes>,
    /// The value of `returned` for each request's key when the request was sent.
    at_request_start: BTreeMap<RequestId, Writes>,
}

impl Checker for MonotonicReads {
    fn saw(&mut self, observation: &Sight, context: &Scene<'_>, violations: &mut Found) {
        let bounds = context.chosen;
        let is_guaranteed = bounds.repairs_first() && bounds.reads_meet() && !bounds.is_sloppy();
        if !is_guaranteed || bounds.drops() || context.layout_changes || context.lost_by.is_some() {
            return;
        }
        match observation {
            Sight::Asked(_, id, command) => {
                let returned = self
                    .returned
                    .get(command.key())
                    .cloned()
                    .unwrap_or_default();
                self.at_request_start.insert(*id, returned);
            }
            Sight::Replied(_, id, Outcome::Values(answer)) => {
                let (Some(required), Some(request)) = (
                    self.at_request_start.remove(id),
                    context.oracle.request(*id),
                ) else {
                    return;
                };
                let Some(history) = context.oracle.past(&request.key) else {
                    return;
                };
                if !history.unseen(&required, &answer.siblings).is_empty() {
                    let message =
                        format!("{:?}: {id:?} missed a previously read write", request.key);
                    violations.report(Check::MonotonicReads, context.now(), message);
                }
                let returned = self.returned.entry(request.key.clone()).or_default();
                returned.extend(&history.known(&answer.siblings));
            }
            _ => {}
        }
    }
}
