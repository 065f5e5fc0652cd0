//! Checks that hints eventually drain (H2), are stored before being confirmed (H3), and are
//! delivered at a bounded rate (H4).

use std::collections::BTreeMap;

use ringlab_core::internal::protocol::{HintId, Message};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::time::Instant;

use super::{Check, CheckContext, Invariant, Violations};
use crate::oracle::KeyHistory;
use ringlab_sim::internal::world::cluster::Observed;

#[derive(Default)]
pub(super) struct HintsStored {
    /// Sent hints, by holder, receiver and id.
    sent: BTreeMap<(NodeId, NodeId, HintId), Sent>,
    /// For each holder and receiver, the time of the latest send and the number of hints sent then.
    rounds: BTreeMap<(NodeId, NodeId), (Instant, u64)>,
    /// Confirmations by nodes whose records do not cover the hint. A truncated context omits superseded
    /// writes, so the oracle decides, once it has observed all the writes of that instant.
    doubtful: Vec<Confirmation>,
}

/// A confirmed hint, and the receiver's record at that time.
struct Confirmation {
    at: Instant,
    receiver: NodeId,
    key: Key,
    hinted: Siblings,
    stored: Siblings,
}

impl Confirmation {
    fn check(self, context: &CheckContext<'_>, violations: &mut Violations) {
        let Self {
            at,
            receiver,
            key,
            hinted,
            stored,
        } = self;
        let lacks = |history: &KeyHistory| {
            !history
                .unseen(&history.covered_by(&hinted), &stored)
                .is_empty()
        };
        if context.oracle.history(&key).is_some_and(lacks) {
            let message =
                format!("{receiver:?} confirmed a hint for {key:?} but stores {stored:?}");
            violations.report(Check::HintsAreStored, at, message);
        }
    }
}

/// A hint's key and siblings, and its intended replica if that is not the receiver.
type Sent = (Key, Siblings, Option<NodeId>);

impl Invariant for HintsStored {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        for confirmation in self
            .doubtful
            .extract_if(.., |found| found.at < context.now())
        {
            confirmation.check(context, violations);
        }
        let Observed::Sent(from, to, message) = observation else {
            return;
        };
        match message.contents() {
            Message::Hint {
                hint,
                key,
                siblings,
                intended: replica,
                ..
            } => {
                let (holder, receiver) = (from, to);
                let record = (key.clone(), siblings.clone(), *replica);
                self.sent.insert((*holder, *receiver, *hint), record);
                self.check_rate(*holder, *receiver, context, violations);
            }
            Message::HintStored { hint } => {
                let (holder, receiver) = (to, from);
                let sent = self.sent.get(&(*holder, *receiver, *hint));
                let (Some((key, siblings, replica)), Some(node)) =
                    (sent, context.cluster.node(*receiver))
                else {
                    return;
                };
                // A node with corrupt storage may be unable to read back the record. It will resync
                // it.
                let Some(stored) = node.cell(key).filter(|_| node.is_storage_healthy()) else {
                    return;
                };
                let mut versions = siblings.versions().iter();
                // A successor stores the record as a hint, which is not visible here.
                if replica.is_none() && !versions.all(|version| stored.knows(version.dot)) {
                    self.doubtful.push(Confirmation {
                        at: context.now(),
                        receiver: *receiver,
                        key: key.clone(),
                        hinted: siblings.clone(),
                        stored,
                    });
                }
            }
            _ => {}
        }
    }

    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        for confirmation in self.doubtful.drain(..) {
            confirmation.check(context, violations);
        }
        for node in context.cluster.nodes().filter(|node| node.hints() > 0) {
            let message = format!("{:?} still keeps {} hints", node.id(), node.hints());
            violations.report(Check::HintsEnd, context.now(), message);
        }
    }
}

impl HintsStored {
    fn check_rate(
        &mut self,
        holder: NodeId,
        receiver: NodeId,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let now = context.now();
        let Some(node) = context.cluster.node(holder) else {
            return;
        };
        let (since, hints) = self.rounds.entry((holder, receiver)).or_insert((now, 0));
        if *since != now {
            (*since, *hints) = (now, 0);
        }
        *hints += 1;
        // Allow two rounds, because a clock jump can start the next one immediately.
        if *hints > 2 * node.settings().hints.per_round {
            let message = format!("{holder:?} sends {receiver:?} {hints} hints at once");
            violations.report(Check::HintsAreBounded, now, message);
        }
    }
}
