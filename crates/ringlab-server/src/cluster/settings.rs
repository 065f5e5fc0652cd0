//! Reads and changes the cluster's settings.

use std::sync::Arc;
use std::time::Duration;

use ringlab::store::model::settings::{
    Row, Setting, SettingError, Settings, SettingsChange, TABLE, Unit,
};
use ringlab::store::protocol::layout::Placement;
use ringlab::store::protocol::message::Input;
use ringlab_client::{SettingEntry, SettingList};
use ringlab_wire::{AdminRequest, Response};

use super::admin::{blocked_by, check_settled, check_unblocked};
use super::{Cluster, Progress};
use crate::api_error::{ApiError, ApiResult};
use crate::peer::unexpected_response;

/// The core's defaults, with gossip and anti-entropy on.
pub(super) const DEFAULT: Settings = Settings {
    gossips: true,
    compares: true,
    ..Settings::DEFAULT
};

pub(crate) fn parse_setting(name: &str, text: &str) -> Result<(Setting, u64), SettingError> {
    let setting = Setting::from_name(name)?;
    Ok((setting, setting.parse(text)?))
}

pub(super) fn apply(base: Settings, values: &[(String, String)]) -> Result<Settings, SettingError> {
    let values = values.iter().map(|(name, text)| parse_setting(name, text));
    base.with(&values.collect::<Result<Vec<_>, _>>()?)
}

impl Cluster {
    pub(crate) fn settings(&self) -> SettingList {
        let current = self.view().settings();
        let entry = |row: &Row| SettingEntry {
            name: row.name.to_owned(),
            value: format_value(row.unit, current.get(row.setting)),
            default: format_value(row.unit, DEFAULT.get(row.setting)),
            allowed: match row.unit {
                Unit::Choice(options) => options.join(", "),
                unit => format!(
                    "{} to {}",
                    format_value(unit, row.least),
                    format_value(unit, row.most)
                ),
            },
            description: row.setting.description().to_owned(),
        };
        SettingList {
            settings: TABLE.iter().map(entry).collect(),
        }
    }

    pub(crate) async fn change_settings(
        self: &Arc<Self>,
        values: SettingsChange,
        wait: Duration,
    ) -> ApiResult<Progress> {
        match self.administer(AdminRequest::Settings(values)).await? {
            Response::Moving(version, target) => self.await_placement(version, &target, wait).await,
            Response::Done => Ok(Progress::Done),
            _ => Err(unexpected_response()),
        }
    }

    /// Blocks until the running nodes have stored the settings. Returns the next layout's version
    /// and placement if they start a membership change.
    pub(super) fn submit_settings(
        &self,
        values: SettingsChange,
    ) -> ApiResult<Option<(u64, Placement)>> {
        let view = self.view();
        let current = view.settings();
        let wanted = current.with(&values).map_err(ApiError::bad_request)?;
        if wanted == current {
            return Ok(None);
        }
        let sizes = wanted.quorum_config();
        let changes_layout = sizes != current.quorum_config();
        if changes_layout {
            check_settled(&view)?;
            check_unblocked(&view, &[])?;
        }
        let decider = view.decider(&[])?;
        if view.down().contains(&decider) {
            return Err(blocked_by(decider));
        }
        check_unblocked(&view, &view.down())?;
        let version = view.layout.stage().version + u64::from(changes_layout);
        self.submit(decider, &Input::Settings(values), |view| {
            let is_wanted = |settings: Settings| settings.with_quorum_config(sizes) == wanted;
            view.layout.stage().version >= version
                && is_wanted(view.settings())
                && view
                    .serving()
                    .all(|(_, report)| is_wanted(report.settings.settings))
        })?;
        let ring = view.layout.reads().clone();
        Ok(changes_layout.then_some((version, Placement { ring, sizes })))
    }
}

/// Formats a value with the largest suffix that represents it exactly.
fn format_value(unit: Unit, value: u64) -> String {
    let scaled = ["d", "h", "min", "s", "GiB", "MiB", "KiB"]
        .into_iter()
        .find_map(|suffix| {
            let size = unit.parse(&format!("1 {suffix}"))?;
            (value > 0 && value.is_multiple_of(size)).then(|| format!("{} {suffix}", value / size))
        });
    scaled.unwrap_or_else(|| unit.text(value))
}

/// Explains an invalid setting, and lists the valid names after an unknown one.
pub(crate) fn explain_setting(error: &SettingError) -> String {
    if !matches!(error, SettingError::Unknown { .. }) {
        return error.to_string();
    }
    let names: Vec<_> = TABLE.iter().map(|row| row.name).collect();
    format!("{error}; the settings are {}", names.join(", "))
}
