//! A thread that runs slices of flushes and compactions, one at a time.

use std::io;
use std::sync::Mutex;
use std::sync::mpsc::{self, TryRecvError};
use std::thread;

use ringlab_core::internal::storage::Task;

use super::{Directory, lock};

/// Dropping this waits for the running task, so that no write outlasts the directory's lock.
#[derive(Debug)]
pub(super) struct TaskThread {
    tasks: mpsc::Sender<Box<Task>>,
    results: Mutex<mpsc::Receiver<Box<Task>>>,
    is_running: bool,
    finished: Option<Box<Task>>,
}

impl TaskThread {
    /// Starts the thread, which reaches the files through `directory`.
    pub(super) fn spawn(mut directory: Directory) -> io::Result<Self> {
        let (tasks, requests) = mpsc::channel::<Box<Task>>();
        let (replies, results) = mpsc::channel();
        thread::Builder::new()
            .name("compaction".into())
            .spawn(move || {
                for mut task in requests {
                    task.run(&mut directory);
                    // The node may change or delete any of these files before the next task.
                    lock(&directory.files).clear();
                    replies.send(task).ok();
                }
            })?;
        Ok(Self {
            tasks,
            results: Mutex::new(results),
            is_running: false,
            finished: None,
        })
    }

    /// Returns the task if the thread has died.
    pub(super) fn start(&mut self, task: Box<Task>) -> Result<(), Box<Task>> {
        self.tasks.send(task).map_err(|unsent| unsent.0)?;
        self.is_running = true;
        Ok(())
    }

    pub(super) fn is_finished(&mut self) -> bool {
        if self.is_running {
            let result = lock(&self.results).try_recv();
            self.is_running = matches!(result, Err(TryRecvError::Empty));
            self.finished = result.ok();
        }
        !self.is_running
    }

    pub(super) fn finish(&mut self) -> Option<Box<Task>> {
        if std::mem::take(&mut self.is_running) {
            self.finished = lock(&self.results).recv().ok();
        }
        self.finished.take()
    }
}

impl Drop for TaskThread {
    fn drop(&mut self) {
        self.finish();
    }
}

#[cfg(test)]
mod tests;
