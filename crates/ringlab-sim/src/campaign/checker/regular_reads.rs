//! Q1 and Q3: a get that begins after an acknowledgement sees that write or one that replaced it,
//! where the quorums that it reads by meet all writes and no disk lost anything, whatever N, R and W
//! were before. Where quorums are sloppy that holds for what owners alone acknowledged and owners alone
//! answer.

use std::collections::BTreeSet;

use ringlab::store::protocol::message::{Event, Outcome, RequestId};

use super::{Check, Checker, Found, Scene};
use crate::world::cluster::Sight;

#[derive(Default)]
pub(super) struct RegularReads {
    /// Requests that began where R + W > N.
    meet: BTreeSet<RequestId>,
}

impl Checker for RegularReads {
    fn saw(&mut self, sight: &Sight, scene: &Scene<'_>, found: &mut Found) {
        if let Sight::Event(node, Event::RequestBegan { request, .. }) = sight {
            let layout = scene.cluster.node(*node).and_then(|node| node.layout());
            if layout.is_some_and(|layout| layout.placement().sizes_in_force().intersect()) {
                self.meet.insert(*request);
            }
        }
        let Sight::Replied(coordinator, id, Outcome::Values(answer)) = sight else {
            return;
        };
        let promised = self.meet.remove(id) && !scene.chosen.drops();
        // What others have copied of it while nodes came and went may lack the same.
        let may_lack = |node| scene.layout_changes || answer.replicas.contains(&node);
        if !promised || scene.lost_by.is_some_and(may_lack) || !answer.fallbacks.is_empty() {
            return;
        }
        let Some(request) = scene.oracle.request(*id) else {
            return;
        };
        let must_see = if scene.chosen.is_sloppy() {
            &request.acknowledged_by_owners
        } else {
            &request.acknowledged
        };
        let Some(past) = scene.oracle.past(&request.key) else {
            return;
        };
        for place in past.unseen(must_see, &answer.siblings) {
            let write = past.writes()[place].request;
            let what = format!(
                "{:?}: {id:?}, answered by {:?} over {coordinator:?}, does not see the write of \
                 {write:?}",
                request.key, answer.replicas
            );
            found.report(Check::RegularReads, scene.now(), what);
        }
    }
}
