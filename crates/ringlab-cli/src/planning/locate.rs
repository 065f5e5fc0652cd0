//! The `locate` command. Its summary comes first, so a long list waits in a temporary file.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

use anyhow::{Result, ensure};
use clap::Args;
use ringlab_plan::plan::{Location, Locator};

use super::cluster::Cluster;
use super::spool::Spool;
use super::{Common, Question};

/// The most keys that are held in memory. They set the widths of the columns.
const HEAD_KEYS: usize = 10_000;
const HEAD_BYTES: usize = 16 << 20;

#[derive(Args)]
pub(crate) struct Locate {
    /// Keys to look up, instead of --keys
    #[arg(conflicts_with = "keys")]
    key: Vec<OsString>,
    /// Other clients to compare, such as sarama, or all
    #[arg(
        long,
        alias = "clients",
        value_name = "NAME,...",
        value_delimiter = ','
    )]
    algorithms: Vec<String>,
}

/// The keys to list: the first in memory, and any others on disk.
pub(super) struct Listing {
    pub(super) locator: Locator,
    pub(super) head: Vec<Location>,
    head_bytes: usize,
    pub(super) rest: Option<Spool>,
    /// The number of keys, including those beyond `limit`.
    pub(super) total: usize,
    pub(super) limit: usize,
}

impl Question for Locate {
    fn keys(&self) -> &[OsString] {
        &self.key
    }

    fn algorithms(&self) -> &[String] {
        &self.algorithms
    }

    fn answer(self, common: &Common, cluster: &mut Cluster) -> Result<()> {
        let mut listing = Listing {
            locator: Locator::new(&cluster.topology, &self.algorithms)?,
            head: Vec::new(),
            head_bytes: 0,
            rest: None,
            total: 0,
            limit: common.presentation.row_limit(),
        };
        let mut add = |key: &[u8], requests| {
            listing.locator.count(key, requests);
            listing.push(key);
        };
        if self.key.is_empty() {
            cluster.keys.read(&mut |key, requests, _| {
                add(key, requests);
                Ok(())
            })?;
        }
        self.key.into_iter().for_each(|key| add(&key.into_vec(), 1));
        match &cluster.keys.report {
            Some(report) if listing.locator.add_dump(&report.dump) => listing.push(b""),
            Some(_) => {}
            None => ensure!(listing.total > 0, "no keys; name some, or give --keys FILE"),
        }
        common.presentation.print_listing(listing, cluster)
    }
}

impl Listing {
    fn push(&mut self, key: &[u8]) {
        self.total += 1;
        if self.total > self.limit {
            return;
        }
        if self.head.len() < HEAD_KEYS && self.head_bytes < HEAD_BYTES {
            self.head_bytes += key.len();
            self.head.push(self.locator.locate(key));
        } else {
            let spool = self
                .rest
                .get_or_insert_with(|| Spool::new(tempfile::tempfile()));
            spool.push(key);
        }
    }
}
