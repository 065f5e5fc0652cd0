//! Converts the typed fields of [`Settings`](super::Settings) to and from values in their units.

use std::time::Duration;

use crate::ring::Spread;

use super::{Merge, ReadRepair, Strictness};

/// The type of a setting's field.
pub(super) trait Field: Copy {
    fn to_value(self) -> u64;
    /// The caller must have validated `value`.
    fn from_value(value: u64) -> Self;
}

impl Field for u64 {
    fn to_value(self) -> u64 {
        self
    }

    fn from_value(value: u64) -> Self {
        value
    }
}

impl Field for u32 {
    fn to_value(self) -> u64 {
        self.into()
    }

    fn from_value(value: u64) -> Self {
        value as Self
    }
}

impl Field for Duration {
    fn to_value(self) -> u64 {
        millis(self)
    }

    fn from_value(value: u64) -> Self {
        Self::from_millis(value)
    }
}

/// Implements [`Field`] for types with two options, which have the values 0 and 1.
macro_rules! choices {
    ($($type:ty: $first:expr, $second:expr;)*) => {$(
        impl Field for $type {
            fn to_value(self) -> u64 {
                u64::from(self == $second)
            }

            fn from_value(value: u64) -> Self {
                [$first, $second][value as usize]
            }
        }
    )*};
}

choices! {
    bool: false, true;
    Spread: Self::Any, Self::Zones;
    Strictness: Self::Strict, Self::Sloppy;
    ReadRepair: Self::Background, Self::Blocking;
    Merge: Self::Siblings, Self::LastWriterWins;
}

pub(super) const fn millis(duration: Duration) -> u64 {
    duration.as_millis() as u64
}
