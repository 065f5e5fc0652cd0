//! C1, C2 and C7: in the end each replica of a key has every write that was acknowledged and that
//! none replaced, and nothing that another one replaced. What was deleted and forgotten no read shows at
//! any time: the next write would hide it.

use ringlab::ring::NodeId;
use ringlab::store::model::pair::Key;
use ringlab::store::protocol::message::{Outcome, RequestId};

use super::{Check, Checker, Found, Scene};
use crate::campaign::oracle::{Flaw, Past};
use crate::world::cluster::Sight;

/// Pairs that a context of a run has at most: of as many nodes, and of their lives.
pub(crate) const PAIRS_MAX: u64 = 32;

pub(super) struct LostUpdates;

impl Checker for LostUpdates {
    fn saw(&mut self, sight: &Sight, scene: &Scene<'_>, found: &mut Found) {
        let Sight::Replied(_, id, Outcome::Values(answer)) = sight else {
            return;
        };
        let request = scene.oracle.request(*id);
        let past = request.and_then(|request| scene.oracle.past(&request.key));
        let (Some(request), Some(past)) = (request, past) else {
            return;
        };
        if scene.chosen.cuts(PAIRS_MAX) {
            return;
        }
        for place in past.back_from_the_dead(&answer.siblings) {
            let by = name(past.writes()[place].request);
            let what = format!("{:?}: {id:?} shows the write of {by} again", request.key);
            found.report(Check::DeletedStaysDeleted, scene.now(), what);
        }
    }

    fn at_the_end(&mut self, scene: &Scene<'_>, found: &mut Found) {
        let Some(placement) = scene.placement() else {
            return;
        };
        for (key, past) in scene.oracle.keys() {
            for &owner in &*placement.replicas(key.token()) {
                let Some(node) = scene.cluster.node(owner) else {
                    let what = format!("{owner:?} owns {key:?} and is gone");
                    found.report(Check::NoLostUpdate, scene.now(), what);
                    continue;
                };
                for flaw in past.flaws(&node.cell(key).unwrap_or_default()) {
                    let (check, what) = tell(key, owner, past, &flaw);
                    if check != Check::NoLostUpdate && scene.chosen.cuts(PAIRS_MAX) {
                        continue;
                    }
                    found.report(check, scene.now(), what);
                }
            }
        }
    }
}

fn tell(key: &Key, owner: NodeId, past: &Past, flaw: &Flaw) -> (Check, String) {
    let request = |place: usize| past.writes()[place].request;
    match *flaw {
        Flaw::Lost(place) => {
            let what = format!(
                "{owner:?} has lost the write of {} of {key:?}",
                name(request(place))
            );
            (Check::NoLostUpdate, what)
        }
        Flaw::Foreign(dot) => {
            let what = format!("{owner:?} has {dot:?} of {key:?}, which nobody wrote");
            (Check::NoLostUpdate, what)
        }
        Flaw::Replaced(place) => {
            let replaces = |write: &&crate::campaign::oracle::Write| write.replaced.contains(place);
            let by = past.writes().iter().rev().find(replaces);
            let by_delete =
                |write: &&crate::campaign::oracle::Write| write.deletes && replaces(write);
            let check = if past.writes().iter().any(|write| by_delete(&write)) {
                Check::DeletedStaysDeleted
            } else {
                Check::NoFalseSibling
            };
            let what = format!(
                "{owner:?} still has the write of {} of {key:?}, which {} replaced",
                name(request(place)),
                name(by.and_then(|write| write.request))
            );
            (check, what)
        }
    }
}

fn name(request: Option<RequestId>) -> String {
    match request {
        Some(id) => format!("request {}", id.number),
        None => "nobody (it was loaded)".to_owned(),
    }
}
