//! D4: a request is refused before any of it is stored, and no node stores it later.

use std::collections::BTreeSet;

use ringlab::store::protocol::message::{Outcome, Refusal, RequestId};

use super::{Check, Checker, Found, Scene};
use crate::campaign::oracle::{Past, Write};
use crate::world::cluster::{Node, Sight};

#[derive(Default)]
pub(super) struct Refusals {
    refused: BTreeSet<RequestId>,
}

impl Checker for Refusals {
    fn saw(&mut self, sight: &Sight, scene: &Scene<'_>, _found: &mut Found) {
        let Sight::Replied(_, id, Outcome::Refused(refusal)) = sight else {
            return;
        };
        let is_excused = match refusal {
            // Only the second copy of the request is refused: the first one goes on.
            Refusal::RepeatedId => true,
            // A replica may have named the write before it crashed, and not know that any more.
            Refusal::TooManySiblings { .. } => written(scene, *id).is_some(),
            _ => false,
        };
        if !is_excused {
            self.refused.insert(*id);
        }
    }

    fn at_the_end(&mut self, scene: &Scene<'_>, found: &mut Found) {
        for &id in &self.refused {
            let Some((past, place)) = written(scene, id) else {
                continue;
            };
            let key = &scene.oracle.request(id).expect("it was written").key;
            let has = |node: &&Node| {
                let cell = node.cell(key).unwrap_or_default();
                past.known(&cell).contains(place)
            };
            if let Some(node) = scene.cluster.nodes().find(has) {
                let node = node.id();
                let what =
                    format!("{node:?} has the write of {id:?} of {key:?}, which was refused");
                found.report(Check::RefusedIsNotStored, scene.now(), what);
            }
        }
    }
}

/// The write of a request, if it was named, among those of its key.
fn written<'a>(scene: &Scene<'a>, id: RequestId) -> Option<(&'a Past, usize)> {
    let past = scene.oracle.past(&scene.oracle.request(id)?.key)?;
    let of_request = |write: &Write| write.request == Some(id);
    let place = past.writes().iter().position(of_request)?;
    Some((past, place))
}
