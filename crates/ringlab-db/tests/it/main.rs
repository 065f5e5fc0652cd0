//! Tests of `Database` alone, on real directories. Those that also need a server are in `ringlab-server`.
#![cfg(test)]

mod backup;
mod config;
mod store;

use ringlab_db::{Config, Database};
use tempfile::TempDir;

/// Opens a new store, which lasts as long as the returned directory.
async fn open(nodes: u32, settings: &[(&str, &str)]) -> (Database, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let mut config = Config::default();
    config.data = directory.path().to_owned();
    config.nodes = Some(nodes);
    let owned = |&(name, value): &(&str, &str)| (name.to_owned(), value.to_owned());
    config.settings = settings.iter().map(owned).collect();
    (Database::with_config(config).await.unwrap(), directory)
}
