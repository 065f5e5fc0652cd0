//! Starts and ends faults on a simulated cluster.

use std::time::Duration;

use crate::world::cluster::Node;
use ringlab::ring::NodeId;
use ringlab::time::Instant;

use super::{Fault, NodeIndex, OneIn};
use crate::world::clock::Strobe;
use crate::world::cluster::Cluster;
use crate::world::disk::{DiskFaults, MILLION};
use crate::world::network::{Endpoint, LinkSelector, NetworkFault};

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

impl Fault {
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
        let ongoing = self.inject(cluster, number, duration)?;
        let next = ongoing.next_cycle(cluster);
        Some((next.unwrap_or(cluster.now() + duration), ongoing))
    }

    fn inject(self, cluster: &mut Cluster, number: u32, duration: Duration) -> Option<ActiveFault> {
        let nodes: Vec<NodeId> = cluster.nodes().map(Node::id).collect();
        if nodes.is_empty() {
            return None;
        }
        let node = |index: NodeIndex| nodes[index.0 as usize % nodes.len()];
        let now = cluster.now();
        Some(match self {
            Self::Pause(index) => {
                cluster.pause(node(index));
                ActiveFault::Paused(node(index))
            }
            Self::Crash(index) => {
                cluster.crash(node(index));
                ActiveFault::Down(node(index))
            }
            Self::RestartLoop(index, after) => {
                ActiveFault::Restarting(node(index), after, now + duration)
            }
            Self::Reset(one, other) => {
                cluster.reset_connection(node(one), node(other));
                return None;
            }
            Self::Wipe(index) => {
                cluster.wipe(node(index));
                return None;
            }
            Self::SlowDisk(index, times) => {
                cluster.slow_disk(node(index), times);
                ActiveFault::SlowDisk(node(index))
            }
            Self::Skew(index, micros) => {
                cluster.set_clock(node(index), |clock| clock.jump(now, micros));
                ActiveFault::Skewed(node(index), micros)
            }
            Self::Drift(index, ppm) => {
                cluster.set_clock(node(index), |clock| clock.set_drift(now, ppm));
                ActiveFault::Drifting(node(index))
            }
            Self::Strobe(index, every) => {
                let strobe = Strobe {
                    every,
                    by: STROBE_OFFSET,
                };
                cluster.set_clock(node(index), |clock| clock.set_strobe(Some(strobe)));
                ActiveFault::Strobing(node(index))
            }
            other => {
                if let Some(ongoing) = other.begin_on_disk(cluster, &nodes) {
                    return Some(ongoing);
                }
                let network_fault = other.network_fault(&nodes, now + duration)?;
                cluster.network_mut().add_fault(number, network_fault);
                ActiveFault::Trouble(number)
            }
        })
    }

    /// Starts a disk fault. Returns `None` for other kinds.
    fn begin_on_disk(self, cluster: &Cluster, nodes: &[NodeId]) -> Option<ActiveFault> {
        let node = |index: NodeIndex| nodes[index.0 as usize % nodes.len()];
        Some(match self {
            Self::PowerCut(index, after) => {
                let disk = cluster.disk(node(index))?;
                disk.borrow_mut().cut_power_after(after.into());
                ActiveFault::Down(node(index))
            }
            Self::FullDisk(index) => {
                change_disk(cluster, node(index), |faults| faults.capacity_bytes = 0);
                ActiveFault::FullDisk(node(index))
            }
            Self::WriteErrors(index, OneIn(one_in)) => {
                let ppm = MILLION / one_in;
                change_disk(cluster, node(index), |faults| {
                    (faults.write_error, faults.sync_error) = (ppm, ppm);
                });
                ActiveFault::FailingDisk(node(index))
            }
            Self::ReadErrors(index, OneIn(one_in)) => {
                change_disk(cluster, node(index), |faults| {
                    faults.read_error = MILLION / one_in;
                });
                ActiveFault::FailingDisk(node(index))
            }
            Self::FlippedBits(index, OneIn(one_in)) => {
                change_disk(cluster, node(index), |faults| {
                    faults.flipped_bit = MILLION / one_in;
                });
                ActiveFault::DamagingDisk(node(index))
            }
            Self::MisdirectedWrites(index, OneIn(one_in)) => {
                change_disk(cluster, node(index), |faults| {
                    faults.misdirected = MILLION / one_in;
                });
                ActiveFault::DamagingDisk(node(index))
            }
            Self::LyingSyncs(index) => {
                change_disk(cluster, node(index), |faults| faults.lying_sync = MILLION);
                ActiveFault::LyingDisk(node(index))
            }
            _ => return None,
        })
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
            Self::Corruption(OneIn(one_in)) => NetworkFault::Spoils {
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
        if let Some(disk) = cluster.disk(node) {
            disk.borrow_mut().cut_power_after(after.into());
        }
        Some(until.min(now + RESTART_EVERY))
    }

    /// Ends the fault. Safe to call even if the target node has been removed.
    pub fn end(self, cluster: &mut Cluster) {
        let now = cluster.now();
        match self {
            Self::Trouble(number) => cluster.network_mut().remove_fault(number),
            Self::Paused(node) => cluster.resume(node),
            Self::Down(node) | Self::Restarting(node, ..) => restart(cluster, node),
            Self::SlowDisk(node) => cluster.slow_disk(node, 1),
            Self::FullDisk(node) => {
                change_disk(cluster, node, |faults| faults.capacity_bytes = u64::MAX);
            }
            Self::DamagingDisk(node) => change_disk(cluster, node, |faults| {
                (faults.flipped_bit, faults.misdirected) =
                    (DiskFaults::NONE.flipped_bit, DiskFaults::NONE.misdirected);
            }),
            Self::LyingDisk(node) => {
                change_disk(cluster, node, |faults| {
                    faults.lying_sync = DiskFaults::NONE.lying_sync;
                });
                restart(cluster, node);
            }
            Self::FailingDisk(node) => {
                change_disk(cluster, node, |faults| {
                    let DiskFaults {
                        write_error,
                        sync_error,
                        read_error,
                        ..
                    } = DiskFaults::NONE;
                    (faults.write_error, faults.sync_error) = (write_error, sync_error);
                    faults.read_error = read_error;
                });
                restart(cluster, node);
            }
            Self::Skewed(node, micros) => {
                cluster.set_clock(node, |clock| clock.jump(now, -micros));
            }
            Self::Drifting(node) => cluster.set_clock(node, |clock| clock.set_drift(now, 0)),
            Self::Strobing(node) => cluster.set_clock(node, |clock| clock.set_strobe(None)),
        }
    }
}

/// Crashes a node, if it is running, and restarts it.
fn restart(cluster: &mut Cluster, node: NodeId) {
    cluster.crash(node);
    if let Some(disk) = cluster.disk(node) {
        disk.borrow_mut().restore_power();
    }
    // If another disk fault prevents recovery, the node stays down until that fault ends.
    let _ = cluster.restart(node);
}

fn change_disk(cluster: &Cluster, node: NodeId, change: impl FnOnce(&mut DiskFaults)) {
    if let Some(disk) = cluster.disk(node) {
        let mut disk = disk.borrow_mut();
        let mut faults = disk.faults();
        change(&mut faults);
        disk.set_faults(faults);
    }
}
