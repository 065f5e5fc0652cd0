//! `ringlab settings`.

use anyhow::{Context, Result};
use clap::Args;
use ringlab_client::http::{Client, Method, StatusCode};
use ringlab_client::{SettingEntry, SettingList};
use serde_json::{Map, json};

use crate::output::{Output, table};
use crate::{ClientCommand, status};

const PATH: &str = "/v1/admin/settings";

#[derive(Args)]
pub(crate) struct Settings {
    /// Settings to describe, or to change together [default: list all]
    #[arg(value_name = "NAME[=VALUE]")]
    arguments: Vec<String>,
}

impl ClientCommand for Settings {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let (mut names, mut changes) = (Vec::new(), Map::new());
        for argument in &self.arguments {
            if let Some((name, value)) = argument.split_once('=') {
                changes.insert(name.to_owned(), value.into());
                names.push(name);
            } else {
                names.push(argument);
            }
        }
        // Reading first rejects an unknown name before anything has changed.
        let mut settings = fetch(client, &names)?;
        if !changes.is_empty() {
            let response = client.request(Method::PATCH, PATH).json(&changes).send()?;
            if response.status() == StatusCode::ACCEPTED {
                let status = status::wait_for_change(client, output)?;
                status::check_applied(&status, status.layout)?;
            }
            settings = fetch(client, &names)?;
        }
        let rows = settings
            .iter()
            .cloned()
            .map(|row| [row.name, row.value, row.default, row.allowed]);
        let mut lines = table(["NAME", "VALUE", "DEFAULT", "ALLOWED"], rows);
        if changes.is_empty() && !names.is_empty() {
            for SettingEntry {
                name, description, ..
            } in &settings
            {
                lines.extend([String::new(), format!("{name}: {description}")]);
            }
        }
        output.print(&json!({ "settings": settings }), &lines)
    }
}

/// Returns the named settings, or all of them if `names` is empty.
fn fetch(client: &Client, names: &[&str]) -> Result<Vec<SettingEntry>> {
    let SettingList { settings } = client.request(Method::GET, PATH).fetch()?;
    if names.is_empty() {
        return Ok(settings);
    }
    let find = |name: &&str| {
        let setting = settings.iter().find(|setting| setting.name == *name);
        setting.cloned().with_context(|| {
            format!("unknown setting {name:?}; `ringlab settings` lists them, and NAME=VALUE changes one")
        })
    };
    names.iter().map(find).collect()
}
