//! Routes timers and messages to anti-entropy, and to resync, which shares its message type.

use crate::ring::NodeId;
use crate::store::anti_entropy::{AntiEntropyState, RepairContext};
use crate::store::protocol::AntiEntropyMessage;
use crate::store::protocol::outbox::Outbox;
use crate::store::recovery::KnownPage;
use crate::store::storage::disk::Disk;

use super::Node;

impl<D: Disk> Node<D> {
    pub(super) fn start_exchange(&mut self, out: &mut Outbox<'_>) {
        let replicas_agree = self.replicas_agree;
        let (anti_entropy, mut context) = self.repair_context();
        if replicas_agree {
            // There is nothing to compare. Without a layout, the call below only sets the next
            // timer.
            context.layout = None;
        }
        anti_entropy.start_exchange(context, out);
    }

    pub(super) fn handle_exchange_timeout(&mut self, out: &mut Outbox<'_>) {
        self.anti_entropy.handle_timeout(out);
        self.continue_repair(out);
    }

    pub(super) fn resume_exchanges(&mut self, out: &mut Outbox<'_>) {
        let (anti_entropy, context) = self.repair_context();
        anti_entropy.resume(context, out);
        self.continue_repair(out);
    }

    pub(super) fn receive_anti_entropy(
        &mut self,
        from: NodeId,
        message: AntiEntropyMessage,
        out: &mut Outbox<'_>,
    ) {
        // Fetches belong to a resync, which must also work while exchanges are suspended.
        match message {
            // Nodes in memory never resync.
            _ if self.replica.is_in_memory() => {}
            AntiEntropyMessage::Fetch { number, tokens } => {
                return self.with_recovery(out, |recovery, cx, out| {
                    recovery.handle_fetch(from, number, &tokens, None, cx, out)
                });
            }
            AntiEntropyMessage::FetchIfDifferent {
                number,
                tokens,
                until,
                digest,
            } => {
                return self.with_recovery(out, |recovery, cx, out| {
                    recovery.handle_fetch(
                        from,
                        number,
                        &tokens,
                        Some(KnownPage { until, digest }),
                        cx,
                        out,
                    )
                });
            }
            AntiEntropyMessage::Fetched { .. } => {
                return self.with_recovery(out, |recovery, cx, out| {
                    recovery.handle_fetch_reply(from, message, cx, out)
                });
            }
            _ => {}
        }
        let (anti_entropy, context) = self.repair_context();
        anti_entropy.receive(from, message, context, out);
        self.continue_repair(out);
    }

    pub(super) fn repair_context(&mut self) -> (&mut AntiEntropyState, RepairContext<'_, D>) {
        // Anti-entropy does nothing without a layout. It gets none during a change, when the owners
        // are about to differ, or while this node could spread values that have been deleted.
        let layout = if self.recovery.may_exchange() {
            self.membership.stable_layout()
        } else {
            None
        };
        let context = RepairContext {
            layout,
            replica: &mut self.replica,
            shared: &mut self.shared_ranges,
        };
        (&mut self.anti_entropy, context)
    }
}
