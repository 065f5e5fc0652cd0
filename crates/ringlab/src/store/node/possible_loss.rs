//! Tracks where a recovery may have lost acknowledged writes, until an operator accepts the loss.
//!
//! The record is a text file of its own, so that it survives the loss of the journal. It has a Unix
//! time in seconds, and then the bounds of one token range per line:
//!
//! ```text
//! before 1800000000
//! 0000000000000010 00000000000000ff
//! ```

use std::time::Duration;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::{Disk, DiskError, replace_file};
use crate::time::Instant;

use super::Node;

const FILE: &str = "possible-loss";

/// Where and when acknowledged puts and deletes may have been undone. The ranges are served.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PossibleLoss {
    /// The ranges in which keys may be missing, outdated or back after a delete.
    pub ranges: RangeSet,
    /// Only writes before this Unix time are affected. `None` if the record of it is corrupt.
    pub before: Option<Duration>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct LossRecord {
    loss: Option<PossibleLoss>,
    is_unsaved: bool,
}

impl LossRecord {
    /// Reads the record. A corrupt one stands for the whole ring.
    pub(super) fn read(disk: &impl Disk) -> Result<Self, DiskError> {
        let bytes = match disk.read_all(FILE) {
            Err(DiskError::Missing { .. }) => return Ok(Self::default()),
            read => read?,
        };
        let loss = decode(&String::from_utf8_lossy(&bytes)).unwrap_or_else(|| PossibleLoss {
            ranges: RangeSet::default().complement(),
            before: None,
        });
        Ok(Self {
            loss: Some(loss),
            is_unsaved: false,
        })
    }
}

impl<D: Disk> Node<D> {
    /// Returns what this node's recoveries may have lost, until an operator
    /// [accepts it](crate::store::AdminCommand::AcceptDataLoss). Only a node above level 1 notices.
    #[must_use]
    pub const fn possible_loss(&self) -> Option<&PossibleLoss> {
        self.loss_record.loss.as_ref()
    }

    /// Adds `ranges` to the possible loss. [`Self::save_possible_loss`] makes that durable.
    pub(super) fn note_possible_loss(&mut self, ranges: &RangeSet, now: Instant) {
        if ranges.is_empty() {
            return;
        }
        let earlier = self.loss_record.loss.take().map(|loss| loss.ranges);
        let seconds = self.expiry_clock(now) / 1000 + 1;
        self.loss_record = LossRecord {
            loss: Some(PossibleLoss {
                ranges: earlier.unwrap_or_default().union(ranges),
                before: Some(Duration::from_secs(seconds)),
            }),
            is_unsaved: true,
        };
    }

    /// Returns whether the possible loss, if there is one, is now on disk.
    pub(super) fn save_possible_loss(&mut self) -> bool {
        let record = &mut self.loss_record;
        if let Some(loss) = record.loss.as_ref().filter(|_| record.is_unsaved) {
            let disk = self.replica.storage_mut().engine_mut().disk_mut();
            record.is_unsaved = replace_file(disk, FILE, encode(loss).as_bytes()).is_err();
        }
        !record.is_unsaved
    }

    /// Forgets the possible loss, unless its file cannot be deleted.
    pub(super) fn forget_possible_loss(&mut self) {
        let disk = self.replica.storage_mut().engine_mut().disk_mut();
        if self.loss_record.loss.is_some()
            && matches!(disk.delete(FILE), Ok(()) | Err(DiskError::Missing { .. }))
        {
            self.loss_record = LossRecord::default();
        }
    }
}

fn encode(loss: &PossibleLoss) -> String {
    let mut text = format!("before {}\n", loss.before.unwrap_or_default().as_secs());
    for TokenRange { after, to } in loss.ranges.ranges() {
        text += &format!("{:016x} {:016x}\n", after.0, to.0);
    }
    text
}

fn decode(text: &str) -> Option<PossibleLoss> {
    let mut lines = text.lines();
    let seconds: u32 = lines.next()?.strip_prefix("before ")?.parse().ok()?;
    let token = |hex| u64::from_str_radix(hex, 16).ok().map(Token);
    let ranges = lines.map(|line| {
        let (after, to) = line.split_once(' ')?;
        let (after, to) = (token(after)?, token(to)?);
        Some(TokenRange { after, to })
    });
    let loss = PossibleLoss {
        ranges: ranges.collect::<Option<RangeSet>>()?,
        before: Some(Duration::from_secs(seconds.into())),
    };
    (!loss.ranges.is_empty() && encode(&loss) == text).then_some(loss)
}
