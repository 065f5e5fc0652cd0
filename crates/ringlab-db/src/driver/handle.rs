//! The owner's side of a node's thread.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLockReadGuard};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use ringlab_core::internal::supervision::NodeReport;
use ringlab_disk::directory::StrandedFiles;

use super::reporter::Published;
use super::transport::Transport;
use super::{Driver, IdleNode, Job, LastTurn, Mailbox, Node, Reporter, mailbox};
use crate::backend::WriteLog;

/// A node that runs, or once failed to. Dropping the handle stops it.
pub(crate) struct NodeHandle {
    mailbox: Mailbox,
    report: Published,
    idle: IdleNode,
    write_log: WriteLog,
    thread: Option<JoinHandle<()>>,
    created: Instant,
    stranded: Arc<Mutex<Option<Arc<Stranded>>>>,
}

/// The open files of a node that has exited, which its next start would not find.
pub(crate) struct Stranded {
    pub(crate) files: StrandedFiles,
    pub(crate) since: Instant,
}

/// A node that already receives messages, but does not handle them yet.
pub(crate) struct AttachedNode {
    driver: Driver,
    inbox: mailbox::Inbox,
    handle: NodeHandle,
}

impl AttachedNode {
    pub(crate) fn new(node: Node, seed: u64, transport: Arc<dyn Transport>) -> Self {
        let (mailbox, inbox) = mailbox::channel();
        let (reporter, report) = Reporter::new(&node);
        transport.attach(node.id(), mailbox.clone());
        let driver = Driver::new(node, seed, reporter, transport);
        Self {
            handle: NodeHandle {
                mailbox,
                report,
                idle: IdleNode::default(),
                write_log: driver.write_log.clone(),
                thread: None,
                created: Instant::now(),
                stranded: Arc::default(),
            },
            driver,
            inbox,
        }
    }

    /// Runs `action` once the node has verified its disk, and has synced the result.
    pub(crate) fn after_verification(&mut self, action: impl FnOnce() + Send + Sync + 'static) {
        self.driver.after_verification = Some(Box::new(action));
    }

    pub(crate) fn spawn(self) -> io::Result<NodeHandle> {
        let Self {
            driver,
            inbox,
            mut handle,
        } = self;
        let mailbox = handle.mailbox.clone();
        let disk = driver.node.storage().engine().disk();
        // Sending fails only if the node has exited.
        disk.sync_in_background(move || drop(mailbox.send(Job::Synced)))?;
        disk.compact_in_background()?;
        let thread = thread::Builder::new().name(format!("node-{}", driver.node.id().0));
        let (stranded, idle) = (handle.stranded.clone(), handle.idle.clone());
        handle.thread = Some(thread.spawn(move || {
            *lock(&stranded) = Box::new(driver).run(&inbox, &idle).map(|files| {
                let since = Instant::now();
                Arc::new(Stranded { files, since })
            });
        })?);
        Ok(handle)
    }
}

impl NodeHandle {
    /// Stands in for a node that could not start.
    pub(crate) fn failed(reason: String) -> Self {
        Self {
            mailbox: mailbox::channel().0,
            report: Published::new(LastTurn::new(NodeReport::failed(reason))),
            idle: IdleNode::default(),
            write_log: WriteLog::new(),
            thread: None,
            created: Instant::now(),
            stranded: Arc::default(),
        }
    }

    pub(crate) fn mailbox(&self) -> &Mailbox {
        &self.mailbox
    }

    pub(crate) fn idle(&self) -> &IdleNode {
        &self.idle
    }

    pub(crate) fn write_log(&self) -> &WriteLog {
        &self.write_log
    }

    /// Borrows what the node last published. It cannot finish a turn until that is released.
    pub(crate) fn last_turn(&self) -> RwLockReadGuard<'_, LastTurn> {
        self.report.read()
    }

    /// Copies the node's current report.
    pub(crate) fn report(&self) -> NodeReport {
        self.last_turn().current_report()
    }

    pub(crate) fn age(&self) -> Duration {
        self.created.elapsed()
    }

    /// Asks the node to finish its queued jobs and exit.
    pub(crate) fn stop(&self) {
        // This fails only if it has exited already.
        let _ = self.mailbox.send(Job::Stop);
    }

    /// Returns whether the node has released its directory.
    pub(crate) fn has_exited(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }

    pub(crate) fn stranded(&self) -> Option<Arc<Stranded>> {
        lock(&self.stranded).clone()
    }

    /// Closes the stranded files, which may be their end.
    pub(crate) fn release_stranded(&self) {
        lock(&self.stranded).take();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Drop for NodeHandle {
    fn drop(&mut self) {
        self.stop();
    }
}
