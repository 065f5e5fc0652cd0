//! Selects the steps of a script to run, using a syntax such as `3,7-9,12`.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

/// A filter on a script's steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Keep {
    /// Runs every step.
    All,
    /// Runs only the steps with these indices.
    Only(BTreeSet<usize>),
}

/// An error parsing a step list.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeepError {
    /// This text is not a step index.
    #[error("invalid step index `{0}`: expected a list such as 3,7-9")]
    NotANumber(String),
    /// The range's start is greater than its end.
    #[error("the range {0}-{1} starts after it ends")]
    Backwards(usize, usize),
    /// The index is larger than any script's length.
    #[error("step index {0} is too large: it must be below {STEPS_MAX}")]
    TooMany(usize),
}

/// An upper bound on the length of any script.
const STEPS_MAX: usize = 100_000;

impl Keep {
    /// Returns whether the step at `index` is selected.
    #[must_use]
    pub fn contains(&self, index: usize) -> bool {
        match self {
            Self::All => true,
            Self::Only(indices) => indices.contains(&index),
        }
    }
}

impl FromStr for Keep {
    type Err = KeepError;

    fn from_str(text: &str) -> Result<Self, KeepError> {
        let number = |text: &str| {
            let number = text.trim().parse::<usize>();
            number.map_err(|_| KeepError::NotANumber(text.trim().to_owned()))
        };
        let mut indices = BTreeSet::new();
        for part in text.split(',').filter(|part| !part.trim().is_empty()) {
            let (first, last) = match part.split_once('-') {
                Some((first, last)) => (number(first)?, number(last)?),
                None => (number(part)?, number(part)?),
            };
            if first > last {
                return Err(KeepError::Backwards(first, last));
            }
            if last >= STEPS_MAX {
                return Err(KeepError::TooMany(last));
            }
            indices.extend(first..=last);
        }
        Ok(Self::Only(indices))
    }
}

impl fmt::Display for Keep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Only(indices) = self else {
            return f.write_str("all");
        };
        let mut ranges = Vec::<(usize, usize)>::new();
        for &index in indices {
            match ranges.last_mut() {
                Some((_, last)) if *last + 1 == index => *last = index,
                _ => ranges.push((index, index)),
            }
        }
        for (position, (first, last)) in ranges.into_iter().enumerate() {
            let comma = if position == 0 { "" } else { "," };
            if first == last {
                write!(f, "{comma}{first}")?;
            } else {
                write!(f, "{comma}{first}-{last}")?;
            }
        }
        Ok(())
    }
}
