//! A thread that syncs one file at a time.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, mpsc};
use std::thread;

use super::file_id::FileId;

/// An open file, and the path at which a restart will look for it.
#[derive(Debug)]
pub(super) struct SyncJob {
    pub(super) file: Arc<File>,
    pub(super) id: FileId,
    pub(super) path: PathBuf,
}

impl SyncJob {
    /// Syncs the file, and returns whether the path still leads to it.
    pub(super) fn run(&self) -> io::Result<bool> {
        self.file.sync_data()?;
        Ok(self.id.is_at(&self.path))
    }
}

/// The thread exits when this is dropped.
#[derive(Debug)]
pub(super) struct SyncThread {
    jobs: mpsc::Sender<SyncJob>,
    results: mpsc::Receiver<io::Result<bool>>,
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
        Ok(Self { jobs, results })
    }

    pub(super) fn start(&self, job: SyncJob) {
        // If the thread has died, `finish` reports it.
        self.jobs.send(job).ok();
    }

    /// Waits for the result of the sync that was started.
    pub(super) fn finish(&self) -> io::Result<bool> {
        let result = self.results.recv();
        result.unwrap_or_else(|_| Err(io::Error::other("the sync thread has stopped")))
    }
}
