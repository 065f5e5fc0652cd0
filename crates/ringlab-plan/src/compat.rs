//! Deprecated forwarders for renamed methods and associated constants.

use crate::placement::import::Format;
use crate::placement::{PlacementError, TableSize, WeightedNode};

impl Format {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `detect`")]
    pub fn of(text: &str) -> Option<Self> {
        Self::detect(text)
    }
}

impl TableSize {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `DEFAULT`")]
    pub const USUAL: Self = Self::DEFAULT;
}

impl WeightedNode {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_weight`")]
    pub fn weighing(name: &str, weight: u32) -> Result<Self, PlacementError> {
        Self::with_weight(name, weight)
    }
}
