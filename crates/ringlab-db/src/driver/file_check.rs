//! Notices that another program has deleted, replaced or truncated a running node's files. In one process it
//! has probably done so to every replica, and the node's open files and memory are the last copy.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use ringlab_disk::directory::Tampering;

use super::Node;

const INTERVAL: Duration = Duration::from_millis(250);
/// The pause after a file could not be written again, which may be large.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

pub(super) struct FileCheck {
    next: Instant,
    /// The logs that were truncated at the last check.
    truncated: BTreeSet<String>,
}

impl FileCheck {
    pub(super) fn new() -> Self {
        Self {
            next: Instant::now(),
            truncated: BTreeSet::new(),
        }
    }

    pub(super) fn is_due(&self) -> bool {
        Instant::now() >= self.next
    }

    /// Restores deleted files. Returns whether a log has been truncated since the last check, so that
    /// the node must write what it has in memory to new files.
    pub(super) fn run(&mut self, node: &Node) -> bool {
        const ADVICE: &str = "exclude the data directory from cleanup jobs";
        let known = std::mem::take(&mut self.truncated);
        let mut pause = INTERVAL;
        for (file, tampering) in node.storage().engine().disk().restore_files() {
            match tampering {
                Tampering::Restored => {
                    tracing::warn!(
                        file,
                        "restored a file that was deleted or changed; {ADVICE}"
                    );
                }
                Tampering::Deleted(error) => {
                    tracing::error!(file, %error, "cannot restore a file that was deleted or changed; {ADVICE}");
                    pause = RETRY_INTERVAL;
                }
                Tampering::Truncated => {
                    if !known.contains(&file) {
                        tracing::warn!(
                            file,
                            "a file was truncated or overwritten; saving it from memory; {ADVICE}"
                        );
                    }
                    self.truncated.insert(file);
                }
                _ => {}
            }
        }
        self.next = Instant::now() + pause;
        !self.truncated.is_subset(&known)
    }
}
