//! Checks that no node ever stores a rejected write (D4).

use std::collections::BTreeSet;

use ringlab_core::store::{Outcome, Refusal, RequestId};

use super::{Check, CheckContext, Invariant, Violations};
use crate::oracle::{KeyHistory, Write};
use ringlab_sim::internal::world::cluster::{Node, Observed};

#[derive(Default)]
pub(super) struct Refusals {
    refused: BTreeSet<RequestId>,
}

impl Invariant for Refusals {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        _violations: &mut Violations,
    ) {
        let Observed::Replied(_, id, Outcome::Refused(refusal)) = observation else {
            return;
        };
        let is_exempt = match refusal {
            // Only the duplicate is rejected; the original request continues.
            Refusal::RepeatedId => true,
            // A replica may have assigned the write a dot, then crashed and lost track of it.
            Refusal::TooManySiblings { .. } | Refusal::SiblingsTooLarge { .. } => {
                find_write(context, *id).is_some()
            }
            _ => false,
        };
        if !is_exempt {
            self.refused.insert(*id);
        }
    }

    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        for &id in &self.refused {
            let Some((history, index)) = find_write(context, id) else {
                continue;
            };
            let key = &context
                .oracle
                .request(id)
                .expect("the write has a request")
                .key;
            let has_write = |node: &&Node| {
                let record = node.cell(key).unwrap_or_default();
                history.covered_by(&record).contains(index)
            };
            if let Some(node) = context.cluster.nodes().find(has_write) {
                let node = node.id();
                let message =
                    format!("{node:?} has the write of {id:?} of {key:?}, which was refused");
                violations.report(Check::RefusedIsNotStored, context.now(), message);
            }
        }
    }
}

/// Returns the key's history and the index of the request's write, if it was assigned a dot.
fn find_write<'a>(context: &CheckContext<'a>, id: RequestId) -> Option<(&'a KeyHistory, usize)> {
    let history = context.oracle.history(&context.oracle.request(id)?.key)?;
    let is_from_request = |write: &Write| write.request == Some(id);
    let index = history.writes().iter().position(is_from_request)?;
    Some((history, index))
}
