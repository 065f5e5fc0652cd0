//! Handles a data directory, or a node's directory, that is swapped for another while it is in use.
//!
//! | The path now leads to | The server |
//! |---|---|
//! | a copy made since the node started | brings it up to date from the node's open files |
//! | any other copy of this store | opens it as it is, and adds those files to it as `*.aside` |
//! | another store | opens it as it is |
//! | no node | refills the node |
//! | no data directory | waits, with the files still open |

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use ringlab_core::ring::NodeId;
use ringlab_disk::directory::StrandedFiles;

use super::{DataDir, Manifest, Stamp, random};
use crate::Error;

/// How long a directory must stay unchanged before it counts as completely copied.
const QUIET_TIME: Duration = Duration::from_secs(1);

/// One start of a node.
pub(super) struct Run {
    /// Identifies the run in the stamps that it writes.
    pub(super) number: u64,
    /// The device and inode of the directory.
    place: Option<(u64, u64)>,
    /// The stamp once the node had started, which is an earlier run's if the disk was full.
    first_stamp: Option<Stamp>,
}

impl DataDir {
    /// Records that these nodes have opened their directories, and writes a stamp file in each.
    pub(in crate::cluster) fn begin_runs(&mut self, nodes: &[NodeId]) {
        for &id in nodes {
            let run = Run {
                number: random(),
                place: place_of(self.node(id).path()),
                first_stamp: None,
            };
            self.runs.insert(id, run);
        }
        self.renew_stamps(nodes);
        for &id in nodes {
            let stamp = self.node(id).stamp();
            self.runs
                .entry(id)
                .and_modify(|run| run.first_stamp = stamp);
        }
    }

    /// Returns whether a node's path leads to the directory that it has opened.
    pub(in crate::cluster) fn is_in_place(&self, id: NodeId) -> bool {
        let opened = self.runs.get(&id).and_then(|run| run.place);
        opened.is_some() && opened == place_of(self.node(id).path())
    }

    /// Returns whether no other program seems to be moving or copying a node's directory.
    pub(in crate::cluster) fn is_quiet(&self, id: NodeId) -> bool {
        let node = self.node(id);
        let files = fs::read_dir(node.path()).into_iter().flatten().flatten();
        let mut paths = files
            .map(|file| file.path())
            .chain([node.path().to_owned()]);
        self.is_in_place(id) || !paths.any(|path| has_just_changed(&path))
    }

    /// Returns whether the path leads to the directory that is locked.
    pub(in crate::cluster) fn is_locked(&self) -> bool {
        self.lock.check_in_place().is_ok()
    }

    /// Returns whether a data directory has taken the place of the locked one, and is complete.
    pub(in crate::cluster) fn has_successor(&self) -> bool {
        !self.is_locked()
            && matches!(Manifest::read(&self.path), Ok(Some(_)))
            && !has_just_changed(&self.path)
            && self.nodes().into_iter().all(|id| self.is_quiet(id))
    }

    /// Continues in the directory that is now at the path, if it was copied from the running nodes.
    pub(in crate::cluster) fn follow_copy(&mut self) -> Result<(), Error> {
        if self.is_locked() || self.holds_other_store() || !self.has_running_copy() {
            return Ok(());
        }
        let path = &self.path;
        self.lock
            .reopen()
            .map_err(|error| Error::directory(path, error))?;
        tracing::warn!(
            ?path,
            "the data directory was swapped for its copy; continuing there"
        );
        self.manifest.write(path)
    }

    /// Saves the files that a stopped node had open, and that are not in its directory.
    ///
    /// Fails if that must be tried again before the node starts.
    pub(in crate::cluster) fn save_stranded(
        &mut self,
        id: NodeId,
        files: &StrandedFiles,
    ) -> Result<(), Error> {
        let node = self.node(id);
        let path = node.path();
        let is_ours = || node.recorded_owner() == Some((self.cluster(), id));
        if self.is_locked() && self.is_from_current_run(id) {
            files.write_to(&node.lock()?).map_err(|error| {
                let problem = format!(
                    "it lacks the latest writes, which cannot be added: {error}; fix that while \
                     this process runs, or put the original directory back"
                );
                Error::data(path, problem)
            })?;
            self.renew_stamps(&[id]);
            tracing::warn!(
                ?path,
                "brought a node's directory up to date from its open files"
            );
        } else if self.holds_other_store() || !path.is_dir() || !is_ours() {
            tracing::error!(
                ?path,
                "a node's directory is gone; keep it if it was moved, because `ringlab export \
                 --data` can read its writes"
            );
        } else if let Err(error) = files.set_aside_in(&node.lock()?) {
            tracing::error!(
                ?path,
                %error,
                "a node's directory was swapped for a copy that lacks its latest writes; keep the \
                 original, which `ringlab export --data` can read"
            );
        } else {
            tracing::error!(
                ?path,
                "a node's directory was swapped for a copy that lacks its latest writes; they are \
                 now in *.aside there, which `ringlab export --data DIR --salvage` reads"
            );
        }
        Ok(())
    }

    /// Returns whether the locked directory was swapped for one that the running nodes did not write.
    pub(super) fn holds_other_history(&self) -> bool {
        if self.nodes().is_empty() {
            return !self.is_locked();
        }
        self.has_successor() && !self.has_running_copy()
    }

    fn has_running_copy(&self) -> bool {
        self.nodes()
            .into_iter()
            .any(|id| self.is_from_current_run(id))
    }

    /// Returns whether a node's directory is the one that it has opened, or a copy made since then.
    fn is_from_current_run(&self, id: NodeId) -> bool {
        let found = self.runs.get(&id).zip(self.node(id).stamp());
        let is_own = |(run, stamp): (&Run, Stamp)| {
            stamp.run == Some(run.number) || Some(stamp) == run.first_stamp
        };
        found.is_some_and(is_own) || self.is_in_place(id)
    }
}

fn place_of(directory: &Path) -> Option<(u64, u64)> {
    let found = directory.metadata().ok()?;
    Some((found.dev(), found.ino()))
}

/// Goes by the inode's change time, which a copy cannot preserve, and so by this machine's clock.
fn has_just_changed(path: &Path) -> bool {
    let age = |file: fs::Metadata| {
        let changed = Duration::new(
            file.ctime().try_into().ok()?,
            file.ctime_nsec().try_into().ok()?,
        );
        (UNIX_EPOCH + changed).elapsed().ok()
    };
    path.metadata()
        .ok()
        .and_then(age)
        .is_some_and(|age| age < QUIET_TIME)
}
