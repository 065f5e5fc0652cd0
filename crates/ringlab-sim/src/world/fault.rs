//! Everything that can go wrong in a simulated cluster, and how it is put right.
//!
//! Every driver injects faults as a [`Fault`]. Links and scripts store them in formats of their own.
//! Restoring a backup is [`Cluster::restore`] instead, because a disk is not `Send` and a scenario must be.

use ringlab_core::ring::NodeId;
use ringlab_core::store::node::StartError;

use crate::world::clock::Strobe;
use crate::world::cluster::Cluster;
use crate::world::disk::{DiskFaults, LogLoss, ReadOutage};
use crate::world::network::{Degradation, NetworkFault};

/// A change to the environment of the nodes. They are not told, and must cope by themselves.
#[derive(Clone, Debug)]
pub enum Fault {
    /// Suspends a node and queues its inputs.
    Pause(NodeId),
    /// Resumes a paused node, and delivers its queued inputs.
    Resume(NodeId),
    /// Stops a node, which may lose unsynced data.
    Crash(NodeId),
    /// Starts a crashed node from its disk.
    Restart(NodeId),
    /// Stops a node and erases its disk.
    Wipe(NodeId),
    /// Stops a node and removes it from the simulation, along with its disk.
    Destroy(NodeId),
    /// Stops a node's process, and deletes or truncates its logs.
    LoseLog(NodeId, LogLoss),
    /// Changes a node's disk.
    Disk(NodeId, DiskFault),
    /// Changes a node's clock.
    Clock(NodeId, ClockFault),
    /// Resets a node's clock to the simulated time.
    ResetClock(NodeId),
    /// Starts a network fault, in place of any with the same id.
    Network(u32, NetworkFault),
    /// Ends the network fault with this id.
    EndNetwork(u32),
    /// Ends all network faults that have an id.
    HealNetwork,
    /// Sets the steady loss and delays between nodes.
    Degrade(Degradation),
    /// Drops the messages in flight between two nodes.
    ResetConnection(NodeId, NodeId),
}

/// A change to a disk. Rates are in parts per million, and 0 ends the fault.
#[derive(Clone, Copy, Debug)]
pub enum DiskFault {
    /// Multiplies the latency.
    Slow(u32),
    /// Limits the total size of the files.
    Capacity(u64),
    /// Limits it to their present size and this many bytes.
    FreeBytes(u64),
    /// Cuts the power after this many mutating operations.
    PowerCut(u32),
    /// Ends a power cut.
    RestorePower,
    /// Fails appends and syncs.
    WriteErrors(u32),
    /// Fails reads at random.
    ReadErrors(u32),
    /// Starts or ends an outage of reads.
    ReadOutage(Option<ReadOutage>),
    /// Flips one bit of an append.
    FlippedBits(u32),
    /// Writes an append to the wrong offset.
    MisdirectedWrites(u32),
    /// Reports a sync that persisted nothing.
    LyingSyncs(u32),
}

/// A change to a node's clock.
#[derive(Clone, Copy, Debug)]
pub enum ClockFault {
    /// Moves the clock by this many microseconds.
    Jump(i64),
    /// Sets the drift, in parts per million.
    Drift(i32),
    /// Starts or ends jumps back and forth.
    Strobe(Option<Strobe>),
}

impl Cluster {
    /// Applies a fault. One whose node no longer exists has no effect.
    ///
    /// # Errors
    ///
    /// Only [`Fault::Restart`] can fail. The node then stays down.
    pub fn apply(&mut self, fault: Fault) -> Result<(), StartError> {
        let now = self.now();
        match fault {
            Fault::Pause(node) => self.pause(node),
            Fault::Resume(node) => self.resume(node),
            Fault::Crash(node) => self.crash(node),
            Fault::Restart(node) => return self.recover(node),
            Fault::Wipe(node) => self.wipe(node),
            Fault::Destroy(node) => self.destroy(node),
            Fault::LoseLog(node, loss) => self.lose_log(node, loss),
            Fault::Disk(node, fault) => self.change_disk(node, fault),
            Fault::Clock(node, fault) => self.set_clock(node, |clock| match fault {
                ClockFault::Jump(micros) => clock.jump(now, micros),
                ClockFault::Drift(ppm) => clock.set_drift(now, ppm),
                ClockFault::Strobe(strobe) => clock.set_strobe(strobe),
            }),
            Fault::ResetClock(node) => self.reset_clock(node),
            Fault::Network(id, fault) => self.network_mut().add_fault(id, fault),
            Fault::EndNetwork(id) => self.network_mut().remove_fault(id),
            Fault::HealNetwork => self.network_mut().heal(),
            Fault::Degrade(degradation) => self.network_mut().degrade(degradation),
            Fault::ResetConnection(one, other) => self.reset_connection(one, other),
        }
        Ok(())
    }

    /// Applies a fault, and leaves a node down if it cannot restart.
    pub fn inject(&mut self, fault: Fault) {
        let _ = self.apply(fault);
    }

    fn lose_log(&mut self, node: NodeId, loss: LogLoss) {
        if let Some(disk) = self.disk(node) {
            let mut copy = disk.borrow().clone();
            copy.lose_log(loss);
            self.restore(node, &copy, false);
        }
    }

    fn change_disk(&mut self, node: NodeId, fault: DiskFault) {
        let Some(disk) = self.disk(node).cloned() else {
            return;
        };
        let mut disk = disk.borrow_mut();
        let mut faults: DiskFaults = disk.faults();
        match fault {
            DiskFault::Slow(factor) => self.slow_disk(node, factor),
            DiskFault::Capacity(bytes) => faults.capacity_bytes = bytes,
            DiskFault::FreeBytes(bytes) => faults.capacity_bytes = disk.used_bytes() + bytes,
            DiskFault::PowerCut(after) => disk.cut_power_after(after.into()),
            DiskFault::RestorePower => disk.restore_power(),
            DiskFault::WriteErrors(ppm) => (faults.write_error, faults.sync_error) = (ppm, ppm),
            DiskFault::ReadErrors(ppm) => faults.read_error = ppm,
            DiskFault::ReadOutage(outage) => disk.set_read_outage(outage),
            DiskFault::FlippedBits(ppm) => faults.flipped_bit = ppm,
            DiskFault::MisdirectedWrites(ppm) => faults.misdirected = ppm,
            DiskFault::LyingSyncs(ppm) => faults.lying_sync = ppm,
        }
        faults.capacity_bytes = faults.capacity_bytes.min(self.disk_bytes());
        disk.set_faults(faults);
    }
}
