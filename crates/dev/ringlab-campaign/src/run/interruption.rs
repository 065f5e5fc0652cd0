//! Interrupts a write, so that it fails but stays on one replica and surfaces later. Faults at
//! random times rarely do that.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;

use super::Run;
use ringlab_sim::internal::world::cluster::{Node, Observed};
use ringlab_sim::internal::world::fault::Fault;

/// An interruption that waits for the next write.
#[derive(Clone, Copy)]
pub(super) struct Interruption {
    step: usize,
    downtime: Duration,
    /// Whether it waits for a read that stores its result on its coordinator, as a seal does.
    is_of_repair: bool,
    /// The first node to store the write.
    issuer: Option<NodeId>,
}

impl Run<'_> {
    pub(super) fn interrupt_next_write(&mut self, step: usize, downtime: Duration) {
        self.interruption = Some(Interruption {
            step,
            downtime,
            is_of_repair: false,
            issuer: None,
        });
    }

    pub(super) fn interrupt_next_repair(&mut self, step: usize, downtime: Duration) {
        self.interruption = Some(Interruption {
            step,
            downtime,
            is_of_repair: true,
            issuer: None,
        });
    }

    /// Drops the copies that the issuer has sent, and crashes it after its next sync.
    pub(super) fn advance_interruption(&mut self, observation: &Observed) {
        match (&mut self.interruption, observation) {
            (
                Some(Interruption {
                    issuer: issuer @ None,
                    is_of_repair,
                    ..
                }),
                &Observed::Event(node, ref event),
            ) if match event {
                Event::DotAssigned { .. } => !*is_of_repair,
                Event::Repaired { replicas, .. } => *is_of_repair && replicas.contains(&node),
                _ => false,
            } =>
            {
                *issuer = Some(node);
                for peer in self.cluster.nodes().map(Node::id).collect::<Vec<_>>() {
                    self.cluster.inject(Fault::ResetConnection(node, peer));
                }
            }
            (
                &mut Some(Interruption {
                    step,
                    downtime,
                    issuer,
                    ..
                }),
                &Observed::Stored(node, _),
            ) if issuer == Some(node) => {
                self.interruption = None;
                self.cluster.inject(Fault::Crash(node));
                self.restart_after(step, node, downtime);
            }
            _ => {}
        }
    }
}
