//! Checkers for the store's invariants.
//!
//! Checkers observe events and node state but never modify them, so they do not affect a run.

mod accepted_losses;
mod acknowledged;
mod api;
mod bounds;
mod clean_reads;
mod anti_entropy;
mod detector;
mod exceptions;
mod expiry;
mod hints;
mod layouts;
mod listing;
mod liveness;
mod lost_updates;
mod monotonic_reads;
mod ownership;
mod refusals;
mod regular_reads;
mod sets;
mod siblings;
mod targets;
mod versions;

use std::collections::BTreeSet;
use std::fmt;

use ringlab_core::internal::protocol::Placement;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::time::Instant;
use ringlab_sim::internal::world::cluster::Node;

use crate::oracle::{KeyHistory, Oracle};
use crate::settings_bounds::SettingsBounds;
use crate::workload::Users;
use ringlab_sim::internal::world::cluster::{Cluster, Observed};

pub use self::exceptions::Exception;
pub(crate) use accepted_losses::AcceptedLosses;
pub(crate) use api::{ApiChecker, Checked};
#[doc(hidden)]
pub use lost_updates::PAIRS_MAX;
#[doc(hidden)]
pub use ownership::ownership_violation;

/// Maximum number of violations recorded per invariant and run. More would be repetitive.
const VIOLATIONS_MAX: usize = 5;

/// An invariant of the store. Labels such as D1 refer to the list in `INVARIANTS.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    /// D1: at an acknowledgement, W nodes have the write on disk.
    AcknowledgedIsStored,
    /// D3: a write is acknowledged only after W nodes have confirmed it.
    NoEarlyAnswer,
    /// D4: a rejected write is never stored.
    RefusedIsNotStored,
    /// C1: an acknowledged write survives until another write supersedes it.
    NoLostUpdate,
    /// C2: a superseded write does not remain as a sibling.
    NoFalseSibling,
    /// C3: read-modify-write clients create at most one sibling each.
    NoSiblingExplosion,
    /// C4: a dot is never assigned twice.
    DotsAreUnique,
    /// Q4 and Q6: every returned version has the value and context that a client wrote.
    ToldAsWritten,
    /// C7: deleted values are not resurrected.
    DeletedStaysDeleted,
    /// Every acknowledged element of a set is in it at the end.
    SetsAreWhole,
    /// Q1: a get sees every write acknowledged before it started. Q3 is the sloppy quorum variant.
    RegularReads,
    /// Q2: with blocking read repair, a read never returns older data than an earlier read.
    MonotonicReads,
    /// Q5: a read of identical replicas triggers no repair.
    CleanReadsWriteNothing,
    /// H1: the replies in a quorum come from distinct nodes.
    CountedOnce,
    /// H2: no hints remain at the end of a run.
    HintsEnd,
    /// H3: a hint is confirmed only after it is stored.
    HintsAreStored,
    /// H4: hint delivery respects the per-round limit.
    HintsAreBounded,
    /// M1: all nodes converge on one layout, in which removed nodes own nothing.
    ViewsAgree,
    /// M3: each node ends up holding only what it owns, with accurate load counters and index.
    HeldIsOwned,
    /// M4: layout changes do not overlap, and each one terminates.
    OneChangeAtATime,
    /// M5: failure detection never changes ownership, and a node does not blame peers for its own
    /// pause.
    BeliefsChangeNothing,
    /// A7: anti-entropy finds no differences between converged replicas.
    RepairsEnd,
    /// L1: once all faults are healed, every request succeeds.
    RequestsSucceed,
    /// L2: once all faults are healed, all pending work completes.
    EverythingEnds,
    /// L3: all queues are bounded.
    QueuesAreBounded,
}

impl Check {
    /// All invariants.
    pub const ALL: [Self; 25] = [
        Self::AcknowledgedIsStored,
        Self::NoEarlyAnswer,
        Self::RefusedIsNotStored,
        Self::NoLostUpdate,
        Self::NoFalseSibling,
        Self::NoSiblingExplosion,
        Self::DotsAreUnique,
        Self::ToldAsWritten,
        Self::DeletedStaysDeleted,
        Self::SetsAreWhole,
        Self::RegularReads,
        Self::MonotonicReads,
        Self::CleanReadsWriteNothing,
        Self::CountedOnce,
        Self::HintsEnd,
        Self::HintsAreStored,
        Self::HintsAreBounded,
        Self::ViewsAgree,
        Self::HeldIsOwned,
        Self::OneChangeAtATime,
        Self::BeliefsChangeNothing,
        Self::RepairsEnd,
        Self::RequestsSucceed,
        Self::EverythingEnds,
        Self::QueuesAreBounded,
    ];
}

/// A broken invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The violated invariant.
    pub check: Check,
    /// When the violation was detected.
    pub at: Instant,
    /// A description of the evidence.
    pub what: String,
}

/// Collects the violations of a run.
#[derive(Clone, Debug, Default)]
pub struct Violations {
    violations: Vec<Violation>,
    /// In a run that may lose data, the signs of a loss so far. They become violations unless the
    /// store warns of that loss.
    losses: Option<Vec<(MissingWrite, Violation)>>,
    exceptions: BTreeSet<Exception>,
}

/// The write whose loss would explain a violation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MissingWrite {
    token: Token,
    began: Instant,
}

impl MissingWrite {
    fn new(key: &Key, began: Instant) -> Self {
        let token = key.token();
        Self { token, began }
    }
}

/// A read-only view of a run for checkers.
#[derive(Clone, Copy)]
pub struct CheckContext<'a> {
    /// The simulated cluster.
    pub cluster: &'a Cluster,
    /// The model of expected results.
    pub oracle: &'a Oracle,
    /// The simulated users and their completed operations.
    pub users: &'a Users,
    /// The range of settings that any node may be using.
    pub chosen: &'a SettingsBounds,
    /// The node whose disk lost synced data, until anti-entropy has repaired it.
    ///
    /// The node cannot detect the loss, which looks like a log truncated by a crash. Reads that
    /// involve it may therefore be neither regular nor monotonic. All other invariants still hold,
    /// because another copy exists.
    pub lost_by: Option<NodeId>,
    /// Whether an operator has requested a layout change.
    pub layout_changes: bool,
    /// When all faults ended, if they have.
    pub healed: Option<Instant>,
    /// Whether anti-entropy has run long enough for all replicas to converge.
    pub is_equal: bool,
}

/// Checks one invariant, or several that depend on the same observations.
pub trait Invariant {
    /// Handles an observation. The context shows the state after the step that produced it.
    fn observe(
        &mut self,
        _observation: &Observed,
        _context: &CheckContext<'_>,
        _violations: &mut Violations,
    ) {
    }

    /// Checks the final state, once the cluster is quiescent.
    fn finish(&mut self, _context: &CheckContext<'_>, _violations: &mut Violations) {}
}

/// How far the nodes' clocks can be trusted throughout a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clocks {
    /// Every clock is right.
    Exact,
    /// One wall clock may be wrong by more than the nodes tolerate. The others are exact.
    OneWrong,
    /// Any may be off by less than the nodes notice.
    Inexact,
}

/// Creates one instance of every checker.
#[must_use]
pub fn invariants(clocks: Clocks) -> Vec<Box<dyn Invariant>> {
    vec![
        Box::new(acknowledged::Acknowledged::default()),
        Box::new(bounds::Bounds),
        Box::new(clean_reads::CleanReads::default()),
        Box::new(anti_entropy::AntiEntropy::default()),
        Box::new(detector::Detector::default()),
        Box::new(expiry::Expiry::new(clocks != Clocks::Inexact)),
        Box::new(hints::HintsStored::default()),
        Box::new(layouts::Layouts::default()),
        Box::new(listing::OrderedListing::default()),
        Box::new(liveness::Liveness),
        Box::new(lost_updates::LostUpdates),
        Box::new(monotonic_reads::MonotonicReads::default()),
        Box::new(ownership::Ownership),
        Box::new(refusals::Refusals::default()),
        Box::new(regular_reads::RegularReads::default()),
        Box::new(sets::Sets),
        Box::new(siblings::SiblingsBound),
        Box::new(targets::Targets),
        Box::new(versions::Versions::new(clocks == Clocks::Exact)),
    ]
}

impl Violations {
    /// Records a violation, unless the limit for its invariant has been reached.
    pub fn report(&mut self, check: Check, at: Instant, message: String) {
        let same = self
            .violations
            .iter()
            .filter(|violation| violation.check == check);
        if same.count() < VIOLATIONS_MAX {
            self.violations.push(Violation {
                check,
                at,
                what: message,
            });
        }
    }

    /// Creates a collection for a run that may lose data.
    pub(crate) fn expecting_losses() -> Self {
        Self {
            losses: Some(Vec::new()),
            ..Self::default()
        }
    }

    /// Records that the run has used `exception`.
    pub(crate) fn excuse(&mut self, exception: Exception) {
        self.exceptions.insert(exception);
    }

    pub(crate) const fn exceptions(&self) -> &BTreeSet<Exception> {
        &self.exceptions
    }

    /// Records a violation that the loss of `write` would explain.
    pub(crate) fn report_loss(
        &mut self,
        check: Check,
        write: MissingWrite,
        at: Instant,
        what: String,
    ) {
        match &mut self.losses {
            Some(losses) => losses.push((write, Violation { check, at, what })),
            None => self.report(check, at, what),
        }
    }

    /// Reports each lost write as a violation, unless a data-loss warning covers its key and its time.
    /// This is invariant D5 in `INVARIANTS.md`.
    pub(crate) fn reject_silent_losses(&mut self, warned: &AcceptedLosses) {
        for (write, Violation { check, at, what }) in self.losses.take().into_iter().flatten() {
            let reason = match warned.before(write.token) {
                Some(before) if write.began < before => {
                    self.excuse(Exception::AcceptedLoss);
                    continue;
                }
                Some(_) => "the reported loss is of earlier writes",
                None => "no loss was reported",
            };
            self.report(check, at, format!("{what}, and {reason}"));
        }
    }

    /// Returns the violations in order of detection.
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }
}

impl CheckContext<'_> {
    /// Returns the current simulated time.
    #[must_use]
    pub fn now(&self) -> Instant {
        self.cluster.now()
    }

    /// Identifies the write of `key` with this index in its history.
    fn write(&self, key: &Key, index: usize) -> MissingWrite {
        let history = self.oracle.history(key);
        let id = history.and_then(|history| history.writes()[index].request);
        let request = id.and_then(|id| self.oracle.request(id));
        MissingWrite::new(key, request.map_or(Instant::ZERO, |request| request.began))
    }

    /// Identifies the first write that superseded the one with this index, or else that one itself.
    fn successor(&self, key: &Key, index: usize) -> MissingWrite {
        let writes = self.oracle.history(key).map_or(&[][..], KeyHistory::writes);
        let first = writes
            .iter()
            .position(|write| write.replaced.contains(index));
        self.write(key, first.unwrap_or(index))
    }

    /// Returns one node's placement, which is the cluster's placement once all nodes agree.
    #[must_use]
    pub fn placement(&self) -> Option<&Placement> {
        self.layouts().next().map(Layout::placement)
    }

    /// Returns the layout of every node that has one.
    pub fn layouts(&self) -> impl Iterator<Item = &Layout> {
        self.cluster.nodes().filter_map(Node::layout)
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = self
            .at
            .since(ringlab_sim::internal::world::origin::START_TIME);
        write!(f, "{:?} after {at:?}: {}", self.check, self.what)
    }
}
