//! What the caller sends for each frame.

use std::time::Duration;

use ringlab_core::ring::{NodeId, TokenRange};
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::{Action, BranchId};
use crate::engine::protocol::Revisions;

/// One poll of a lab: controls to apply, time to simulate and details to report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Poll {
    /// A sequence number, echoed in the frame's snapshot.
    pub number: u64,
    /// Controls to apply, in order.
    pub controls: Vec<Control>,
    /// Simulated time to run after the controls. Ignored by a poll that seeks or steps.
    pub advance: Duration,
    /// The revisions of the previous frame's snapshot. The default requests every section again.
    pub seen: Revisions,
    /// The details to report.
    pub watch: Watch,
}

/// An instruction to a lab.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Control {
    // Mark a new control `#[doc(hidden)]` if only the dashboard needs it, as with the fields of `Frame`.
    /// Takes an action now, or when the seek in progress ends. In the past, this starts a branch.
    Act(Action),
    /// Runs to the next message, timer or recorded action.
    Step,
    /// Moves to a time on the current branch, which may be beyond its end. This can take several
    /// polls, and replaces any seek in progress.
    Seek(Instant),
    /// Stops seeking at the time reached so far.
    CancelSeek,
    /// Moves to the end of another branch.
    Switch(BranchId),
    /// Starts again at time zero with the current nodes, settings, written keys and workload.
    ClearHistory,
    /// Removes the last action from the log, and returns to the moment before it. Unlike
    /// [`Command::Undo`](crate::engine::protocol::Command::Undo), this can take back any action.
    Undo {
        /// The number of actions at the start of the log that must stay.
        keep: u32,
    },
    /// Takes again the action that was last undone.
    Redo,
    /// Takes an action in place of the last one, if that is of the same kind, as a dragged slider does.
    Amend(Action),
    /// Runs until every user's request is answered, or a message is held. Unlike
    /// [`Command::Settle`](crate::engine::protocol::Command::Settle), it does not wait for a change.
    RunToReply,
    /// Removes this action of the log, counted from 0, and all later ones, and returns to the moment before
    /// it. Unlike [`Undo`](Self::Undo), it keeps the current keys, also if they were loaded since.
    UndoFrom(u32),
}

/// Selects the optional details of a frame. Watching never affects the history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Watch {
    /// The node that [`Frame::node`](super::Frame::node) describes.
    pub node: Option<NodeId>,
    /// Whether to compare that node's Merkle trees with its peers', which reads their records.
    pub merkle: bool,
    /// The key that [`Frame::key`](super::Frame::key) describes.
    pub key: Option<Vec<u8>>,
    /// The tokens that [`Frame::window`](super::Frame::window) describes.
    pub window: Option<TokenRange>,
    /// The branch that [`Frame::overlay`](super::Frame::overlay) describes.
    pub overlay: Option<BranchId>,
    /// Whether to report [`Frame::sample`](super::Frame::sample) and the state of its keys.
    #[serde(default)]
    pub sample: bool,
    /// The operation that [`Frame::test`](super::Frame::test) traces.
    #[serde(default)]
    pub operation: Option<u32>,
    /// The id of the history entry that [`Frame::past_change`](super::Frame::past_change) describes.
    #[serde(default)]
    pub past_change: Option<u32>,
    /// The node that [`Frame::trees`](super::Frame::trees) describes.
    #[serde(default)]
    pub trees: Option<NodeId>,
    /// The node that [`Frame::gossip`](super::Frame::gossip) describes.
    #[serde(default)]
    pub gossip: Option<NodeId>,
    /// Whether to report [`Frame::recent_actions`](super::Frame::recent_actions).
    #[serde(default)]
    pub actions: bool,
}

impl Poll {
    /// Creates a poll that requests every section and watches nothing.
    #[must_use]
    pub fn new(controls: Vec<Control>, advance: Duration) -> Self {
        Self {
            controls,
            advance,
            ..Self::default()
        }
    }
}

impl<T: Into<Action>> From<T> for Control {
    fn from(action: T) -> Self {
        Self::Act(action.into())
    }
}
