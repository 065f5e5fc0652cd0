//! Starts and ends faults on a simulated cluster.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;

use super::{NodeIndex, OneIn, ScriptedFault};
use ringlab_sim::internal::world::clock::Strobe;
use ringlab_sim::internal::world::cluster::{Cluster, Node};
use ringlab_sim::internal::world::disk::MILLION;
use ringlab_sim::internal::world::fault::{ClockFault, DiskFault, Fault};
use ringlab_sim::internal::world::network::{Endpoint, LinkSelector, NetworkFault};

/// The size of a strobing clock's jumps.
const STROBE_OFFSET: Duration = Duration::from_millis(700);

/// The interval between restarts in a restart loop.
const RESTART_EVERY: Duration = Duration::from_millis(300);

/// An active fault, with the state needed to end it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActiveFault {
    /// The network fault with this id.
    Trouble(u32),
    /// This node is paused.
    Paused(NodeId),
    /// This node is down, or will be.
    Down(NodeId),
    /// This node is in a restart loop, with this many disk operations per restart, until this
    /// instant.
    Restarting(NodeId, u32, Instant),
    /// This node's disk is slow.
    SlowDisk(NodeId),
    /// This node's disk is full.
    FullDisk(NodeId),
    /// This node's disk returns I/O errors.
    FailingDisk(NodeId),
    /// This node's disk corrupts writes.
    DamagingDisk(NodeId),
    /// This node's disk ignores syncs.
    LyingDisk(NodeId),
    /// This node's clock is off by this many microseconds.
    Skewed(NodeId, i64),
    /// This node's clock runs at the wrong rate.
    Drifting(NodeId),
    /// This node's clock jumps back and forth.
    Strobing(NodeId),
}

impl ScriptedFault {
    /// Starts the fault for `duration`. `number` must be unique among faults.
    ///
    /// Returns a deadline and the active fault. At the deadline the caller must call
    /// [`ActiveFault::next_cycle`], followed by [`ActiveFault::end`] if that returns `None`.
    /// Returns `None` if the fault needs no cleanup or the cluster has no nodes.
    pub fn begin(
        self,
        cluster: &mut Cluster,
        number: u32,
        duration: Duration,
    ) -> Option<(Instant, ActiveFault)> {
        let nodes: Vec<NodeId> = cluster.nodes().map(Node::id).collect();
        if nodes.is_empty() {
            return None;
        }
        let until = cluster.now() + duration;
        let (fault, ongoing) = self.resolve(&nodes, number, until)?;
        cluster.inject(fault);
        let ongoing = ongoing?;
        Some((ongoing.next_cycle(cluster).unwrap_or(until), ongoing))
    }

    /// Returns how the fault starts among `nodes`, and what it leaves to be ended.
    fn resolve(
        self,
        nodes: &[NodeId],
        number: u32,
        until: Instant,
    ) -> Option<(Fault, Option<ActiveFault>)> {
        let node = |index: NodeIndex| nodes[index.0 as usize % nodes.len()];
        let disk = |index, fault, active: fn(NodeId) -> ActiveFault| {
            (Fault::Disk(node(index), fault), active(node(index)))
        };
        let clock = |index, fault| Fault::Clock(node(index), fault);
        let ppm = |OneIn(count)| MILLION / count;
        let (fault, active) = match self {
            Self::Reset(one, other) => {
                return Some((Fault::ResetConnection(node(one), node(other)), None));
            }
            Self::Wipe(index) => return Some((Fault::Wipe(node(index)), None)),
            Self::Pause(index) => (Fault::Pause(node(index)), ActiveFault::Paused(node(index))),
            Self::Crash(index) => (Fault::Crash(node(index)), ActiveFault::Down(node(index))),
            Self::RestartLoop(index, after) => (
                Fault::Crash(node(index)),
                ActiveFault::Restarting(node(index), after, until),
            ),
            Self::PowerCut(index, after) => {
                disk(index, DiskFault::PowerCut(after), ActiveFault::Down)
            }
            Self::SlowDisk(index, times) => {
                disk(index, DiskFault::Slow(times), ActiveFault::SlowDisk)
            }
            Self::FullDisk(index) => disk(index, DiskFault::Capacity(0), ActiveFault::FullDisk),
            Self::WriteErrors(index, rate) => disk(
                index,
                DiskFault::WriteErrors(ppm(rate)),
                ActiveFault::FailingDisk,
            ),
            Self::ReadErrors(index, rate) => disk(
                index,
                DiskFault::ReadErrors(ppm(rate)),
                ActiveFault::FailingDisk,
            ),
            Self::FlippedBits(index, rate) => disk(
                index,
                DiskFault::FlippedBits(ppm(rate)),
                ActiveFault::DamagingDisk,
            ),
            Self::MisdirectedWrites(index, rate) => disk(
                index,
                DiskFault::MisdirectedWrites(ppm(rate)),
                ActiveFault::DamagingDisk,
            ),
            Self::LyingSyncs(index) => disk(
                index,
                DiskFault::LyingSyncs(MILLION),
                ActiveFault::LyingDisk,
            ),
            Self::Skew(index, micros) => (
                clock(index, ClockFault::Jump(micros)),
                ActiveFault::Skewed(node(index), micros),
            ),
            Self::Drift(index, ppm) => (
                clock(index, ClockFault::Drift(ppm)),
                ActiveFault::Drifting(node(index)),
            ),
            Self::Strobe(index, every) => {
                let by = STROBE_OFFSET;
                let strobe = ClockFault::Strobe(Some(Strobe { every, by }));
                (clock(index, strobe), ActiveFault::Strobing(node(index)))
            }
            _ => (
                Fault::Network(number, self.network_fault(nodes, until)?),
                ActiveFault::Trouble(number),
            ),
        };
        Some((fault, Some(active)))
    }

    /// Resolves a network fault against `nodes`. Returns `None` for other kinds.
    fn network_fault(self, nodes: &[NodeId], until: Instant) -> Option<NetworkFault> {
        let node = |index: NodeIndex| nodes[index.0 as usize % nodes.len()];
        let end = |index: NodeIndex| Endpoint::Node(node(index));
        let links = LinkSelector::All;
        Some(match self {
            Self::Loss(OneIn(one_in)) => NetworkFault::Loses {
                ways: links,
                one_in,
            },
            Self::Doubling(OneIn(one_in)) => NetworkFault::Doubles {
                ways: LinkSelector::BetweenNodes,
                one_in,
            },
            Self::Corruption(OneIn(one_in)) => NetworkFault::Corrupts {
                ways: links,
                one_in,
            },
            Self::Reordering(OneIn(one_in), extra) => NetworkFault::Delays {
                ways: links,
                one_in,
                extra,
            },
            Self::ClientLoss(OneIn(one_in)) => NetworkFault::Loses {
                ways: LinkSelector::Of(Endpoint::Clients),
                one_in,
            },
            Self::Clog(from, to) => NetworkFault::Clogs {
                ways: LinkSelector::From(end(from), end(to)),
                until,
            },
            Self::SlowLink(index, times) => NetworkFault::Slows {
                ways: LinkSelector::Of(end(index)),
                times,
            },
            Self::OneWay(from, to) => NetworkFault::Cuts([(node(from), node(to))].into()),
            Self::Partition(shape, first) => {
                let mut order = nodes.to_vec();
                order.rotate_left(first.0 as usize % nodes.len());
                NetworkFault::Cuts(shape.cuts(&order))
            }
            _ => return None,
        })
    }
}

impl ActiveFault {
    /// Runs the next cycle of a repeating fault and returns when the following one is due. Returns
    /// `None` if the fault should end.
    pub fn next_cycle(self, cluster: &mut Cluster) -> Option<Instant> {
        let now = cluster.now();
        let Self::Restarting(node, after, until) = self else {
            return None;
        };
        if now >= until {
            return None;
        }
        restart(cluster, node);
        cluster.inject(Fault::Disk(node, DiskFault::PowerCut(after)));
        Some(until.min(now + RESTART_EVERY))
    }

    /// Ends the fault. Safe to call even if the target node has been removed.
    pub fn end(self, cluster: &mut Cluster) {
        use ClockFault::{Drift, Jump};
        use Fault::{Clock, Disk};
        match self {
            Self::Trouble(number) => cluster.inject(Fault::EndNetwork(number)),
            Self::Paused(node) => cluster.inject(Fault::Resume(node)),
            Self::Down(node) | Self::Restarting(node, ..) => restart(cluster, node),
            Self::SlowDisk(node) => cluster.inject(Disk(node, DiskFault::Slow(1))),
            Self::FullDisk(node) => cluster.inject(Disk(node, DiskFault::Capacity(u64::MAX))),
            Self::DamagingDisk(node) => {
                cluster.inject(Disk(node, DiskFault::FlippedBits(0)));
                cluster.inject(Disk(node, DiskFault::MisdirectedWrites(0)));
            }
            Self::LyingDisk(node) => {
                cluster.inject(Disk(node, DiskFault::LyingSyncs(0)));
                restart(cluster, node);
            }
            Self::FailingDisk(node) => {
                cluster.inject(Disk(node, DiskFault::WriteErrors(0)));
                cluster.inject(Disk(node, DiskFault::ReadErrors(0)));
                restart(cluster, node);
            }
            Self::Skewed(node, micros) => cluster.inject(Clock(node, Jump(-micros))),
            Self::Drifting(node) => cluster.inject(Clock(node, Drift(0))),
            Self::Strobing(node) => cluster.inject(Clock(node, ClockFault::Strobe(None))),
        }
    }
}

/// Crashes a node, if it is running, and restarts it. If a disk fault prevents recovery, the node
/// stays down until that fault ends.
fn restart(cluster: &mut Cluster, node: NodeId) {
    cluster.inject(Fault::Crash(node));
    cluster.inject(Fault::Disk(node, DiskFault::RestorePower));
    cluster.inject(Fault::Restart(node));
}
