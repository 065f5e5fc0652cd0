//! Recovery: notices that a node's data is damaged or out of date, and restores it from the other replicas.
//!
//! | Module | Job |
//! |---|---|
//! | `checkpoints` | has peers remember how far this node has got |
//! | `rollback` | compares the disk with that, to detect an older copy |
//! | `bad_sectors` | decides when to give up a block that cannot be read |
//! | `scrub` | verifies all checksums at an operator's request |
//! | `resync`, `fetch` | copy the affected ranges from the other replicas |
//! | `lost_acks` | fails the writes in flight that a peer's resync has missed |
//! | `possible_loss` | reports what that may have failed to restore |
//!
//! The [`Replica`] finds corruption and journals the affected ranges. [`Recovery::may_read`] and
//! [`Recovery::may_write`] decide what the node serves meanwhile.

mod bad_sectors;
mod checkpoints;
mod fetch;
mod lost_acks;
mod possible_loss;
mod resync;
mod rollback;
mod scrub;

use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::sorted::SortedSet;
use crate::store::membership::MembershipState;
use crate::store::protocol::Input;
use crate::store::protocol::layout::{Stage, Step};
use crate::store::replica::Replica;
use crate::store::replica::journal::CheckpointState;
use crate::store::storage::disk::Disk;

use self::bad_sectors::Probe;
use self::checkpoints::Checkpoints;
pub(crate) use self::fetch::KnownPage;
use self::lost_acks::ServedResyncs;
pub(crate) use self::possible_loss::PossibleLoss;
pub(crate) use self::possible_loss::{LossRecord, stored_possible_loss};
use self::resync::Resync;
use self::rollback::Verification;
use self::scrub::Scrub;

/// What a node knows of the state of its data, and its progress in restoring it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recovery {
    state: State,
    run: Run,
    /// The inputs that a finished verification has held back, until the node takes them.
    released: Option<Vec<Input>>,
    checkpoints: Checkpoints,
    resync: Resync,
    served_resyncs: ServedResyncs,
    probe: Option<Probe>,
    /// Present while an operator's repair verifies the tables, and restores what is corrupt.
    scrub: Option<Scrub>,
    loss_record: LossRecord,
    /// The first loss of data that was found at startup, until it is reported.
    startup_loss: Option<String>,
    /// The damage that was found at startup and cost no records.
    startup_warnings: Vec<String>,
    /// The layout version at which the resync of an older copy of the disk ended, or may have ended.
    restored_version: Option<u64>,
}

/// How far this run relies on its disk, and so what a sign of a rollback means.
#[derive(Clone, Debug, Default)]
enum State {
    /// The node started empty, or resyncs everything before it serves.
    #[default]
    Untrusted,
    /// The node has restarted, and serves nothing until its witnesses have replied.
    Verifying(Verification),
    /// The node has served its data, and may have spread deleted values.
    Trusted,
    /// The node was the only member, and may have acknowledged writes that the real owners never got.
    TrustedAlone,
}

/// What the driver has said about this run of the node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Run {
    /// A random number that tells this run's checkpoints from those of others.
    pub(crate) id: u64,
    /// The nodes that the driver knows, whether or not the layout lists them.
    pub(crate) peers: Vec<NodeId>,
    /// Whether the disk is known to be an older copy.
    pub(crate) is_stale: bool,
}

/// The parts of a node that recovery acts on, borrowed for one call.
pub(crate) struct Context<'a, D> {
    pub(crate) id: NodeId,
    pub(crate) replica: &'a mut Replica<D>,
    pub(crate) membership: &'a mut MembershipState,
    /// The peers that the driver has reported since the node started.
    pub(crate) reported_peers: &'a SortedSet<NodeId>,
    /// The time since the Unix epoch.
    pub(crate) unix_time: Duration,
    /// The time by which values expire, in milliseconds since the Unix epoch.
    pub(crate) expiry_clock: u64,
}

/// What an owner of a key is asked to store.
#[derive(Clone, Copy)]
pub(crate) enum Write {
    /// A new version at this token, whose dot the node would assign.
    New(Token),
    /// A copy that counts towards the quorum of a coordinator at this stage.
    Copy(Stage),
    /// A read repair or a hint.
    Repair,
}

impl Recovery {
    /// Continues from the journal's checkpoints.
    pub(crate) fn restore_checkpoints(&mut self, journaled: CheckpointState) {
        self.checkpoints = Checkpoints::recover(journaled);
    }

    /// Takes over the reports on disk, and what opening the disk has found: the cause of any `loss` of
    /// records, and `warnings` of other damage.
    pub(crate) fn restore_losses(
        &mut self,
        record: LossRecord,
        loss: Option<String>,
        warnings: Vec<String>,
    ) {
        self.loss_record = record;
        self.startup_loss = loss;
        self.startup_warnings = warnings;
    }

    pub(crate) fn startup_warnings(&self) -> &[String] {
        &self.startup_warnings
    }

    pub(crate) fn set_run(&mut self, run: Run) {
        self.run = run;
    }

    /// Returns whether the node may answer reads at `token` from its own data.
    pub(crate) fn may_read(&self, token: Token, replica: &Replica<impl Disk>) -> bool {
        !self.is_verifying() && replica.can_read() && replica.damage().is_intact_at(token)
    }

    /// Returns whether the node may store `write`.
    pub(crate) fn may_write(
        &self,
        write: Write,
        membership: &MembershipState,
        replica: &Replica<impl Disk>,
    ) -> bool {
        let is_safe = match write {
            // A record that has lost versions could get a dot that falsely supersedes them.
            Write::New(token) => self.may_read(token, replica),
            // During a change, the sender either writes to both rings or is fenced by its peers.
            Write::Copy(stage) => {
                matches!(stage.step, Step::Announced | Step::Committed)
                    || !self.may_have_forgotten_change(membership, replica)
            }
            // A repair counts towards no quorum, and merging it can only add versions.
            Write::Repair => true,
        };
        is_safe && !self.is_verifying() && replica.has_room(None)
    }

    /// Returns whether anti-entropy may send the node's values to others. It may not while some of
    /// them may have been deleted.
    pub(crate) const fn may_exchange(&self) -> bool {
        !self.checkpoints.journaled.may_resurrect
    }

    pub(crate) const fn is_verifying(&self) -> bool {
        matches!(self.state, State::Verifying(_))
    }

    /// Returns the inputs that were held back, once after a verification has ended. The node must then
    /// start, and handle them.
    pub(crate) const fn take_released_inputs(&mut self) -> Option<Vec<Input>> {
        self.released.take()
    }

    /// Returns the cause of the loss that was found at startup, once.
    pub(crate) const fn take_startup_loss(&mut self) -> Option<String> {
        self.startup_loss.take()
    }
}
