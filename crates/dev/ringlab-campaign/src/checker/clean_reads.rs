//! Checks that a read with identical replies triggers no repair (Q5).

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::protocol::{Message, RequestKind};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Event, RequestId};
use ringlab_core::time::Instant;

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

#[derive(Default)]
pub(super) struct CleanReads {
    /// The replies to each read. Includes duplicates and the coordinator's local record, for which
    /// no message is sent.
    replies: BTreeMap<RequestId, Vec<Siblings>>,
    exempt: BTreeSet<RequestId>,
    /// The latest reads whose coordinators answered themselves, and when they began.
    local_reads: Vec<(NodeId, RequestId, Instant)>,
}

impl Invariant for CleanReads {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Event(
                node,
                Event::Asked {
                    request, replicas, ..
                },
            ) => {
                let read = context.oracle.request(*request);
                let Some(read) = read.filter(|read| read.kind == RequestKind::Get) else {
                    return;
                };
                if replicas.contains(node)
                    && let Some(coordinator) = context.cluster.node(*node)
                {
                    let local = coordinator.cell(&read.key).unwrap_or_default();
                    self.replies.entry(*request).or_default().push(local);
                    self.local_reads.retain(|&(_, _, at)| at == context.now());
                    self.local_reads.push((*node, *request, context.now()));
                }
            }
            // The local record is read after the step, so it includes the writes that followed the
            // read in that step: that of a replacing request, or inputs held during startup.
            Observed::Appended(node, ..) => {
                let reads = self.local_reads.iter();
                let reads =
                    reads.filter(|&&(reader, _, at)| (reader, at) == (*node, context.now()));
                self.exempt.extend(reads.map(|&(_, read, _)| read));
            }
            Observed::Sent(_, _, message) => {
                if let Message::ReadReply { request, siblings } = message.contents() {
                    let replies = self.replies.entry(*request).or_default();
                    replies.push(siblings.clone());
                }
            }
            // Skip these reads. A fallback's hints differ from a replica's record, and a hedged
            // read collects further replies, possibly from the coordinator itself.
            Observed::Event(
                _,
                Event::FallbacksAsked { request, .. } | Event::Hedged { request },
            ) => {
                self.replies.remove(request);
                self.exempt.insert(*request);
            }
            Observed::Event(_, Event::Repaired { request, .. }) => {
                if context
                    .oracle
                    .intent(*request)
                    .is_some_and(|it| it.may_seal)
                {
                    return;
                }
                let replies = self.replies.get(request);
                let Some(replies) = replies.filter(|_| !self.exempt.contains(request)) else {
                    return;
                };
                let mut records = replies.iter();
                let first = records.next();
                if records.all(|record| Some(record) == first) {
                    let message = format!(
                        "{request:?} triggered a repair although all replies were {first:?}"
                    );
                    violations.report(Check::CleanReadsWriteNothing, context.now(), message);
                }
            }
            _ => {}
        }
    }
}
