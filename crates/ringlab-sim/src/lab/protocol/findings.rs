//! Searches a test's history for the requests that often explain a failure.
//!
//! The history does not show what the application meant, so a finding is only a suspect.

use std::collections::BTreeMap;

use super::{Abandonment, ClientFault, OperationKind, OperationSummary, TestHistory};

/// How many keys' last reads stand for what the test checked.
const FINAL_READS_MAX: usize = 3;
/// A write still counts as the retry of a failed one if the client wrote other keys at most this many times
/// in between. A client that repeats a change of two keys does that.
const WRITES_BEFORE_RETRY_MAX: u32 = 2;
/// The first [rank](TestHistory::rank) of the findings that are usually harmless.
const HARMLESS: u8 = 4;

/// Something suspicious about one request. Operations are given by their numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// A plain write replaced a version that its client's last read of the key did not include. If the value
    /// was computed from that read, the other write's change is gone.
    LostUpdate {
        /// The client's last read.
        read: u32,
        /// The write that the read did not include.
        lost: u32,
        /// The write that replaced it.
        write: u32,
    },
    /// After a write that failed but took effect, its client made the same write again, or read the key and
    /// wrote it again.
    AppliedAgain {
        /// The write that failed.
        failed: u32,
        /// The read between the two, if the second write has another value.
        read: Option<u32>,
        /// The second write.
        write: u32,
    },
    /// A read returned an older value than one that a client had already seen when the read began.
    WentBack {
        /// The request that read or wrote the newer value.
        witness: u32,
        /// The write of the newer value.
        missed: u32,
        /// The read that lacks it.
        read: u32,
    },
    /// A client crashed, and this was the last of its writes to take effect.
    LastBeforeCrash {
        /// The write.
        write: u32,
        /// The crash's index among the faults.
        crash: usize,
    },
    /// This write failed for its client, but took effect.
    TookEffect(u32),
}

impl Finding {
    /// Returns the request that it marks.
    #[must_use]
    pub const fn request(&self) -> u32 {
        match *self {
            Self::LostUpdate { write, .. }
            | Self::AppliedAgain { write, .. }
            | Self::LastBeforeCrash { write, .. }
            | Self::TookEffect(write) => write,
            Self::WentBack { read, .. } => read,
        }
    }
}

impl TestHistory {
    /// Returns the findings in the order of their requests. Those of one request begin with the gravest.
    #[must_use]
    pub fn findings(&self) -> Vec<Finding> {
        let mut findings = self.last_writes_before_crashes();
        // Each client's latest write of each key, if that failed but took effect, and its count of writes then.
        let mut uncertain = BTreeMap::new();
        let mut write_counts = BTreeMap::new();
        for operation in &self.operations {
            let (number, writer) = (operation.number, (&operation.client, operation.key_id));
            if let (Some(read), Some(&lost)) = (operation.last_read, operation.lost.first()) {
                let write = number;
                findings.push(Finding::LostUpdate { read, lost, write });
            }
            if let Some((witness, missed)) = operation.missed.filter(|_| !operation.has_failed()) {
                let read = number;
                findings.push(Finding::WentBack {
                    witness,
                    missed,
                    read,
                });
            }
            if !operation.took_effect() {
                continue;
            }
            let writes: &mut u32 = write_counts.entry(&operation.client).or_default();
            if let Some((failed, earlier)) = uncertain.remove(&writer)
                && *writes - earlier <= WRITES_BEFORE_RETRY_MAX
            {
                findings.extend(self.repetition(failed, operation));
            }
            *writes += 1;
            if operation.has_failed() {
                uncertain.insert(writer, (operation, *writes));
                // A client that has crashed saw no failure.
                if operation.abandonment != Some(Abandonment::Crashed) {
                    findings.push(Finding::TookEffect(number));
                }
            }
        }
        findings.sort_by_key(|finding| (finding.request(), self.rank(finding)));
        findings
    }

    /// Returns the request that most likely went wrong: the one whose error ended the test, a marked one, or
    /// else the last write.
    #[must_use]
    pub fn likely_cause(&self, findings: &[Finding]) -> Option<u32> {
        let blamed = self.failure.as_ref().and_then(|failure| failure.operation);
        let blamed =
            blamed.and_then(|number| self.operations.get((number as usize).checked_sub(1)?));
        let thrown = blamed.filter(|it| it.has_failed());
        let checked = self.final_reads(0);
        let marked = findings.iter().min_by_key(|finding| {
            let key = self.operation(finding.request()).key_id;
            let is_checked = checked.iter().any(|read| read.key_id == key);
            let rank = self.rank(finding);
            (rank >= HARMLESS, !is_checked, rank)
        });
        let last_write = self.operations.iter().rfind(|it| it.kind.is_write());
        (thrown.map(|it| it.number))
            .or_else(|| marked.map(Finding::request))
            .or_else(|| Some(last_write.or(self.operations.last())?.number))
    }

    /// Returns the last successful reads of a few keys, among the operations after this number. They are what
    /// a test usually checks.
    #[must_use]
    pub fn final_reads(&self, after: u32) -> Vec<&OperationSummary> {
        let mut reads: Vec<&OperationSummary> = Vec::new();
        for operation in self.operations[after as usize..].iter().rev() {
            let is_read = !operation.kind.is_write() && !operation.is_unchanged;
            let was_received = operation.ended.is_some() && !operation.has_failed();
            if is_read && was_received && reads.iter().all(|it| it.key_id != operation.key_id) {
                reads.insert(0, operation);
            }
            if reads.len() == FINAL_READS_MAX {
                break;
            }
        }
        reads
    }

    /// Orders the findings by how often they are the cause of a failure.
    fn rank(&self, finding: &Finding) -> u8 {
        match *finding {
            // A put or a delete that replaces only its own first attempt changes nothing.
            Finding::AppliedAgain {
                failed,
                read: None,
                write,
            } if self.operation(write).kind != OperationKind::Increment
                && self
                    .operation(write)
                    .replaced
                    .iter()
                    .all(|&it| it == failed) =>
            {
                HARMLESS + 1
            }
            Finding::AppliedAgain { .. } => 0,
            Finding::LostUpdate { .. } => 1,
            Finding::WentBack { .. } => 2,
            Finding::LastBeforeCrash { .. } => 3,
            Finding::TookEffect(_) => HARMLESS,
        }
    }

    /// Judges whether `write` repeats `failed`, its client's previous write of the key to take effect.
    fn repetition(&self, failed: &OperationSummary, write: &OperationSummary) -> Option<Finding> {
        let ended = failed.ended.filter(|&ended| ended <= write.sent)?;
        let is_same = (failed.kind, &failed.value, failed.value_hash)
            == (write.kind, &write.value, write.value_hash);
        let is_put = [failed.kind, write.kind] == [OperationKind::Put; 2];
        let read = (write.last_read)
            .filter(|&read| is_put && !is_same && self.operation(read).sent >= ended);
        (is_same || read.is_some()).then_some(Finding::AppliedAgain {
            failed: failed.number,
            read,
            write: write.number,
        })
    }

    fn last_writes_before_crashes(&self) -> Vec<Finding> {
        let mut previous_crashes = BTreeMap::new();
        let crashes = self.faults.iter().enumerate();
        let findings = crashes.filter_map(|(crash, fault)| {
            let (client, ClientFault::Crash { .. }) = fault.client.as_ref()? else {
                return None;
            };
            let since = previous_crashes.insert(client, fault.after).unwrap_or(0);
            let mut operations = self.operations[since as usize..fault.after as usize].iter();
            let write = operations.rfind(|it| it.client == *client && it.took_effect())?;
            let write = write.number;
            Some(Finding::LastBeforeCrash { write, crash })
        });
        findings.collect()
    }
}
