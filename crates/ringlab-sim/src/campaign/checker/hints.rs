//! H2, H3 and H4: hints end, who confirms a hint has it, and no receiver gets more of a holder at a time
//! than it may.

use std::collections::BTreeMap;

use ringlab::ring::NodeId;
use ringlab::store::model::pair::Key;
use ringlab::store::model::version::Siblings;
use ringlab::store::protocol::message::{HintId, Message};
use ringlab::time::Instant;

use super::{Check, Checker, Found, Scene};
use crate::campaign::oracle::Past;
use crate::world::cluster::Sight;

#[derive(Default)]
pub(super) struct HintsStored {
    /// Hints on their way, by holder and receiver.
    sent: BTreeMap<(NodeId, NodeId, HintId), Sent>,
    /// How many hints a holder has sent a receiver at the last moment at which it did.
    rounds: BTreeMap<(NodeId, NodeId), (Instant, u64)>,
}

/// What a hint has, and for whom another one is to keep it, if not for itself.
type Sent = (Key, Siblings, Option<NodeId>);

impl Checker for HintsStored {
    fn saw(&mut self, sight: &Sight, scene: &Scene<'_>, found: &mut Found) {
        match sight {
            Sight::Sent(
                holder,
                receiver,
                Message::HandOver {
                    hint,
                    key,
                    siblings,
                    place,
                    ..
                },
            ) => {
                let cell = (key.clone(), siblings.clone(), *place);
                self.sent.insert((*holder, *receiver, *hint), cell);
                self.count(*holder, *receiver, scene, found);
            }
            Sight::Sent(receiver, holder, Message::HandedOver { hint }) => {
                let sent = self.sent.get(&(*holder, *receiver, *hint));
                let (Some((key, siblings, place)), Some(node)) =
                    (sent, scene.cluster.node(*receiver))
                else {
                    return;
                };
                // A node with damage may have stored it and be unable to read it: it fetches that from others.
                let Some(stored) = node.cell(key).filter(|_| node.is_well()) else {
                    return;
                };
                // A context that was cut short does not tell all that was replaced.
                let lacks = |past: &Past| !past.unseen(&past.known(siblings), &stored).is_empty();
                // An heir keeps it as a hint of its own, which only a read of it would show.
                let is_there = place.is_some() || !scene.oracle.past(key).is_some_and(lacks);
                if !is_there {
                    let what = format!("{receiver:?} confirms {key:?} and has {stored:?}");
                    found.report(Check::HintsAreStored, scene.now(), what);
                }
            }
            _ => {}
        }
    }

    fn at_the_end(&mut self, scene: &Scene<'_>, found: &mut Found) {
        for node in scene.cluster.nodes().filter(|node| node.hints() > 0) {
            let what = format!("{:?} still keeps {} hints", node.id(), node.hints());
            found.report(Check::HintsEnd, scene.now(), what);
        }
    }
}

impl HintsStored {
    fn count(&mut self, holder: NodeId, receiver: NodeId, scene: &Scene<'_>, found: &mut Found) {
        let now = scene.now();
        let Some(node) = scene.cluster.node(holder) else {
            return;
        };
        let (since, hints) = self.rounds.entry((holder, receiver)).or_insert((now, 0));
        if *since != now {
            (*since, *hints) = (now, 0);
        }
        *hints += 1;
        // By a clock that jumps, one round may follow another at once.
        if *hints > 2 * node.settings().hints.per_round {
            let what = format!("{holder:?} sends {receiver:?} {hints} hints at once");
            found.report(Check::HintsAreBounded, now, what);
        }
    }
}
