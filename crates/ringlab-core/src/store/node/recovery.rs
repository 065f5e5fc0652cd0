//! Connects a node to its [`Recovery`], and reports the state of its data.

use crate::store::protocol::Input;
use crate::store::protocol::outbox::Outbox;
use crate::store::recovery::{Context, PossibleLoss, Recovery};
use crate::store::replica::Damage;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::{Disk, DiskError};

use super::Node;

impl<D: Disk> Node<D> {
    /// Returns the ranges in which this node may have lost records. It serves no reads there.
    #[must_use]
    pub const fn corrupt_ranges(&self) -> &RangeSet {
        self.replica.damage().ranges()
    }

    pub(crate) const fn damage(&self) -> &Damage {
        self.replica.damage()
    }

    /// Returns the corrupt ranges of which no other replica had an intact copy. They stay
    /// unavailable, and block membership changes, until an operator
    /// [accepts the loss](crate::store::AdminCommand::AcceptDataLoss).
    #[must_use]
    pub const fn unrecoverable_ranges(&self) -> &RangeSet {
        self.recovery.unrecoverable_ranges()
    }

    /// Returns the names of the corrupt files that were set aside. The node never deletes them.
    ///
    /// # Errors
    ///
    /// Fails if the disk's files cannot be listed.
    pub fn quarantined_files(&self) -> Result<Vec<String>, DiskError> {
        self.storage().engine().quarantined_files()
    }

    /// Returns the names of all files that are kept for an operator: the corrupt ones, and those that
    /// may hold records which the cluster lacks. The node never deletes them.
    ///
    /// # Errors
    ///
    /// Fails if the disk's files cannot be listed.
    pub fn set_aside_files(&self) -> Result<Vec<String>, DiskError> {
        self.storage().engine().set_aside_files()
    }

    /// Describes the damaged files that [`Node::recover`] has found and that need no resync. A driver
    /// should log these.
    #[must_use]
    pub fn startup_warnings(&self) -> &[String] {
        self.recovery.startup_warnings()
    }

    /// Returns whether this node has restarted, and waits for its peers to confirm that its disk is
    /// not an older copy. It serves nothing meanwhile, for two seconds at most.
    #[must_use]
    pub const fn is_verifying(&self) -> bool {
        self.recovery.is_verifying()
    }

    /// Returns whether this node has lost data that it has yet to fetch from its peers.
    #[doc(hidden)]
    #[must_use]
    pub fn needs_resync(&self) -> bool {
        self.damage().needs_resync()
    }

    /// Returns why this node cannot read one of its files, and the ranges for which it may therefore
    /// decline requests. It keeps the file, and recovers by itself once the cause is gone.
    #[must_use]
    pub fn read_failure(&self) -> Option<(&DiskError, &RangeSet)> {
        let failure = self.replica.read_failure()?;
        Some((&failure.error, &failure.ranges))
    }

    /// Returns what recoveries and removals may have lost, until an operator
    /// [accepts it](crate::store::AdminCommand::AcceptDataLoss).
    #[must_use]
    #[doc(hidden)]
    pub const fn possible_loss(&self) -> Option<&PossibleLoss> {
        self.recovery.possible_loss()
    }

    /// Starts the node, after verifying its disk if it has run before.
    pub(super) fn verify_and_start(&mut self, out: &mut Outbox<'_>) {
        self.started_at = out.now;
        // `with_recovery` starts the node when the verification ends.
        self.with_recovery(out, |recovery, cx, out| recovery.verify(cx, out));
    }

    /// Lends the other components to recovery for one call. If that ends the verification, starts the node.
    pub(super) fn with_recovery<T>(
        &mut self,
        out: &mut Outbox<'_>,
        call: impl FnOnce(&mut Recovery, &mut Context<'_, D>, &mut Outbox<'_>) -> T,
    ) -> T {
        let mut cx = Context {
            id: self.id,
            unix_time: self.unix_time(out.now),
            expiry_clock: self.expiry_clock(out.now),
            reported_peers: &self.reported_peers,
            replica: &mut self.replica,
            membership: &mut self.membership,
        };
        let result = call(&mut self.recovery, &mut cx, out);
        if let Some(held) = self.recovery.take_released_inputs() {
            self.start_verified(held, out);
        }
        result
    }

    fn start_verified(&mut self, held: Vec<Input>, out: &mut Outbox<'_>) {
        self.start(out);
        // The node has missed the writes of its downtime, and periodic anti-entropy could take
        // minutes.
        self.request_repair(out);
        for input in held {
            // This finishes the start or the previous input. The caller finishes the last one.
            self.finish_input(out);
            self.dispatch(input, out);
        }
    }
}
