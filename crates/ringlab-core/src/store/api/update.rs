//! The rounds of an increment or a touch: read the key, write it on the condition that it is unchanged,
//! and start again if it has changed. A failed condition stored nothing, so nothing is applied twice.

use super::{
    ApiError, ApiResult, Code, Counted, Increment, Operation, Quorum, Touch, Versions, Written,
};

/// An increment or a touch in progress.
///
/// The driver carries out [`operation`](Self::operation) and passes on the answer, until there is no
/// operation left or a method fails. If a read fails, so has the update.
#[derive(Clone, Debug)]
pub struct Update {
    change: Change,
    operation: Option<Operation>,
    /// The number of writes whose condition has failed.
    failures: u32,
    /// What each increment comes to, given the latest read.
    sums: Vec<ApiResult<i64>>,
    expires_at: Option<u64>,
}

/// What an [`Update`] does to its key.
#[derive(Clone, Debug)]
pub enum Change {
    /// One or more increments of one key and quorum, in order.
    Increments(Vec<Increment>),
    /// A touch.
    Touch(Touch),
}

impl From<Increment> for Change {
    fn from(increment: Increment) -> Self {
        Self::Increments(vec![increment])
    }
}

impl Change {
    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        match self {
            Self::Increments(increments) => increments[0].key(),
            Self::Touch(touch) => touch.key(),
        }
    }

    /// The request's own quorums apply only to the write, whose condition decides.
    fn read(&self) -> Operation {
        Operation::Read(self.key().to_vec(), Quorum::default())
    }
}

impl Update {
    /// The number of rounds after which an update fails with [`Self::contended`].
    pub const ATTEMPTS_MAX: u32 = crate::limits::UPDATE_ATTEMPTS;

    /// Starts increments of one key and quorum, which apply in this order and share one write.
    ///
    /// # Panics
    ///
    /// Panics if there are none.
    #[must_use]
    pub fn increments(increments: Vec<Increment>) -> Self {
        Self::new(Change::Increments(increments))
    }

    /// Starts a touch.
    #[must_use]
    pub fn touch(touch: Touch) -> Self {
        Self::new(Change::Touch(touch))
    }

    /// Starts a change.
    #[must_use]
    pub fn new(change: Change) -> Self {
        Self {
            operation: Some(change.read()),
            change,
            failures: 0,
            sums: Vec::new(),
            expires_at: None,
        }
    }

    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        self.change.key()
    }

    /// Returns what to ask the store next, or `None` once the update has finished.
    #[must_use]
    pub const fn operation(&self) -> Option<&Operation> {
        self.operation.as_ref()
    }

    /// Takes the answer to a read.
    ///
    /// # Errors
    ///
    /// Fails if the change does not apply to what the key holds.
    pub fn on_read(&mut self, found: &Versions) -> ApiResult<()> {
        let write = match &self.change {
            Change::Increments(increments) => {
                let (write, sums) = Increment::apply_all(increments, found)?;
                self.sums = sums;
                write
            }
            Change::Touch(touch) => touch.apply(found)?,
        };
        self.operation = write.map(Operation::Write);
        Ok(())
    }

    /// Takes the answer to a write.
    ///
    /// # Errors
    ///
    /// Fails if the write did for any reason but its condition, or if this was the last attempt.
    pub fn on_write(&mut self, written: ApiResult<Written>) -> ApiResult<()> {
        self.operation = None;
        match written {
            Err(error) if error.code == Code::PreconditionFailed => {
                self.failures += 1;
                if self.failures == Self::ATTEMPTS_MAX {
                    return Err(Self::contended());
                }
                self.operation = Some(self.change.read());
            }
            written => self.expires_at = written?.expires_at,
        }
        Ok(())
    }

    /// Returns the deadline that a finished update has stored. A touch has none only if its key is
    /// missing.
    #[must_use]
    pub const fn expires_at(&self) -> Option<u64> {
        self.expires_at
    }

    /// Returns the result of each increment of a finished update.
    #[must_use]
    pub fn into_counts(self) -> Vec<ApiResult<Counted>> {
        Counted::from_sums(self.sums, self.expires_at)
    }

    /// Returns the error of an update whose every attempt lost against another write.
    #[must_use]
    pub fn contended() -> ApiError {
        Code::Overloaded.error("other writes kept changing the key; try again later")
    }
}
