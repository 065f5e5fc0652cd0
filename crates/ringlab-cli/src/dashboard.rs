//! `ringlab dashboard`: serves the page alone, or writes it to a directory.

#[cfg(feature = "dashboard")]
mod embedded;
mod site;

use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Context, Result, anyhow};
use clap::Args;

#[cfg(feature = "dashboard")]
pub(crate) use self::embedded::files;
use crate::address::resolve;
use crate::signals::stop_signals;

#[derive(Args)]
pub(crate) struct Dashboard {
    /// Address to listen on; the links of `ringlab/testing` point to the default
    #[arg(long, value_name = "HOST:PORT", value_parser = resolve)]
    #[arg(default_value = "127.0.0.1:8080")]
    listen: SocketAddr,
    /// Instead, write the static site to this new or empty directory, for any web host to serve
    #[arg(long, value_name = "DIR", conflicts_with = "listen")]
    out: Option<PathBuf>,
}

impl Dashboard {
    pub(crate) fn run(self) -> Result<()> {
        let Some(directory) = &self.out else {
            return self.serve();
        };
        site::write(directory, &files())?;
        let name = directory.display();
        let advice = "serve it over HTTP, because browsers do not run it from a file";
        writeln!(io::stdout(), "wrote the dashboard to {name}; {advice}").ok();
        Ok(())
    }

    fn serve(&self) -> Result<()> {
        let runtime = tokio::runtime::Runtime::new().context("cannot start the async runtime")?;
        runtime.block_on(async {
            let stop = stop_signals(1)?;
            // The error's message already includes its sources.
            let server = ringlab_server::Dashboard::bind(self.listen, &files())
                .map_err(|error| anyhow!("{error}"))?;
            writeln!(io::stdout(), "listening on http://{}", server.local_addr()).ok();
            server.run(stop).await;
            Ok(())
        })
    }
}

/// Returns no files, because this build embeds none.
#[cfg(not(feature = "dashboard"))]
pub(crate) fn files() -> std::collections::BTreeMap<String, &'static [u8]> {
    std::collections::BTreeMap::new()
}
