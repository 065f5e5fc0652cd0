//! The serialized form of each link version. Field order is part of the format and must not change.

use ringlab_core::ring::NodeSpec;
use ringlab_core::store::model::settings::Setting;
use serde::{Deserialize, Serialize};

use crate::spec::{ClusterSpec, KeySource, Settings, SpecError, Write};

/// Version 1 holds four store settings. All others take their defaults.
#[derive(Deserialize)]
pub(super) struct SpecV1 {
    seed: u64,
    settings: SettingsV1,
    keys: KeySource,
    nodes: Vec<NodeSpec>,
    next_id: u32,
    writes: Vec<Write>,
}

#[derive(Deserialize)]
struct SettingsV1 {
    virtual_nodes: u32,
    n: u32,
    r: u32,
    w: u32,
    zone_aware: bool,
}

/// Version 2 holds non-default settings by name, since their order in the table may change.
#[derive(Serialize, Deserialize)]
pub(super) struct SpecV2 {
    seed: u64,
    virtual_nodes: u32,
    settings: Vec<(String, u64)>,
    keys: KeySource,
    nodes: Vec<NodeSpec>,
    next_id: u32,
    writes: Vec<Write>,
}

impl From<&ClusterSpec> for SpecV2 {
    fn from(spec: &ClusterSpec) -> Self {
        let ClusterSpec {
            seed,
            settings,
            keys,
            nodes,
            next_id,
            writes,
        } = spec.clone();
        let named = |(setting, value): (Setting, u64)| (setting.name().to_owned(), value);
        Self {
            seed,
            virtual_nodes: settings.virtual_nodes,
            settings: settings.chosen.into_iter().map(named).collect(),
            keys,
            nodes,
            next_id,
            writes,
        }
    }
}

impl TryFrom<SpecV2> for ClusterSpec {
    type Error = SpecError;

    fn try_from(v2: SpecV2) -> Result<Self, SpecError> {
        let parse = |(name, value): (String, u64)| Ok((Setting::from_name(&name)?, value));
        let values: Result<Vec<_>, _> = v2.settings.into_iter().map(parse).collect();
        Ok(Self {
            seed: v2.seed,
            settings: with_overrides(v2.virtual_nodes, values.map_err(SpecError::Setting)?)?,
            keys: v2.keys,
            nodes: v2.nodes,
            next_id: v2.next_id,
            writes: v2.writes,
        })
    }
}

impl TryFrom<SpecV1> for ClusterSpec {
    type Error = SpecError;

    fn try_from(v1: SpecV1) -> Result<Self, SpecError> {
        let SettingsV1 {
            virtual_nodes,
            n,
            r,
            w,
            zone_aware,
        } = v1.settings;
        let mut values = vec![
            (Setting::N, n.into()),
            (Setting::R, r.into()),
            (Setting::W, w.into()),
            (Setting::Spread, zone_aware.into()),
        ];
        values.extend(Settings::default().chosen);
        Ok(Self {
            seed: v1.seed,
            settings: with_overrides(virtual_nodes, values)?,
            keys: v1.keys,
            nodes: v1.nodes,
            next_id: v1.next_id,
            writes: v1.writes,
        })
    }
}

/// Applies `values` on top of the simulator's base settings.
fn with_overrides(virtual_nodes: u32, values: Vec<(Setting, u64)>) -> Result<Settings, SpecError> {
    let defaults = Settings {
        virtual_nodes,
        chosen: Default::default(),
    };
    defaults.with(&values).map_err(SpecError::Setting)
}
