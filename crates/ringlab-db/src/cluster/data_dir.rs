//! The data directory.
//!
//! ```text
//! cluster.json    the manifest
//! node-1/         one directory per node
//! removed/        the directories of former nodes, which are never deleted
//! .founding/      a new cluster's nodes, until the manifest is written
//! .may-found      the permit for a new cluster, until there is one
//! ```

mod founding;
mod manifest;
mod site;
mod stopped;
mod swap;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_disk::directory::Directory;
use ringlab_wire::Contact;

use self::manifest::Manifest;
use self::site::Site;
pub(crate) use self::stopped::StoppedNode;
use self::swap::Run;
use super::node_dir::{NodeDir, random, set_aside_files};
use super::permit;
use super::stamp::{self, Stamp};
use crate::clock;
use crate::error::Unprepared;
use crate::peer::{Founding, Network};
use crate::terms::Terms;
use crate::{Config, Error, Peering};

const REMOVED: &str = "removed";

pub(super) struct DataDir {
    path: PathBuf,
    manifest: Manifest,
    stamped: Instant,
    /// The founding of the local node, once it is known.
    founding: Option<Founding>,
    /// Whether the manifest of a node with peers was missing.
    has_lost_contacts: bool,
    /// The size of each node's block cache.
    pub(super) cache_bytes: u64,
    /// The latest start of each node.
    runs: BTreeMap<NodeId, Run>,
    lock: Directory,
}

impl DataDir {
    /// Locks the directory, and founds a cluster if it is empty and there is none `to_join`.
    pub(super) fn open(
        config: &Config,
        peering: Option<&Peering>,
        to_join: Option<ClusterId>,
    ) -> Result<Self, Error> {
        let path = &config.data;
        let settings = founding_settings(config)?;
        // Refuse a foreign directory before creating the lock file in it.
        if Manifest::read(path)?.is_none() {
            founding::check_usable(path, peering)?;
        }
        let lock = Directory::open(path).map_err(|error| Error::directory(path, error))?;
        let mut has_lost_contacts = false;
        let mut manifest = match (Manifest::read(path)?, to_join) {
            (Some(manifest), _) => manifest,
            (None, _) if !founding::existing_nodes(path)?.is_empty() => {
                let manifest = founding::adopt(path)?;
                match peering {
                    // Until it has the contacts, a manifest would pass for that of a lone node.
                    Some(_) => has_lost_contacts = founding::has_peers(path, &manifest)?,
                    None => manifest.write(path)?,
                }
                manifest
            }
            (None, Some(cluster)) => Manifest::new(cluster),
            (None, None) => {
                permit::check(config).map_err(|problem| {
                    Error::data(path, problem.describe(config.option_surface))
                })?;
                let nodes = peering.map_or(config.nodes, |_| Some(1));
                founding::begin(path, ClusterId(random()), nodes, settings, None)?
            }
        };
        check_mode(config, peering, &manifest)?;
        founding::finish(path).map_err(|error| Error::data(path, error))?;
        let node = |&id| NodeDir::new(path, manifest.cluster, NodeId(id));
        let founding = manifest.stamps.keys().find_map(|id| node(id).founding());
        // A manifest that is older than a node's directory may have missed a start.
        let is_newer = |(id, &count)| node(id).stamp().is_some_and(|it| it.count > count);
        if manifest.stamps.iter().any(is_newer) {
            manifest.epoch = None;
        }
        // A snapshot of a lone node has no peer that could vouch for the others.
        if let [local, _, ..] = &manifest.peers[..]
            && stamp::is_marked_restored(node(&local.id.0).path())
        {
            manifest.newest_in_snapshot = manifest.peers.iter().map(|peer| peer.id).max();
        }
        Ok(Self {
            path: path.clone(),
            founding: founding.or(manifest.founding.map(Founding)),
            manifest,
            stamped: Instant::now(),
            has_lost_contacts,
            cache_bytes: config.cache_bytes,
            runs: BTreeMap::new(),
            lock,
        })
    }

    /// Creates the first node of the cluster that this directory was opened to join.
    pub(super) fn found(&mut self, config: &Config) -> Result<NodeId, Error> {
        let settings = founding_settings(config)?;
        self.check_not_replaced()?;
        self.check_vacant(NodeId(1))?;
        self.founding = Some(Founding(random()));
        let (path, cluster) = (&self.path, self.cluster());
        self.manifest = founding::begin(path, cluster, Some(1), settings, self.founding)?;
        founding::finish(&self.path).map_err(|error| Error::data(&self.path, error))?;
        Ok(NodeId(1))
    }

    /// Returns whether the path has come to hold another store or another history of this one, as when
    /// a volume is mounted late. The directory must then be opened again.
    pub(super) fn is_replaced(&self) -> bool {
        self.holds_other_store() || self.holds_other_history()
    }

    fn holds_other_store(&self) -> bool {
        let found = Manifest::read(&self.path).ok().flatten();
        let is_foreign = |own| {
            let foundings = self.nodes().into_iter().map(|id| self.node(id).founding());
            foundings.flatten().any(|found| found != own)
        };
        found.is_some_and(|found| self.manifest.is_displaced_by(&found))
            || self.founding.is_some_and(is_foreign)
    }

    pub(super) fn has_lost_contacts(&self) -> bool {
        self.has_lost_contacts
    }

    /// Returns whether the local node has yet to be seen in a settled layout.
    pub(super) fn is_joining(&self) -> bool {
        self.manifest.joining
    }

    pub(super) fn record_admission(&mut self) -> Result<(), Error> {
        self.update(|manifest| manifest.joining = false)
    }

    pub(super) fn cluster(&self) -> ClusterId {
        self.manifest.cluster
    }

    pub(super) fn nodes(&self) -> Vec<NodeId> {
        self.manifest.stamps.keys().copied().map(NodeId).collect()
    }

    /// Returns the nodes of this and other processes.
    pub(super) fn known_nodes(&self) -> Vec<NodeId> {
        match &self.manifest.peers[..] {
            [] => self.nodes(),
            peers => peers.iter().map(|peer| peer.id).collect(),
        }
    }

    pub(super) fn contacts(&self) -> Vec<Contact> {
        self.manifest.peers.clone()
    }

    /// Returns how many processes this directory can account for: the largest cluster that it remembers
    /// being part of, or its members together with the [removed](Self::removed) ones.
    pub(super) fn most_members(&self) -> u32 {
        let listed = || self.known_nodes().len() as u32;
        let with_removed = self.manifest.members.len() + self.manifest.removed.len();
        self.manifest
            .most_members
            .unwrap_or_else(listed)
            .max(with_removed as u32)
    }

    /// Returns the addresses of the members that were seen to leave.
    pub(super) fn removed(&self) -> &BTreeSet<String> {
        &self.manifest.removed
    }

    /// Keeps only the removed addresses that the options still list. One that returns to them later is
    /// a new member's. [`Self::begin_run`] saves this.
    pub(super) fn set_removed(&mut self, listed: BTreeSet<String>) {
        self.manifest.removed = listed;
    }

    /// Gives `network` what earlier runs have recorded. Returns the contacts that it may dial.
    pub(super) fn restore_network(&self, network: &Network) -> Vec<Contact> {
        if let Some(founding) = self.founding {
            network.adopt_founding(founding);
        }
        if let Some(address) = &self.manifest.other_founding {
            network.note_other_founding(address);
        }
        if let Some(newest) = self.manifest.newest_in_snapshot {
            network.note_restore(newest);
        }
        let mut contacts = self.contacts();
        let is_withheld = |peer: &mut Contact| self.manifest.withheld.contains(&peer.id);
        for contact in contacts.extract_if(.., is_withheld) {
            network.withhold(contact);
        }
        contacts
    }

    /// Records what `network` has learned, and the members in `layout`.
    pub(super) fn record_network(
        &mut self,
        network: &Network,
        layout: &Layout,
    ) -> Result<(), Error> {
        let ring = &layout.last_settled().1.ring;
        self.founding = network.founding();
        for id in self.nodes() {
            if let Some(founding) = self.founding.filter(|_| self.is_in_place(id))
                && let Err(error) = self.node(id).set_founding(founding)
            {
                // The node reports what is wrong with its disk, and the peers have the number.
                tracing::debug!(%error, "cannot write the `founding` file");
            }
        }
        self.update(|manifest| {
            // In this order, an address that is confirmed meanwhile is at worst withheld again.
            manifest.withheld = network.withheld();
            if layout.stage().version >= manifest.layout {
                manifest.set_members(ring.nodes().map(|node| node.id).collect());
            }
            manifest.set_peers(network.contacts());
            manifest.most_members = manifest.most_members.max(Some(ring.len() as u32));
            manifest.other_founding = network.other_founding();
            manifest.founding = network.founding().map(|founding| founding.0);
        })
    }

    /// Records that node `id` now runs here at `address`, among `contacts`. Returns its own contact.
    ///
    /// If the manifest has no record of `id`, the node is recorded as joining. If `contacts` already
    /// lists it, it is a member that lost its disk, so it is also marked stale and will resync.
    pub(super) fn begin_run(
        &mut self,
        id: NodeId,
        address: &str,
        mut contacts: Vec<Contact>,
        options: &Peering,
    ) -> Result<Contact, Error> {
        let last = contacts.extract_if(.., |contact| contact.id == id).next();
        let is_restart = self.manifest.stamps.contains_key(&id.0);
        if !is_restart {
            self.check_vacant(id)?;
        }
        // The clock covers a restored manifest, and the counter a clock that was set back.
        // No peer has told its time yet.
        let now = clock::local_millis();
        let is_listed = last.is_some();
        let local = Contact {
            id,
            instance: last.as_ref().map_or_else(random, |last| last.instance),
            generation: last.map_or(now, |last| now.max(last.generation.saturating_add(1))),
            address: address.to_owned(),
        };
        contacts.insert(0, local.clone());
        let site = Site::current(&self.path, options);
        let withheld = site.withheld_peers(&self.manifest, &local, options);
        if !withheld.is_empty() && withheld.len() + 1 == contacts.len() {
            tracing::warn!(
                "this process has a new address and may be a copy, so it dials only --join; to \
                 move the node here, list a member there"
            );
        }
        let size = options.cluster_size(|seed| seed == address);
        let edit = |manifest: &mut Manifest| {
            // Once the options have followed a shrinking cluster, higher ones mean that it grew again.
            manifest.most_members = manifest.most_members.min(Some(size));
            (manifest.site, manifest.withheld) = (Some(site.clone()), withheld.clone());
            if !manifest.stamps.contains_key(&id.0) {
                manifest.joining = true;
                // An empty directory has no stamp, so this makes it stale.
                manifest.stamps.insert(id.0, is_listed.into());
            }
            manifest.register(id);
            manifest.set_peers(contacts.clone());
        };
        match self.update(edit) {
            // A full disk must not keep the node from serving reads. The next stamp saves this.
            Err(error) if is_restart => {
                tracing::warn!(%error, "cannot record this start");
                edit(&mut self.manifest);
            }
            updated => updated?,
        }
        Ok(local)
    }

    /// Returns the saved epoch of the fencing tokens, unless it is lost or may be outdated.
    pub(super) fn epoch(&self) -> Option<u32> {
        self.manifest.epoch
    }

    pub(super) fn save_epoch(&mut self, epoch: u32) -> Result<(), Error> {
        self.update(|manifest| manifest.epoch = manifest.epoch.max(Some(epoch)))
    }

    pub(super) fn node(&self, id: NodeId) -> NodeDir {
        NodeDir::new(&self.path, self.cluster(), id)
    }

    pub(super) fn next_id(&self) -> NodeId {
        NodeId(self.manifest.next_id)
    }

    pub(super) fn layout_version(&self) -> u64 {
        self.manifest.layout
    }

    pub(super) fn record_layout_version(&mut self, version: u64) -> Result<(), Error> {
        self.update(|manifest| manifest.layout = manifest.layout.max(version))
    }

    /// Fails if the directory of a new node holds files of an earlier one with the same id.
    pub(super) fn check_vacant(&self, id: NodeId) -> Result<(), Error> {
        let node = self.node(id);
        if !stopped::holds_node(node.path()) {
            return Ok(());
        }
        let problem = "a new node needs this path, but it holds an earlier node's files, as after a \
                       restore; move it out of the data directory, and try again";
        Err(Error::data(node.path(), problem))
    }

    /// Records a node before its directory is created, so that its id is never issued again.
    pub(super) fn register(&mut self, id: NodeId) -> Result<(), Error> {
        self.update(|manifest| manifest.register(id))
    }

    /// Returns whether a node's directory was wiped, marked as restored, or replaced by a copy from
    /// before its stamp was last renewed.
    pub(super) fn is_stale(&self, id: NodeId) -> bool {
        stamp::is_stale(self.node(id).path(), self.stamp(id)).unwrap_or(false)
    }

    /// Returns whether a node's stamp is no longer the one that was written.
    pub(super) fn has_lost_stamp(&self, id: NodeId) -> bool {
        let found = self.node(id).stamp();
        found.is_none_or(|found| found.count < self.stamp(id))
    }

    /// Returns the time since stamps were last renewed.
    pub(super) fn stamp_age(&self) -> Duration {
        self.stamped.elapsed()
    }

    /// Makes all existing copies of these nodes' directories stale. The manifest is written last,
    /// so a failure only leaves those copies undetected.
    pub(super) fn renew_stamps(&mut self, nodes: &[NodeId]) {
        let warn = |error| tracing::warn!(%error, "cannot mark a node's directory as current");
        self.stamped = Instant::now();
        if self.check_not_replaced().is_err() {
            return;
        }
        let mut stamps = Vec::new();
        for &id in nodes {
            let (node, count) = (self.node(id), self.stamp(id).saturating_add(1));
            let run = self.runs.get(&id).map_or_else(random, |run| run.number);
            match Stamp::write(node.path(), count, run) {
                Ok(()) => stamps.push((id.0, count)),
                Err(error) => warn(error),
            }
        }
        self.update(|manifest| manifest.stamps.extend(stamps))
            .unwrap_or_else(warn);
    }

    /// Returns whether the whole cluster is here, and every node is an older copy.
    pub(super) fn is_rolled_back(&self) -> bool {
        let is_copy = |&id| self.is_stale(id) && stamp::is_whole_copy(self.node(id).path());
        self.known_nodes() == self.nodes() && self.nodes().iter().all(is_copy)
    }

    /// Treats the nodes' directories as current, whatever their age.
    pub(super) fn accept_rollback(&mut self) -> Result<(), Error> {
        self.renew_stamps(&self.nodes());
        self.update(|manifest| manifest.layout = 0)?;
        let unmark = |id| stamp::unmark_restored(self.node(id).path());
        self.nodes().into_iter().try_for_each(unmark)
    }

    /// Moves the directory of a stopped former member aside.
    pub(super) fn retire(&mut self, id: NodeId) -> Result<(), Error> {
        self.check_not_replaced()?;
        let node = self.node(id);
        if node.path().symlink_metadata().is_ok() {
            let removed = self.path.join(REMOVED);
            let mut target = NodeDir::new(&removed, self.cluster(), id).path().to_owned();
            while target.exists() {
                target.add_extension("again");
            }
            DirBuilder::new()
                .recursive(true)
                .mode(0o700)
                .create(&removed)
                .and_then(|()| fs::rename(node.path(), target))
                .and_then(|()| sync_directory(&removed))
                .unwrap_or_else(|error| {
                    // A mount point, for example, cannot be moved. It is ignored from now on.
                    tracing::warn!(path = ?node.path(), %error, "cannot move a former node");
                });
        }
        self.update(|manifest| {
            manifest.stamps.remove(&id.0);
            manifest.founding = None;
        })
    }

    /// Returns the directories of former nodes in which files had been set aside.
    pub(super) fn retired_with_set_aside_files(&self) -> Vec<PathBuf> {
        let retired = fs::read_dir(self.path.join(REMOVED)).into_iter().flatten();
        let mut found: Vec<_> = retired.flatten().map(|node| node.path()).collect();
        found.retain(|node| !set_aside_files(node).is_empty());
        found.sort();
        found
    }

    /// Returns the count that was last written to a node's directory.
    pub(super) fn stamp(&self, id: NodeId) -> u64 {
        self.manifest.stamps.get(&id.0).copied().unwrap_or(0)
    }

    fn check_not_replaced(&self) -> Result<(), Error> {
        if self.is_replaced() {
            return Err(Error::data(&self.path, "it now holds another store"));
        }
        self.lock
            .check_in_place()
            .map_err(|error| Error::data(&self.path, error))
    }

    fn update(&mut self, edit: impl FnOnce(&mut Manifest)) -> Result<(), Error> {
        let mut manifest = self.manifest.clone();
        edit(&mut manifest);
        if manifest != self.manifest {
            self.check_not_replaced()?;
            manifest.write(&self.path)?;
            self.manifest = manifest;
        }
        Ok(())
    }
}

/// Fails if the directory holds a cluster.
pub(super) fn check_unused(path: &Path) -> Result<(), Error> {
    if Manifest::read(path)?.is_none() && founding::existing_nodes(path)?.is_empty() {
        return Ok(());
    }
    let problem = "it already holds a store; use it as it is, or choose an empty directory";
    Err(Error::data(path, problem))
}

fn founding_settings(config: &Config) -> Result<Settings, Error> {
    super::settings::apply(Settings::DEFAULT, &config.settings)
        .map_err(|error| Error::Config(super::explain_setting(&error)))
}

fn check_mode(
    config: &Config,
    peering: Option<&Peering>,
    manifest: &Manifest,
) -> Result<(), Error> {
    let surface = config.option_surface;
    let problem = match peering {
        None if !manifest.peers.is_empty() => Unprepared::NoPeering.describe(surface),
        Some(_) if manifest.stamps.len() > 1 => format!(
            "it holds several nodes, but a process with peers runs one; use an empty directory, \
             or start without {} and remove the other nodes first",
            Terms::of(surface).peering
        ),
        _ => return Ok(()),
    };
    Err(Error::data(&config.data, problem))
}

/// Atomically and durably replaces a file with one that is private to its owner.
pub(super) fn replace_file(directory: &Path, name: &str, text: &str) -> Result<(), Error> {
    let (temporary, path) = (directory.join(format!(".{name}.new")), directory.join(name));
    File::options()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&temporary)
        .and_then(|mut file| {
            file.write_all(text.as_bytes())?;
            file.sync_all()?;
            fs::rename(&temporary, &path)?;
            sync_directory(directory)
        })
        .map_err(|error| Error::data(&path, error))
}

pub(super) fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}
