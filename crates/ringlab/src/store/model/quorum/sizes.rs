//! N, R and W as an operator or a request chooses them, and what follows from the three numbers
//! alone. It knows no node.

use std::fmt;

use crate::ring::{REPLICAS_MAX, Replication};

/// How many nodes hold a key and how many of their replies are enough: a part of every layout
/// version, so that a change of it is carried out like one of the nodes.
///
/// ```
/// use ringlab::store::model::quorum::{Sizes, SizesError};
/// use ringlab::ring::{Replication, Spread};
/// let replication = Replication { n: 3, spread: Spread::Any };
/// let sizes = Sizes { replication, r: 1, w: 3 };
/// assert!(sizes.check().is_ok() && sizes.intersect());
/// let too_many = Sizes { r: 4, ..sizes };
/// assert_eq!(too_many.check(), Err(SizesError::R { asked: 4, most: 3 }));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Sizes {
    /// N, and how the replicas are spread.
    pub replication: Replication,
    /// Replies that a read waits for; where fewer nodes hold a key, all of them.
    pub r: u32,
    /// Acknowledgements that a write waits for; where fewer nodes hold a key, all of them.
    pub w: u32,
}

/// Which of N, R and W is out of its bounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum SizesError {
    /// N.
    N {
        /// What is asked for.
        asked: u32,
        /// The most there can be.
        most: u32,
    },
    /// R.
    R {
        /// What is asked for.
        asked: u32,
        /// N.
        most: u32,
    },
    /// W.
    W {
        /// What is asked for.
        asked: u32,
        /// N.
        most: u32,
    },
}

impl Sizes {
    /// Makes sure that N is 1 to [`REPLICAS_MAX`], and R and W are 1 to N.
    ///
    /// ```
    /// use ringlab::store::model::settings::Settings;
    /// let mut sizes = Settings::DEFAULT.sizes();
    /// assert!(sizes.check().is_ok());
    /// sizes.r = 0;
    /// assert_eq!(sizes.check().unwrap_err().to_string(), "R: 0 is asked for; 1 to N = 3 can be");
    /// ```
    ///
    /// # Errors
    ///
    /// [`SizesError`]: the first of them that is not.
    pub const fn check(&self) -> Result<(), SizesError> {
        let (n, most) = (self.replication.n, REPLICAS_MAX as u32);
        if n == 0 || n > most {
            Err(SizesError::N { asked: n, most })
        } else if self.r == 0 || self.r > n {
            Err(SizesError::R {
                asked: self.r,
                most: n,
            })
        } else if self.w == 0 || self.w > n {
            Err(SizesError::W {
                asked: self.w,
                most: n,
            })
        } else {
            Ok(())
        }
    }

    /// The same where only so many nodes store.
    ///
    /// ```
    /// use ringlab::store::model::settings::Settings;
    /// let of_two = Settings::DEFAULT.sizes().among(2);
    /// assert_eq!((of_two.replication.n, of_two.r, of_two.w), (2, 2, 2));
    /// ```
    #[must_use]
    pub fn among(mut self, nodes: usize) -> Self {
        let n = (self.replication.nodes_wanted() as u32).min(nodes as u32);
        self.replication.n = n;
        self.r = self.r.min(n).max(1);
        self.w = self.w.min(n).max(1);
        self
    }

    /// Whether every read meets every write: R + W > N.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Sizes, store::model::settings::Settings};
    /// let sizes = Settings::DEFAULT.sizes();
    /// assert!(sizes.intersect());
    /// assert!(!Sizes { r: 1, ..sizes }.intersect());
    /// ```
    #[must_use]
    pub const fn intersect(&self) -> bool {
        self.r + self.w > self.replication.n
    }

    /// Whether reads by `self` meet all writes that reads by `before` met, once those who take the
    /// place of others have copies of what these had; see [`crate::store::protocol::layout`]. How many have a write
    /// follows from R: W may have been lower when it was acknowledged. Where reads by `self` meet no
    /// writes anyway, nothing is promised. Both as they are [`among`](Self::among) their nodes.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Sizes, store::model::settings::Settings};
    /// let before = Settings::DEFAULT.sizes();
    /// assert!(before.meet_writes_of(&before));
    /// // All were to have what two of three have acknowledged.
    /// assert!(!Sizes { r: 1, w: 3, ..before }.meet_writes_of(&before));
    /// // The same when W was raised first.
    /// let raised = Sizes { w: 3, ..before };
    /// assert!(raised.meet_writes_of(&before) && !Sizes { r: 1, ..raised }.meet_writes_of(&raised));
    /// ```
    #[must_use]
    pub fn meet_writes_of(&self, before: &Self) -> bool {
        let fewer = self.replication.n.min(before.replication.n);
        !self.intersect() || self.r + before.copies_least() > fewer
    }

    /// How many have a write at least that was ever acknowledged. Not W: that may have been lower then.
    pub(crate) const fn copies_least(&self) -> u32 {
        if self.intersect() {
            self.replication.n - self.r + 1
        } else {
            1
        }
    }
}

impl fmt::Display for SizesError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, asked, bound, most) = match self {
            Self::N { asked, most } => ('N', asked, "", most),
            Self::R { asked, most } => ('R', asked, "N = ", most),
            Self::W { asked, most } => ('W', asked, "N = ", most),
        };
        write!(f, "{name}: {asked} is asked for; 1 to {bound}{most} can be")
    }
}

impl std::error::Error for SizesError {}
