//! Tells a node that has moved from a copy of its directory that was started somewhere else, for
//! example to rehearse a restore. Such a copy must not dial the peers that it remembers.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use ringlab_core::ring::NodeId;
use ringlab_wire::Contact;
use serde::{Deserialize, Serialize};

use super::Manifest;
use crate::Peering;

const BOOT_ID: &str = "/proc/sys/kernel/random/boot_id";

/// Where a directory was last run.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Site {
    /// The address that peers were to be accepted on. A copy may have been given the advertised one.
    listen: String,
    /// The boot, device and inode of the directory. A snapshot of a disk or a machine keeps the last
    /// two, so nothing identifies a directory across a reboot.
    directory: Option<String>,
}

impl Site {
    pub(super) fn current(path: &Path, options: &Peering) -> Self {
        let directory = fs::read_to_string(BOOT_ID).ok().zip(path.metadata().ok());
        Self {
            listen: options.listen.to_string(),
            directory: directory
                .map(|(boot, file)| format!("{}/{}/{}", boot.trim(), file.dev(), file.ino())),
        }
    }

    /// Returns the peers in `manifest` that `local` may not dial from here, until a node that it was
    /// given confirms their addresses.
    pub(super) fn withheld_peers(
        &self,
        manifest: &Manifest,
        local: &Contact,
        options: &Peering,
    ) -> Vec<NodeId> {
        let last = manifest.site.as_ref();
        let has_moved = |peer: &Contact| peer.id == local.id && peer.address != local.address;
        let is_elsewhere = manifest.peers.iter().any(has_moved)
            || last.is_some_and(|last| last.listen != self.listen);
        let is_original =
            self.directory.is_some() && last.is_some_and(|last| last.directory == self.directory);
        let is_withheld = |peer: &&Contact| {
            let is_doubtful =
                (is_elsewhere && !is_original) || manifest.withheld.contains(&peer.id);
            is_doubtful && peer.id != local.id && !options.join.contains(&peer.address)
        };
        let peers = manifest.peers.iter().filter(is_withheld);
        peers.map(|peer| peer.id).collect()
    }
}
