//! The corrupt files and malformed records that a replica has yet to remove.
//!
//! Each is queued once, when it is found, and taken after the sync that journals the corruption. If the
//! disk is full, a file is retried with exponential backoff, because each attempt costs as much as
//! copying it.

use std::time::Duration;

use crate::ring::hash::Token;
use crate::sorted::SortedSet;
use crate::time::{Instant, doubled};

use super::DISK_FULL_RETRY_INTERVAL;

/// Maximum doublings of the backoff, which reaches over an hour.
const DOUBLINGS_MAX: u32 = 12;

#[derive(Clone, Debug, Default)]
pub(super) struct SalvageQueue {
    files: SortedSet<String>,
    /// The tokens of malformed records.
    tokens: SortedSet<Token>,
    /// The number of attempts that failed on a full disk.
    failures: u32,
    /// When to retry. Set on the sync after a failure, so the attempt's own duration is excluded.
    retry_at: Option<Instant>,
    /// Whether the next disk timer should continue a salvage.
    is_paused: bool,
}

impl SalvageQueue {
    pub(super) fn is_empty(&self) -> bool {
        self.files.is_empty() && self.tokens.is_empty()
    }

    pub(super) fn has_files(&self) -> bool {
        !self.files.is_empty()
    }

    pub(super) fn has_file(&self, file: &str) -> bool {
        self.files.contains(file)
    }

    /// Returns `false` if the file was queued already.
    pub(super) fn add_file(&mut self, file: String) -> bool {
        self.files.insert(file)
    }

    /// Returns `false` if the token was queued already.
    pub(super) fn add_token(&mut self, token: Token) -> bool {
        self.tokens.insert(token)
    }

    /// Starts an attempt by taking all files, or none during the backoff.
    pub(super) fn take_due_files(&mut self, now: Instant) -> SortedSet<String> {
        let backoff = match self.failures {
            0 => Duration::ZERO,
            failures => doubled(DISK_FULL_RETRY_INTERVAL, failures.min(DOUBLINGS_MAX)),
        };
        if now < *self.retry_at.get_or_insert(now + backoff) {
            return SortedSet::new();
        }
        std::mem::take(&mut self.files)
    }

    /// Puts back the files that need further slices.
    pub(super) fn pause(&mut self, files: impl Iterator<Item = String>) {
        self.files.extend(files);
        self.is_paused = true;
    }

    /// Returns whether the salvage was paused, which it no longer is.
    pub(super) fn resume(&mut self) -> bool {
        std::mem::take(&mut self.is_paused)
    }

    /// Puts back a file that the disk had no room to rewrite, and doubles the backoff.
    pub(super) fn back_off(&mut self, file: String) {
        self.files.insert(file);
        self.failures += 1;
        self.retry_at = None;
    }

    /// Ends an attempt, and also the backoff if no file was put back.
    pub(super) fn finish_attempt(&mut self) {
        if self.files.is_empty() {
            self.failures = 0;
            self.retry_at = None;
        }
    }

    pub(super) fn take_tokens(&mut self) -> SortedSet<Token> {
        std::mem::take(&mut self.tokens)
    }
}
