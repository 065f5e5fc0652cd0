//! Tracks the range of values that each setting has had during a run.
//!
//! Nodes adopt settings at different times, so checkers assume the worst case within these bounds.

use ringlab_core::store::model::settings::{Setting, Settings};

/// The minimum and maximum of every setting, in the order of [`Setting::ALL`].
#[derive(Clone, Debug)]
pub struct SettingsBounds(Vec<(u64, u64)>);

impl SettingsBounds {
    /// Creates bounds that contain only `settings`.
    #[must_use]
    pub fn new(settings: &Settings) -> Self {
        let values = Setting::ALL.map(|setting| settings.get(setting));
        Self(values.map(|value| (value, value)).into())
    }

    /// Widens the bounds to include `values`.
    pub fn add(&mut self, values: &[(Setting, u64)]) {
        for &(setting, value) in values {
            let (min, max) = &mut self.0[setting as usize];
            (*min, *max) = (value.min(*min), value.max(*max));
        }
    }

    /// Returns the smallest possible value of `setting`.
    #[must_use]
    pub fn min(&self, setting: Setting) -> u64 {
        self.0[setting as usize].0
    }

    /// Returns the largest possible value of `setting`.
    #[must_use]
    pub fn max(&self, setting: Setting) -> u64 {
        self.0[setting as usize].1
    }

    /// Returns whether a change to N, R, W or the spread was requested.
    #[must_use]
    pub fn changes_quorum(&self) -> bool {
        let settings = Setting::ALL.into_iter();
        let mut layout_settings = settings.filter(|setting| setting.is_layout_setting());
        layout_settings.any(|setting| self.min(setting) < self.max(setting))
    }

    /// Returns whether quorums may be sloppy.
    #[must_use]
    pub fn is_sloppy(&self) -> bool {
        self.max(Setting::Strictness) > 0
    }

    /// Returns whether every read quorum overlaps every write quorum.
    #[must_use]
    pub fn quorums_overlap(&self) -> bool {
        self.min(Setting::R) + self.min(Setting::W) > self.max(Setting::N)
    }

    /// Returns whether any two read quorums overlap.
    #[must_use]
    pub fn read_quorums_overlap(&self) -> bool {
        2 * self.min(Setting::R) > self.max(Setting::N)
    }

    /// Returns whether read repair is always blocking.
    #[must_use]
    pub fn has_blocking_repair(&self) -> bool {
        self.min(Setting::ReadRepair) > 0
    }

    /// Returns whether last-writer-wins may drop concurrent writes.
    #[must_use]
    pub fn may_drop_writes(&self) -> bool {
        self.max(Setting::Merge) > 0
    }

    /// Returns whether a context with `pairs` entries may be truncated, which lets superseded
    /// values reappear as siblings.
    #[must_use]
    pub fn may_truncate(&self, pairs: u64) -> bool {
        self.min(Setting::ClockPairs) < pairs
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn assumes_worst_case() {
        let mut bounds = SettingsBounds::new(&Settings::DEFAULT);
        assert!(bounds.quorums_overlap() && bounds.read_quorums_overlap());
        bounds.add(&[(Setting::R, 1), (Setting::W, 3)]);
        assert!(!bounds.quorums_overlap(), "some nodes may still use W = 2");
        assert!(!bounds.is_sloppy() && !bounds.may_drop_writes());
        bounds.add(&[(Setting::Strictness, 1), (Setting::Merge, 1)]);
        assert!(bounds.is_sloppy() && bounds.may_drop_writes());
    }
}
