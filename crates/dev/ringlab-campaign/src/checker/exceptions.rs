//! The documented cases in which a checker is lenient, or the simulated operator steps in.

use std::fmt;

/// An exception that a run has used. One that many runs use may be hiding a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Exception {
    /// A disk lost synced data, so monotonic reads and conditional writes went unchecked.
    LyingDisk,
    /// A read that involved such a disk missed an acknowledged write.
    StaleRead,
    /// A change began while a node whose disk had lost steps was still in the one before.
    LaggingNode,
    /// A layout version was used again after the disks had lost it.
    ReusedVersion,
    /// A new node took steps that the removed node with its ID had passed.
    ReusedId,
    /// A write was lost in a range whose loss the operator had accepted.
    AcceptedLoss,
    /// A restored node wrote more than a refill may, to set values aside on a nearly full disk.
    SetAsideInSlices,
    /// The operator said that a disk was restored, and peers might not have noticed otherwise.
    DeclaredRestore,
    /// As a last resort, the operator replaced a node whose disk had lost synced data.
    ReplacedNode,
    /// As a last resort, the operator refilled a node that had to keep a bad sector.
    RefilledNode,
    /// As a last resort, the operator removed files that were set aside on a full disk.
    RemovedFiles,
    /// As a last resort, the operator removed a joiner that was gone.
    RemovedJoiner,
    /// No longer used: a counter with siblings is a violation.
    CounterConflict,
    /// No longer used: a failed increment that undoes a touch is a violation.
    LateIncrement,
    /// No longer used: an expired value that returns is a violation.
    LateTouch,
}

impl Exception {
    /// All exceptions that a run can use.
    pub const ALL: &[Self] = &[
        Self::LyingDisk,
        Self::StaleRead,
        Self::LaggingNode,
        Self::ReusedVersion,
        Self::ReusedId,
        Self::AcceptedLoss,
        Self::SetAsideInSlices,
        Self::DeclaredRestore,
        Self::ReplacedNode,
        Self::RefilledNode,
        Self::RemovedFiles,
        Self::RemovedJoiner,
    ];
}

impl fmt::Display for Exception {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LyingDisk => "exception: weaker checks after a disk lost synced data",
            Self::StaleRead => "exception: a stale read after a disk lost synced data",
            Self::LaggingNode => "exception: a damaged node was still in an earlier change",
            Self::ReusedVersion => "exception: a lost layout version was used again",
            Self::ReusedId => "exception: a node with a reused ID repeated a change",
            Self::AcceptedLoss => "exception: a write was lost in an accepted loss",
            Self::SetAsideInSlices => "exception: tables were rewritten to set values aside",
            Self::DeclaredRestore => "operator: declared a restore that peers might not notice",
            Self::ReplacedNode => "last resort: replaced a node whose disk lost synced data",
            Self::RefilledNode => "last resort: refilled a node that had to keep a bad sector",
            Self::RemovedFiles => "last resort: removed files that were set aside",
            Self::RemovedJoiner => "last resort: removed a joiner that was gone",
            Self::CounterConflict | Self::LateIncrement | Self::LateTouch => "exception: unused",
        })
    }
}
