//! Checks that read-modify-write clients create at most one sibling each (C3).
//!
//! Each blind write, write with an unknown outcome, or extra dot for one write may add another.

use ringlab::store::protocol::message::Outcome;

use super::{Check, Checker, Found, PAIRS_MAX, Scene};
use crate::campaign::oracle::Writes;
use crate::world::cluster::Sight;

pub(super) struct SiblingsBound;

impl Checker for SiblingsBound {
    fn saw(&mut self, observation: &Sight, context: &Scene<'_>, violations: &mut Found) {
        let Sight::Replied(_, id, Outcome::Values(answer)) = observation else {
            return;
        };
        let Some(request) = context.oracle.request(*id) else {
            return;
        };
        let Some(history) = context.oracle.past(&request.key) else {
            return;
        };
        if context.chosen.cuts(PAIRS_MAX) {
            return;
        }
        let known = history.known(&answer.siblings);
        // Only writes that no other write superseded may be siblings.
        let mut replaced = Writes::default();
        for index in known.iter() {
            replaced.extend(&history.writes()[index].replaced);
        }
        // If a node crashes between storing and confirming a write, a retry assigns a second dot
        // and the write becomes its own sibling.
        let live = known.without(&replaced);
        let max: usize = live.map(|index| history.names_of(index)).sum();
        let siblings = answer.siblings.versions().len();
        if siblings > max.max(1) {
            let message = format!("{:?}: {siblings} siblings, {max} expected", request.key);
            violations.report(Check::NoSiblingExplosion, context.now(), message);
        }
    }
}
