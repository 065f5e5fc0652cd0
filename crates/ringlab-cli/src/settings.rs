//! `ringlab settings`.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, Result};
use clap::Args;
use ringlab_client::http::{Client, Method, StatusCode};
use ringlab_client::{SettingEntry, SettingList};
use serde_json::{Map, Value, json};

use crate::output::{Output, table};
use crate::{ClientCommand, status};

const PATH: &str = "/v1/admin/settings";

#[derive(Args)]
pub(crate) struct Settings {
    /// Settings to describe, or to change together [default: list all]
    #[arg(value_name = "NAME[=VALUE]")]
    arguments: Vec<String>,
    /// Restore the settings that `ringlab settings --json` saved; - reads stdin
    #[arg(long, value_name = "FILE", conflicts_with = "arguments")]
    load: Option<PathBuf>,
}

impl ClientCommand for Settings {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let (mut names, mut changes) = (Vec::new(), Map::new());
        if let Some(path) = &self.load {
            changes = load(client, path)?;
        }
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

/// Returns the saved values that differ from the cluster's. The others are left out, because a
/// cluster refuses to set what one of its members is too old to know.
fn load(client: &Client, path: &Path) -> Result<Map<String, Value>> {
    let text = if path == Path::new("-") {
        io::read_to_string(io::stdin())
    } else {
        fs::read_to_string(path)
    };
    let text = text.with_context(|| format!("cannot read {}", path.display()))?;
    // Some editors start a file with a byte order mark.
    let saved = serde_json::from_str(text.trim_start_matches('\u{feff}'));
    let SettingList { settings: saved } = saved.with_context(|| {
        let path = path.display();
        format!("{path} is not the output of `ringlab settings --json`")
    })?;
    let current = fetch(client, &[])?;
    let differs = |saved: &SettingEntry| {
        let is_same = |entry: &SettingEntry| entry.name == saved.name && entry.value == saved.value;
        !current.iter().any(is_same)
    };
    let changes = saved.into_iter().filter(differs);
    Ok(changes
        .map(|entry| (entry.name, entry.value.into()))
        .collect())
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
