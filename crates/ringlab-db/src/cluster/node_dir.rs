//! Creates, checks and recovers one node's directory.

use std::path::{Path, PathBuf};
use std::{fs, io};

use ringlab_core::internal::node::Identity;
use ringlab_core::internal::storage::LsmSettings;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::node::{NodeResources, StartError, StartOptions};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_disk::directory::Directory;

use super::checksum::{self, Stored};
use super::data_dir::replace_file;
use super::stamp::{self, Stamp};
use crate::Error;
use crate::clock;
use crate::driver::Node;
use crate::peer::Founding;

/// Holds the [`Founding`], in hexadecimal.
pub(super) const FOUNDING_FILE: &str = "founding";

pub(super) struct NodeDir {
    path: PathBuf,
    cluster: ClusterId,
    id: NodeId,
}

impl NodeDir {
    pub(super) fn new(parent: &Path, cluster: ClusterId, id: NodeId) -> Self {
        let path = parent.join(format!("node-{}", id.0));
        Self { path, cluster, id }
    }

    pub(super) fn parse_name(name: &str) -> Option<NodeId> {
        name.strip_prefix("node-")?.parse().ok().map(NodeId)
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn create(&self, settings: Settings, layout: Layout) -> Result<(), Error> {
        Node::create(&self.options(), settings, layout, self.resources(0)?)
            .map(drop)
            .map_err(|error| Error::data(&self.path, error))
    }

    /// Fails if the directory is in use, has a newer format or has another owner. Damage passes,
    /// because the other nodes can run without this one.
    pub(super) fn check(&self) -> Result<(), Error> {
        if !self.path.exists() {
            return Ok(());
        }
        match Directory::open(&self.path).map(|disk| self.options().check(&disk)) {
            Err(error) if Directory::is_locked_error(&error) => {
                Err(Error::directory(&self.path, error))
            }
            Err(_) | Ok(Err(StartError::Open(_) | StartError::InvalidIdentity)) => Ok(()),
            Ok(Err(error)) if self.has_identity_checksum() => Err(Error::data(&self.path, error)),
            // Without a checksum, one changed digit names another owner or format.
            Ok(checked) => checked.map_err(|error| {
                let problem = format!(
                    "{error}; if you are sure that this node and release wrote the directory, its \
                     file `identity` is corrupt, so remove that"
                );
                Error::data(&self.path, problem)
            }),
        }
    }

    fn has_identity_checksum(&self) -> bool {
        let text = fs::read_to_string(self.path.join("identity"));
        text.is_ok_and(|text| text.contains("\nchecksum "))
    }

    /// `stamp` is the count that was last written to the directory.
    pub(super) fn recover(
        &self,
        peers: Vec<NodeId>,
        stamp: u64,
        cache_bytes: u64,
    ) -> Result<Node, Error> {
        let mut options = self.options();
        options.peers = peers;
        options.stale = self.needs_refill(stamp).map_err(|error| {
            let problem = format!("{error}; fix that or, if the file is damaged, delete it");
            Error::data(&self.path.join(stamp::FILE), problem)
        })?;
        let node = Node::recover(&options, Settings::DEFAULT, self.resources(cache_bytes)?)
            .map_err(|error| Error::data(&self.path, error))?;
        for warning in node.startup_warnings() {
            tracing::warn!(path = ?self.path, "{warning}");
        }
        let files = set_aside_files(&self.path);
        if !files.is_empty() {
            tracing::warn!(
                path = ?self.path,
                ?files,
                "these files were set aside as corrupt, or as not listed in `manifest`"
            );
        }
        node.storage()
            .engine()
            .disk()
            .retry_without_descriptors(true);
        Ok(node)
    }

    pub(super) fn recorded_owner(&self) -> Option<(ClusterId, NodeId)> {
        let identity = Identity::read(&Directory::open(&self.path).ok()?).ok()??;
        Some((identity.cluster?, identity.node))
    }

    pub(super) fn stamp(&self) -> Option<Stamp> {
        Stamp::find(&self.path)
    }

    pub(super) fn founding(&self) -> Option<Founding> {
        read_founding(&self.path).ok()?.intact()
    }

    /// Records `founding` with a checksum, unless that is done or the directory has another.
    pub(super) fn set_founding(&self, founding: Founding) -> Result<(), Error> {
        let path = self.path.join(FOUNDING_FILE);
        let line = checksum::seal(&format!("{:016x}", founding.0));
        let found = checksum::read_bytes(&path).ok().flatten();
        if found.is_some_and(|found| found == line.as_bytes())
            || self.founding().is_some_and(|found| found != founding)
        {
            return Ok(());
        }
        replace_file(&self.path, FOUNDING_FILE, &line)
    }

    /// Logs the files that are damaged, and that will be written again.
    pub(super) fn report_damage(&self) {
        let files = [
            (
                stamp::FILE,
                matches!(Stamp::read(&self.path), Ok(Stored::Damaged)),
            ),
            (FOUNDING_FILE, is_founding_damaged(&self.path)),
        ];
        for (name, _) in files.iter().filter(|(_, is_damaged)| *is_damaged) {
            let path = self.path.join(name);
            tracing::warn!(
                ?path,
                "a file is corrupt; it holds no data, and will be written again"
            );
        }
    }

    /// Creates the directory if necessary, and locks it.
    pub(super) fn lock(&self) -> Result<Directory, Error> {
        Directory::open(&self.path).map_err(|error| Error::directory(&self.path, error))
    }

    /// A node that has run here and lost its store would otherwise start as a new one, and answer that
    /// no key exists.
    fn needs_refill(&self, expected: u64) -> io::Result<bool> {
        let has_run = Stamp::read(&self.path)? != Stored::Absent;
        Ok(stamp::is_stale(&self.path, expected)? || (has_run && stamp::lacks_store(&self.path)))
    }

    fn options(&self) -> StartOptions {
        // A node learns its peers' clocks only once it runs.
        let unix_time = clock::local_time();
        let mut options = StartOptions::new(self.id, self.cluster, unix_time, random());
        options.traces_requests = false;
        options
    }

    fn resources(&self, cache_bytes: u64) -> Result<NodeResources<Directory>, Error> {
        let disk = self.lock()?;
        disk.retry_without_descriptors(false);
        Ok(NodeResources {
            disk,
            store: LsmSettings {
                cache_bytes,
                ..LsmSettings::DEFAULT
            },
            keyspace: None,
        })
    }
}

/// Returns the names of the files that may hold records, but are no part of the store.
pub(super) fn set_aside_files(directory: &Path) -> Vec<String> {
    let files = fs::read_dir(directory).into_iter().flatten().flatten();
    let files = files.filter(|file| file.metadata().is_ok_and(|file| file.len() > 0));
    let names = files.filter_map(|file| file.file_name().into_string().ok());
    names
        .filter(|name| name.ends_with(".corrupt") || name.ends_with(".aside"))
        .collect()
}

pub(super) fn read_founding(directory: &Path) -> io::Result<Stored<Founding>> {
    let parse = |text: &str| Founding::parse(text).filter(|_| text.len() == 16);
    checksum::read(&directory.join(FOUNDING_FILE), parse)
}

pub(super) fn is_founding_damaged(directory: &Path) -> bool {
    matches!(read_founding(directory), Ok(Stored::Damaged))
}

pub(super) fn random() -> u64 {
    getrandom::u64().expect("the operating system provides random numbers")
}
