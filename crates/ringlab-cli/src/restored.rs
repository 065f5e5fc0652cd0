//! `ringlab restored`: marks the directories of stopped nodes as older copies.

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use clap::Args;
use ringlab_server::internal::mark_restored_for_command;
use serde_json::json;

use crate::output::Output;

#[derive(Args)]
pub(crate) struct Restored {
    /// The data directory that was put back, or one node-ID directory in it
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    #[command(flatten)]
    pub(crate) output: Output,
}

impl Restored {
    pub(crate) fn run(&self) -> Result<()> {
        // The error's message already includes its sources.
        let marked = mark_restored_for_command(&self.data).map_err(|error| anyhow!("{error}"))?;
        let paths: Vec<_> = marked
            .iter()
            .map(|path| path.display().to_string())
            .collect();
        let describe = |path| format!("marked {path} as restored, for its next start");
        let lines: Vec<_> = paths.iter().map(describe).collect();
        self.output.print(&json!({ "marked": paths }), &lines)
    }
}
