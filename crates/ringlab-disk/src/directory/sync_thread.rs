//! A thread that syncs one file at a time.

use std::fs::File;
use std::io;
use std::sync::{Arc, mpsc};
use std::thread;

/// The thread exits when this is dropped.
#[derive(Debug)]
pub(super) struct SyncThread {
    files: mpsc::Sender<Arc<File>>,
    results: mpsc::Receiver<io::Result<()>>,
}

impl SyncThread {
    /// Starts the thread. It calls `on_synced` whenever a result is ready.
    pub(super) fn spawn(on_synced: impl Fn() + Send + 'static) -> io::Result<Self> {
        let (files, requests) = mpsc::channel::<Arc<File>>();
        let (replies, results) = mpsc::channel();
        thread::Builder::new().name("sync".into()).spawn(move || {
            for file in requests {
                if replies.send(file.sync_data()).is_ok() {
                    on_synced();
                }
            }
        })?;
        Ok(Self { files, results })
    }

    pub(super) fn start(&self, file: Arc<File>) {
        // If the thread has died, `finish` reports it.
        self.files.send(file).ok();
    }

    /// Waits for the result of the sync that was started.
    pub(super) fn finish(&self) -> io::Result<()> {
        let result = self.results.recv();
        result.unwrap_or_else(|_| Err(io::Error::other("the sync thread has stopped")))
    }
}
