//! Reads and changes the cluster's settings.

use std::sync::Arc;
use std::time::Duration;

use ringlab_client::{SettingEntry, SettingList};
use ringlab_core::internal::model::Unit;
use ringlab_core::internal::protocol::{ChangeError, Placement};
use ringlab_core::store::AdminCommand;
use ringlab_core::store::model::settings::{Setting, SettingError, Settings, SettingsChange};
use ringlab_core::store::protocol::layout::{Change, MembershipChange};
use ringlab_wire::{AdminRequest, Response};

use super::{Cluster, Progress};
use crate::api_error::{ApiError, ApiResult};
use crate::peer::unexpected_response;

pub fn parse_setting(name: &str, text: &str) -> Result<(Setting, u64), SettingError> {
    let setting = Setting::from_name(name)?;
    Ok((setting, setting.parse(text)?))
}

pub(super) fn apply(base: Settings, values: &[(String, String)]) -> Result<Settings, SettingError> {
    let values = values.iter().map(|(name, text)| parse_setting(name, text));
    base.with(&values.collect::<Result<Vec<_>, _>>()?)
}

impl Cluster {
    pub fn current_settings(&self) -> Settings {
        self.view().settings()
    }

    pub fn settings(&self) -> SettingList {
        let current = self.view().settings();
        let entries = Setting::ALL.map(|setting| entry(setting, &current));
        SettingList {
            settings: entries.into(),
        }
    }

    pub async fn change_settings(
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
        let ring = view.layout.reads().clone();
        let target = Placement { ring, sizes };
        let decider = view.decider(&[])?;
        let version = view.layout.stage().version + u64::from(changes_layout);
        if changes_layout {
            view.check_settled()?;
            view.check_unblocked(&[])?;
            let request = MembershipChange {
                sizes: Some(sizes),
                ..MembershipChange::default()
            };
            let change = Change::plan(version, decider, view.layout.placement().clone(), &request)?;
            #[cfg(unix)]
            self.check_room(&view, &change)?;
        }
        if view.down().contains(&decider) {
            let mut error = ApiError::from(ChangeError::Unheard(decider));
            let cause = "settings are decided by the node with the lowest id";
            error.message = format!("{cause}; {}", error.message);
            return Err(error);
        }
        view.check_unblocked(&view.down())?;
        self.submit(decider, AdminCommand::Configure(values))?;
        self.await_view("every running node to store the settings", |view| {
            let is_wanted = |settings: Settings| settings.with_quorum_config(sizes) == wanted;
            view.layout.stage().version >= version
                && is_wanted(view.settings())
                && view
                    .serving()
                    .all(|(_, report)| is_wanted(report.settings.settings))
        })?;
        Ok(changes_layout.then_some((version, target)))
    }
}

fn entry(setting: Setting, settings: &Settings) -> SettingEntry {
    let format = |value| format_value(setting.unit(), value);
    SettingEntry {
        name: setting.name().to_owned(),
        value: format(settings.get(setting)),
        default: format(setting.default()),
        allowed: match setting.unit() {
            Unit::Choice(options) => options.join(", "),
            _ => format!(
                "{} to {}",
                format(setting.minimum()),
                format(setting.maximum())
            ),
        },
        description: setting.description().to_owned(),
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
pub fn explain_setting(error: &SettingError) -> String {
    if !matches!(error, SettingError::Unknown { .. }) {
        return error.to_string();
    }
    let names = Setting::ALL.map(Setting::name);
    format!("{error}; the settings are {}", names.join(", "))
}

#[cfg(test)]
mod tests;
