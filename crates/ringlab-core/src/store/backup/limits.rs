//! Checks a whole record against a store's limits. Its values are written one at a time, so the
//! replicas would refuse it only after they had stored some.

use super::record::Sibling;
use crate::store::api::{ApiResult, Code};
use crate::store::model::settings::{Merge, Setting, Settings};

/// What one key of a store can hold.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    value_bytes: u64,
    siblings: u64,
    sibling_bytes: u64,
    /// Whether a key can hold several values.
    pub keeps_siblings: bool,
}

impl Limits {
    /// The limits that no setting can exceed.
    pub const HIGHEST: Self = Self {
        value_bytes: Setting::ValueBytesMax.maximum(),
        siblings: Setting::SiblingsMax.maximum(),
        sibling_bytes: Setting::SiblingBytesMax.maximum(),
        keeps_siblings: true,
    };

    /// Returns the limits of a cluster.
    #[must_use]
    pub fn of(settings: &Settings) -> Self {
        Self {
            value_bytes: settings.value_bytes_max,
            siblings: settings.siblings_max.into(),
            sibling_bytes: settings.sibling_bytes_max,
            keeps_siblings: settings.merge == Merge::Siblings,
        }
    }

    /// Checks that a key can hold `siblings`, without decoding them.
    pub(super) fn check(&self, siblings: &[Sibling<'_>]) -> ApiResult<()> {
        let mut total = 0;
        for sibling in siblings {
            let bytes = sibling.stored_bytes()?;
            check(
                Setting::ValueBytesMax,
                self.value_bytes,
                bytes,
                Code::TooLarge,
            )?;
            total += bytes;
        }
        if let count @ 2.. = siblings.len() as u64 {
            let code = Code::TooManySiblings;
            check(Setting::SiblingsMax, self.siblings, count, code)?;
            check(Setting::SiblingBytesMax, self.sibling_bytes, total, code)?;
        }
        Ok(())
    }
}

fn check(setting: Setting, limit: u64, needed: u64, code: Code) -> ApiResult<()> {
    if needed <= limit {
        return Ok(());
    }
    let remedy = match needed <= setting.maximum() {
        true => "raise that setting",
        false => "it cannot be that high, so shorten the record",
    };
    Err(code.error(format!(
        "the record needs a {} of {needed}, but it is {limit}; {remedy}, and import again",
        setting.name()
    )))
}
