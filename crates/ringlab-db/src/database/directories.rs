//! The data directories that this process's databases use. A database closes in the background, so
//! the next user of its directory has to wait for it.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::lifecycle::Progress;
use crate::{Config, Error};

type Entries = Vec<(PathBuf, Progress)>;

static DATABASES: Mutex<Entries> = Mutex::new(Vec::new());

/// The databases that had a directory at some moment, under any of its names.
#[derive(Default)]
pub struct Users(Vec<Progress>);

/// Records a new database, and returns the earlier ones in its directory. It waits only for those, so
/// no two can wait for each other.
pub(super) fn register(config: &Config, progress: &Progress) -> Users {
    let users = Users::of(config);
    if let Some(path) = directory(config) {
        databases().push((path, progress.clone()));
    }
    users
}

#[doc(hidden)]
impl Users {
    pub fn of(config: &Config) -> Self {
        let Some(path) = directory(config) else {
            return Self::default();
        };
        let mut all = databases().clone();
        all.retain(|(other, _)| is_same(&path, other));
        Self(all.into_iter().map(|(_, progress)| progress).collect())
    }

    /// Waits until those that are closing have freed the directory.
    pub async fn await_closing(&self) {
        for user in self.0.iter().filter(|user| user.is_closing()) {
            user.stopped().await;
        }
    }

    /// Names the holder of the directory's lock, as far as this process knows it.
    pub(super) fn explain(&self, error: Error) -> Error {
        match &error {
            Error::Data { path, .. }
                if error.is_in_use() && !self.0.iter().all(Progress::has_stopped) =>
            {
                let problem = "the directory is in use by another `Database` of this program, or by \
                               its `Watcher`; clone that one, or close it first";
                Error::in_use(path, problem)
            }
            Error::Data { path, .. } if error.is_in_use() => {
                let problem = "the directory is in use by another process, or by a `Server` of this \
                               program; stop it, or use another directory";
                Error::in_use(path, problem)
            }
            _ => error,
        }
    }
}

fn directory(config: &Config) -> Option<PathBuf> {
    config.backend.is_none().then(|| config.data.clone())
}

fn is_same(one: &Path, other: &Path) -> bool {
    let resolved = || one.canonicalize().ok().zip(other.canonicalize().ok());
    one == other || resolved().is_some_and(|(one, other)| one == other)
}

/// Returns the databases that have not stopped.
fn databases() -> MutexGuard<'static, Entries> {
    let mut all = DATABASES.lock().unwrap_or_else(PoisonError::into_inner);
    all.retain(|(_, progress)| !progress.has_stopped());
    all
}
