//! Chooses and saves the epoch of this run's fencing tokens.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::next_epoch;
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::data_dir::DataDir;
use crate::api_error::{ApiResult, Code, Remedy};
use crate::clock;
use crate::driver::{Job, NodeHandle};

/// How long a write waits for its epoch to be saved.
const SAVE_TIME_MAX: Duration = Duration::from_secs(5);

/// Returns an epoch above those of all earlier runs, and tries to save it. Without a saved epoch, this
/// blocks while the nodes read all their records.
pub(super) fn begin(data_dir: &mut DataDir, nodes: &BTreeMap<NodeId, NodeHandle>) -> u32 {
    let held = std::iter::once(nodes).flat_map(highest_epochs);
    let epoch = next_epoch(data_dir.epoch(), clock::local_millis() / 1000, held);
    if let Err(error) = data_dir.save_epoch(epoch) {
        // A full disk must not keep the nodes from serving reads. Each write tries again.
        tracing::warn!(%error, "cannot record this start");
    }
    epoch
}

/// Asks all nodes at once. One that is down yields `None`.
fn highest_epochs(nodes: &BTreeMap<NodeId, NodeHandle>) -> Vec<Option<u32>> {
    let ask = |node: &NodeHandle| {
        let (reply, answer) = mpsc::channel();
        let job = Job::Inspect(Box::new(move |node| {
            let _ = reply.send(node.highest_epoch());
        }));
        node.mailbox().send(job).ok().map(|()| answer)
    };
    let answers = Vec::from_iter(nodes.values().map(ask)).into_iter();
    answers.map(|answer| answer?.recv().ok()?).collect()
}

/// The epoch in the manifest, so that a write need not lock the data directory.
pub(super) struct SavedEpoch {
    epoch: AtomicU32,
    data_dir: Arc<Mutex<DataDir>>,
}

impl SavedEpoch {
    pub(super) const fn new(epoch: u32, data_dir: Arc<Mutex<DataDir>>) -> Self {
        Self {
            epoch: AtomicU32::new(epoch),
            data_dir,
        }
    }

    /// Saves `epoch` unless that has been done. Call this before sending a write of that epoch.
    pub(super) async fn save(&self, epoch: u32) -> ApiResult<()> {
        if epoch <= self.epoch.load(Relaxed) {
            return Ok(());
        }
        let save = async {
            let mut data_dir = self.data_dir.clone().lock_owned().await;
            // After an error the write goes ahead, because deletes must work on a full disk.
            if let Ok(Ok(())) = spawn_blocking(move || data_dir.save_epoch(epoch)).await {
                self.epoch.fetch_max(epoch, Relaxed);
            }
        };
        Box::pin(timeout(SAVE_TIME_MAX, save)).await.map_err(|_| {
            Code::Timeout
                .error("cluster.json could not be updated in time")
                .advise(Remedy::SeeStatus)
        })
    }
}
