//! `ringlab man`: writes the man pages.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Args, CommandFactory};

#[derive(Args)]
pub(crate) struct Man {
    /// Directory for the pages, created if missing, such as /usr/local/share/man/man1
    #[arg(value_name = "DIR")]
    directory: PathBuf,
}

impl Man {
    pub(crate) fn run(self) -> Result<()> {
        fs::create_dir_all(&self.directory)
            .and_then(|()| clap_mangen::generate_to(crate::Command::command(), &self.directory))
            .with_context(|| format!("cannot write man pages to {}", self.directory.display()))
    }
}
