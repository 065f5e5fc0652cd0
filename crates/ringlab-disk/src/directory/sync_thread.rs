//! A thread that syncs one file at a time.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, mpsc};
use std::thread;

use super::file_id::FileId;
use super::lock;

/// A file to sync, and the places in which a restart will look for its contents.
#[derive(Debug)]
pub(super) struct SyncJob {
    pub(super) file: Arc<File>,
    /// The file itself and the manifest that leads to it, each with its path.
    pub(super) places: [Option<(FileId, PathBuf)>; 2],
}

impl SyncJob {
    /// Syncs the file, and returns whether the paths still lead to the same files.
    pub(super) fn run(&self) -> io::Result<bool> {
        self.file.sync_data()?;
        Ok(self
            .places
            .iter()
            .flatten()
            .all(|(id, path)| id.is_at(path)))
    }
}

/// The thread exits when this is dropped.
#[derive(Debug)]
pub(super) struct SyncThread {
    jobs: mpsc::Sender<SyncJob>,
    results: Mutex<mpsc::Receiver<io::Result<bool>>>,
}

impl SyncThread {
    /// Starts the thread. It calls `on_synced` whenever a result is ready.
    pub(super) fn spawn(on_synced: impl Fn() + Send + 'static) -> io::Result<Self> {
        let (jobs, requests) = mpsc::channel::<SyncJob>();
        let (replies, results) = mpsc::channel();
        thread::Builder::new().name("sync".into()).spawn(move || {
            for job in requests {
                if replies.send(job.run()).is_ok() {
                    on_synced();
                }
            }
        })?;
        let results = Mutex::new(results);
        Ok(Self { jobs, results })
    }

    pub(super) fn start(&self, job: SyncJob) {
        // If the thread has died, `finish` reports it.
        self.jobs.send(job).ok();
    }

    /// Waits for the result of the sync that was started.
    pub(super) fn finish(&self) -> io::Result<bool> {
        let result = lock(&self.results).recv();
        result.unwrap_or_else(|_| Err(io::Error::other("the sync thread has stopped")))
    }
}
