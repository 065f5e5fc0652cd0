//! Half-open token ranges that may wrap around the ring.

use crate::ring::hash::Token;

/// The clockwise token range `(after, to]`, or the whole ring if both bounds are equal. A virtual
/// node owns the range that ends at its token.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::ring::hash::Token;
/// use ringlab::ring::TokenRange;
/// let over_zero = TokenRange { after: Token(u64::MAX - 1), to: Token(3) };
/// assert!(over_zero.contains(Token(0)) && !over_zero.contains(Token(4)));
/// assert_eq!(over_zero.width(), 5);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct TokenRange {
    /// The exclusive start.
    pub after: Token,
    /// The inclusive end.
    pub to: Token,
}

impl TokenRange {
    /// The number of tokens on the ring: 2^64.
    pub const RING_WIDTH: u128 = 1 << 64;

    /// Returns the range that covers the whole ring and ends at `token`.
    #[must_use]
    pub const fn whole(token: Token) -> Self {
        Self {
            after: token,
            to: token,
        }
    }

    /// Returns whether `token` is in the range. O(1).
    #[must_use]
    pub const fn contains(self, token: Token) -> bool {
        // Measuring from the first token avoids special cases for wrap-around and the whole ring.
        let first = Token(self.after.0.wrapping_add(1));
        first.distance_to(token) <= first.distance_to(self.to)
    }

    /// Returns the number of tokens in the range, from 1 to 2^64. O(1).
    #[must_use]
    pub const fn width(self) -> u128 {
        let first = Token(self.after.0.wrapping_add(1));
        first.distance_to(self.to) as u128 + 1
    }

    /// Returns the fraction of the ring covered, in `(0, 1]`. The result is rounded, so use it only
    /// for display. O(1).
    #[must_use]
    pub fn share(self) -> f64 {
        Self::share_of(self.width())
    }

    /// Converts a token count to a fraction of the ring. The result is rounded, so use it only for
    /// display.
    #[must_use]
    pub fn share_of(width: u128) -> f64 {
        width as f64 / Self::RING_WIDTH as f64
    }
}
