//! Actions: the inputs that change a run's history. Links store them by variant and field name.

use std::sync::Arc;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{Setting, SettingError};
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::{Call, ClientFault, Fate, TestFailure};
use crate::engine::protocol::{Command, Fault, KeySource, Request, User};
use crate::spec::EXPONENT_MAX;

/// Maximum background requests per simulated second.
pub const RATE_MAX: u32 = 10_000;
/// Maximum injected delay, in milliseconds.
pub const DELAY_MS_MAX: u32 = 2_000;
/// Maximum number of actions in a branch.
pub(crate) const ACTIONS_MAX: usize = 10_000;

/// Something a user does to the cluster. Accepted actions are recorded and can be replayed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// An engine command. [`Fault::Heal`] also ends packet loss, delays and cuts.
    ///
    /// [`Command::Inspect`] and [`Command::Settle`] are not recorded. Settling runs like a seek, and
    /// stops early if a fault blocks the change.
    Command(Command),
    /// Replaces the background workload.
    Workload(Workload),
    /// Delays every message to or from a node by this many milliseconds, or 0 to stop.
    Slow(NodeId, u32),
    /// Drops this percentage of the messages between nodes.
    PacketLoss(u32),
    /// Delays every message between nodes by this many milliseconds.
    Delay(u32),
    /// Accepts the data lost so far, so that it is no longer reported or expected by reads.
    AcceptLoss,
    /// Sends a call of an application under test.
    Call(Box<Call>),
    /// Notes that the application's test failed.
    Fail(TestFailure),
    /// Changes the setting with this name to a value in its unit. Links use this form for
    /// `sibling-bytes-max`, and [`Command::Set`] for the others. See [`Action::set`].
    Set(String, u64),
    /// Sends a request like [`Command::Request`], and holds each message that the coordinator and the
    /// replicas then send for it. The read that fetches a write's causal context is not held.
    ///
    /// While a message is held, time stands still but for 15 ms after each action.
    Hold(User, Request),
    /// Delivers, delays or drops the [held message](super::HeldMessage) with this id.
    Decide(u32, Fate),
    /// Delivers every held message, and lets the held requests finish by themselves.
    Release,
    /// Drops every message from the first node to the second, until [`Fault::Heal`].
    Cut(NodeId, NodeId),
    /// Injects a fault into the application's client with this name.
    Client(String, ClientFault),
    /// Notes that a client has stopped waiting for the call with this number.
    Abandon(u32),
}

/// The category of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ActionKind {
    /// A user's get, put or delete, or a decision about its messages.
    Request,
    /// A change of the nodes, or of N, R, W or the spread.
    Layout,
    /// A new number of virtual nodes.
    VirtualNodes,
    /// A fault was injected or ended.
    Fault,
    /// Anything else.
    Other,
}

/// An action and when it was taken.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TimedAction {
    /// The action follows every event that is due by this time.
    pub at: Instant,
    /// The action.
    pub action: Action,
    /// Whether this request ends the background writes to its key. A lab sets it on each request for a
    /// loaded key. Links before version 10 lack it, and so replay with those writes.
    #[serde(default)]
    pub(crate) reserves_key: bool,
}

/// Background requests for the loaded keys.
///
/// A write reads its key and stores the same value as a new version, so traffic never changes what
/// the keys contain. Once a user has sent a request for a key, the traffic only reads that key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Workload {
    /// Requests per simulated second, from 0 to [`RATE_MAX`], evenly spaced.
    pub rate: u32,
    /// The percentage of requests that are writes.
    pub write_percent: u32,
    /// How keys are chosen.
    pub skew: Skew,
}

/// The distribution of background requests over the keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Skew {
    /// In proportion to the dataset's own request counts.
    Dataset,
    /// Every key is equally likely.
    Uniform,
    /// Zipf's law with this exponent in thousandths, from 1 to 3,000.
    Zipf(u32),
    /// The dataset's hottest key gets this percentage of requests, and the rest are uniform.
    HotKey(u32),
}

/// The reason a lab rejected a control. Engine commands are rejected through
/// [`Snapshot::refusals`](crate::engine::protocol::Snapshot::refusals) instead.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum LabError {
    /// A number is out of range.
    #[error("{name} is {value}; it must be from {min} to {max}")]
    OutOfRange {
        /// The name of the quantity.
        name: String,
        /// The rejected value.
        value: u64,
        /// The smallest valid value.
        min: u64,
        /// The largest valid value.
        max: u64,
    },
    /// The branch does not exist.
    #[error("branch {0} does not exist: choose another branch")]
    NoSuchBranch(u32),
    /// The branch has too many actions, or they are too large.
    #[error("the timeline cannot record more actions: rewind it, or clear its history")]
    LogFull,
    /// A setting is unknown or has an invalid value, as this message explains.
    #[error("{0}")]
    Setting(String),
    /// The action would rebuild the cluster, and so complete a change without transferring its data.
    #[error("this rebuilds the cluster, so it must wait until the current change has finished")]
    RebuildDuringChange,
    /// The action would rebuild the cluster, and so put data on the wiped disk of this node.
    #[error(
        "this would leave some keys only on wiped disks, such as that of {0}: restart or replace the wiped nodes first"
    )]
    RebuildOntoWipedDisk(String),
    /// The message is not held.
    #[error("that message is no longer held: pick another")]
    NotHeld,
    /// The action would rebuild the cluster, and so move data to and from this unreachable node.
    #[error(
        "a real cluster cannot move keys to or from {0} while it is unreachable: bring it back before you change the virtual nodes"
    )]
    RebuildWithoutNode(String),
}

impl Workload {
    /// No traffic.
    pub const OFF: Self = Self::new(0, 20, Skew::Dataset);
    /// 50 requests per second, one in five of them a write.
    pub const LIGHT: Self = Self::new(50, 20, Skew::Dataset);

    /// Creates a workload. It is validated when it is used.
    #[must_use]
    pub const fn new(rate: u32, write_percent: u32, skew: Skew) -> Self {
        Self {
            rate,
            write_percent,
            skew,
        }
    }

    pub(crate) fn check(self) -> Result<(), LabError> {
        check_range("the request rate", self.rate, 0, RATE_MAX)?;
        check_range("the percentage of writes", self.write_percent, 0, 100)?;
        match self.skew {
            Skew::Dataset | Skew::Uniform => Ok(()),
            Skew::Zipf(exponent) => check_range(
                "the Zipf exponent in thousandths",
                exponent,
                1,
                EXPONENT_MAX,
            ),
            Skew::HotKey(percent) => check_range("the hot key's percentage", percent, 0, 100),
        }
    }
}

impl Default for Workload {
    fn default() -> Self {
        Self::OFF
    }
}

impl Action {
    /// Returns the action that changes a setting, in the form that links use for it.
    #[must_use]
    pub fn set(setting: Setting, value: u64) -> Self {
        match setting {
            Setting::SiblingBytesMax => Self::Set(setting.name().to_owned(), value),
            _ => Command::Set(vec![(setting, value)]).into(),
        }
    }

    /// Returns the action's category.
    #[must_use]
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Command(Command::Request(..))
            | Self::Hold(..)
            | Self::Decide(..)
            | Self::Release => ActionKind::Request,
            Self::Command(
                Command::Add(_)
                | Command::Remove(_)
                | Command::Replace(_)
                | Command::Reweight(..)
                | Command::Rezone(..),
            ) => ActionKind::Layout,
            Self::Command(Command::Set(values))
                if values
                    .iter()
                    .any(|(setting, _)| setting.is_layout_setting()) =>
            {
                ActionKind::Layout
            }
            Self::Command(Command::VirtualNodes(_)) => ActionKind::VirtualNodes,
            Self::Command(Command::Fault(_))
            | Self::Slow(..)
            | Self::Cut(..)
            | Self::PacketLoss(_)
            | Self::Delay(_) => ActionKind::Fault,
            _ => ActionKind::Other,
        }
    }

    /// Returns the key of a user's request.
    pub(crate) fn requested_key(&self) -> Option<&[u8]> {
        match self {
            Self::Command(Command::Request(_, request)) | Self::Hold(_, request) => {
                Some(request.key())
            }
            _ => None,
        }
    }

    /// Returns whether the action holds a request, or decides about its messages.
    pub(crate) const fn is_about_messages(&self) -> bool {
        matches!(self, Self::Hold(..) | Self::Decide(..) | Self::Release)
    }

    /// Checks the limits that do not depend on the state of the cluster.
    pub(crate) fn check(&self) -> Result<(), LabError> {
        match *self {
            Self::Command(_)
            | Self::AcceptLoss
            | Self::Abandon(_)
            | Self::Cut(..)
            | Self::Hold(..)
            | Self::Decide(..)
            | Self::Release => Ok(()),
            Self::Set(ref name, value) => Ok(Setting::from_name(name)?.check(value)?),
            Self::Call(ref call) => call.check(),
            Self::Client(ref client, fault) => fault.check(client),
            Self::Fail(ref failure) => failure.check(),
            Self::Workload(workload) => workload.check(),
            Self::PacketLoss(percent) => check_range("the packet loss in percent", percent, 0, 100),
            Self::Slow(_, ms) | Self::Delay(ms) => {
                check_range("the delay in milliseconds", ms, 0, DELAY_MS_MAX)
            }
        }
    }
}

impl From<SettingError> for LabError {
    fn from(error: SettingError) -> Self {
        Self::Setting(error.to_string())
    }
}

impl From<Command> for Action {
    fn from(command: Command) -> Self {
        Self::Command(command)
    }
}

impl From<Fault> for Action {
    fn from(fault: Fault) -> Self {
        Self::Command(Command::Fault(fault))
    }
}

impl From<Workload> for Action {
    fn from(workload: Workload) -> Self {
        Self::Workload(workload)
    }
}

impl TimedAction {
    /// Pairs an action with its time.
    pub fn new(at: Instant, action: impl Into<Action>) -> Self {
        Self {
            at,
            action: action.into(),
            reserves_key: false,
        }
    }

    /// Makes the cluster that the action opens, if it opens one, name other keys.
    pub(crate) fn set_keys(&mut self, keys: &KeySource) {
        if let Action::Command(Command::Open(spec)) = &mut self.action {
            Arc::make_mut(spec).keys = keys.clone();
        }
    }
}

pub(super) fn check_range<T: Into<u64>>(
    name: &str,
    value: T,
    min: T,
    max: T,
) -> Result<(), LabError> {
    let (value, min, max) = (value.into(), min.into(), max.into());
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(LabError::OutOfRange {
        name: name.to_owned(),
        value,
        min,
        max,
    })
}
