//! Messages of the failure detector.

use crate::ring::NodeId;

/// A SWIM failure-detection message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum Probe {
    /// A ping.
    Ping {
        /// The node that started the probe. Differs from the sender in an indirect probe.
        origin: NodeId,
        /// The probe's sequence number on `origin`.
        number: u64,
    },
    /// A request to ping a node on the sender's behalf (SWIM's ping-req).
    PingRequest {
        /// The node to ping.
        node: NodeId,
        /// The probe's sequence number on the sender.
        number: u64,
    },
    /// An acknowledgement, sent directly or relayed.
    Ack {
        /// The node that was pinged.
        node: NodeId,
        /// The node that started the probe.
        origin: NodeId,
        /// The probe's sequence number on `origin`.
        number: u64,
    },
}
