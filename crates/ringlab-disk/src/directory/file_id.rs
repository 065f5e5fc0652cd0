//! Tells whether a path still leads to a file that is open.

use std::fs::{File, Metadata};
use std::io;
use std::path::Path;

/// A device and an inode number, which no other file has while this one is open. Only Unix has them,
/// so elsewhere all files are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FileId(u64, u64);

impl FileId {
    pub(super) fn of(file: &File) -> io::Result<Self> {
        file.metadata().map(Self::from)
    }

    /// Takes one system call if the answer is yes.
    pub(super) fn is_at(self, path: &Path) -> bool {
        #[cfg(target_os = "linux")]
        {
            use rustix::fs::{AtFlags, CWD, StatxFlags, makedev, statx};

            // Once a file's times have been asked for, its next write must update the inode.
            let found = statx(CWD, path, AtFlags::empty(), StatxFlags::INO).map(|file| {
                Self(
                    makedev(file.stx_dev_major, file.stx_dev_minor),
                    file.stx_ino,
                )
            });
            if found == Ok(self) {
                return true;
            }
        }
        path.metadata().is_ok_and(|file| Self::from(file) == self)
    }
}

impl From<Metadata> for FileId {
    #[cfg(unix)]
    fn from(file: Metadata) -> Self {
        use std::os::unix::fs::MetadataExt;
        Self(file.dev(), file.ino())
    }

    #[cfg(not(unix))]
    fn from(_: Metadata) -> Self {
        Self(0, 0)
    }
}
