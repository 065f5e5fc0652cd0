//! An operator's commands, and why they fail.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::model::settings::{SettingError, SettingsChange};

use super::layout::{ChangeError, MembershipChange};

/// An operator's command. Any member accepts it, and forwards it if another node decides.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum AdminCommand {
    /// Starts a membership change. Succeeds once the change is announced.
    Change(Arc<MembershipChange>),
    /// Aborts the change in progress, without waiting for the listed nodes, which are declared
    /// lost. Succeeds once the rollback has begun.
    Abort(Arc<[NodeId]>),
    /// Declares nodes lost during a change, possibly including its leader. This node takes over,
    /// completing the change if it was committed and aborting it otherwise. Succeeds once that is
    /// decided.
    TakeOver(Arc<[NodeId]>),
    /// Changes settings. N, R, W and the spread go through a membership change, and the others are
    /// broadcast. Succeeds once this node has stored the values or the announcement.
    Configure(SettingsChange),
    /// Serves this node's [unrecoverable ranges](crate::store::Node::unrecoverable_ranges) again,
    /// although keys in them may be missing or outdated, and clears the
    /// [possible loss](crate::store::Node::possible_loss) that it knows of on all members.
    AcceptDataLoss,
    /// Reclaims the space of this node's overwritten and deleted records, except in tables that
    /// there is no space to rewrite. Succeeds once the work has begun, which
    /// [`Node::is_compacting`](crate::store::Node::is_compacting) then reports. It has no effect
    /// unless the node was started by `Node::create` or `Node::recover`.
    Compact,
    /// Makes this node verify the checksums of its tables, compare its data with every peer that
    /// shares a range, and reconcile the differences. Succeeds at once;
    /// [`Node::repair_status`](crate::store::Node::repair_status) shows the progress.
    Repair,
}

/// The reason that an [`AdminCommand`] failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AdminError {
    /// The deciding node refused the command.
    #[error(transparent)]
    Refused(#[from] ChangeError),
    /// The settings are invalid.
    #[error(transparent)]
    Setting(#[from] SettingError),
    /// The node has neither unrecoverable ranges nor a possible loss.
    #[error("the node has no unrecoverable data")]
    NoDataLoss,
    /// A repair was requested while anti-entropy is off.
    #[error("repair needs anti-entropy; turn the setting `anti-entropy` on first")]
    RepairDisabled,
    /// The node has yet to reply to an earlier command.
    #[error("another command is in progress; try again")]
    Busy,
    /// The command had no visible effect in time. It may still take effect.
    #[error("the command timed out, and may still take effect")]
    Timeout,
}
