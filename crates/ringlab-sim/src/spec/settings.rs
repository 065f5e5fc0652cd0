//! The settings in a cluster spec: the virtual node count and overrides of [`BASE_SETTINGS`].

use ringlab_core::internal::model::QuorumConfig;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::{Replication, Spread};
use ringlab_core::store::model::settings;
use ringlab_core::store::model::settings::{Setting, SettingError};
use serde::{Deserialize, Serialize};

use super::{SpecError, VIRTUAL_NODES, VIRTUAL_NODES_MAX, check_range};
use crate::world::settings::BASE_SETTINGS;

/// Settings of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// Virtual nodes per unit of weight. Unlike the other settings, changing this rebuilds the
    /// ring.
    pub virtual_nodes: u32,
    /// Store settings that differ from [`BASE_SETTINGS`], each in its own unit.
    pub chosen: SortedMap<Setting, u64>,
}

impl Default for Settings {
    /// Returns the server's settings, but with anti-entropy off.
    fn default() -> Self {
        let defaults = settings::Settings {
            gossips: true,
            ..BASE_SETTINGS
        };
        Self {
            virtual_nodes: 256,
            chosen: overrides(&defaults),
        }
    }
}

impl Settings {
    /// Replaces all store settings with those of `store`.
    pub fn set_store(&mut self, store: &settings::Settings) {
        self.chosen = overrides(store);
    }

    /// Returns the value of a store setting in its unit, in O(log settings).
    #[must_use]
    pub fn get(&self, setting: Setting) -> u64 {
        let overridden = self.chosen.get(&setting).copied();
        overridden.unwrap_or_else(|| BASE_SETTINGS.get(setting))
    }

    /// Returns a copy with all of `values` applied together.
    ///
    /// # Errors
    ///
    /// Fails if a value is out of range or conflicts with another setting.
    pub fn with(&self, values: &[(Setting, u64)]) -> Result<Self, SettingError> {
        let store = self.store()?.with(values)?;
        Ok(Self {
            chosen: overrides(&store),
            ..*self
        })
    }

    /// Returns the store settings that differ in `next`, with their new values.
    #[must_use]
    pub fn changes_to(&self, next: &Self) -> Vec<(Setting, u64)> {
        let settings = Setting::ALL.into_iter();
        let changed = settings.filter(|&setting| self.get(setting) != next.get(setting));
        changed
            .map(|setting| (setting, next.get(setting)))
            .collect()
    }

    /// Converts to the store's settings type.
    ///
    /// # Errors
    ///
    /// Fails if a value is out of range or conflicts with another setting.
    pub fn store(&self) -> Result<settings::Settings, SettingError> {
        let overridden: Vec<_> = self
            .chosen
            .iter()
            .map(|(&setting, &value)| (setting, value))
            .collect();
        BASE_SETTINGS.with(&overridden)
    }

    /// Checks that all settings are in range and consistent.
    ///
    /// # Errors
    ///
    /// Returns [`SpecError::OutOfBounds`] for the virtual node count, and
    /// [`SpecError::Setting`] for a store setting.
    pub fn check(&self) -> Result<(), SpecError> {
        let max = VIRTUAL_NODES_MAX.into();
        check_range(VIRTUAL_NODES, self.virtual_nodes.into(), 1, max)?;
        self.store().map_err(SpecError::Setting)?;
        Ok(())
    }

    /// Returns the replication factor and zone spread.
    #[must_use]
    pub fn replication(&self) -> Replication {
        Replication {
            n: self.get(Setting::N) as u32,
            spread: if self.get(Setting::Spread) == 0 {
                Spread::Any
            } else {
                Spread::Zones
            },
        }
    }

    /// Returns the quorum config.
    #[must_use]
    pub fn quorum_config(&self) -> QuorumConfig {
        QuorumConfig {
            replication: self.replication(),
            r: self.get(Setting::R) as u32,
            w: self.get(Setting::W) as u32,
        }
    }
}

/// Returns the settings that differ from [`BASE_SETTINGS`].
fn overrides(store: &settings::Settings) -> SortedMap<Setting, u64> {
    let all = Setting::ALL
        .into_iter()
        .map(|setting| (setting, store.get(setting)));
    all.filter(|&(setting, value)| value != BASE_SETTINGS.get(setting))
        .collect()
}
