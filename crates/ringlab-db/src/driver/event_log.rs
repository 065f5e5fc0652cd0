//! Logs the events of a node that an operator should know of.

use ringlab_core::store::Event;
use tracing::{error, info, warn};

pub(super) fn log(event: &Event) {
    match event {
        Event::DiskFull => warn!("out of disk space or file descriptors; declining writes"),
        Event::DiskHasRoom => info!("accepting writes again"),
        Event::DiskFailed { reason } => error!(reason, "the disk failed; restarting the node"),
        Event::DataLost { cause, .. } => warn!(cause, "refilling from other replicas"),
        Event::Resynced => info!("refill finished"),
        Event::ChangeBegan { version, .. } => info!(layout = version, "change started"),
        Event::ChangeAborted { version } => info!(layout = version, "change cancelled"),
        Event::ChangeEnded { version } => info!(layout = version, "layout settled"),
        Event::ChangeStuck { version, waiting } => {
            warn!(layout = version, ?waiting, "change blocked")
        }
        Event::RangesLost { version, .. } => warn!(
            layout = version,
            "lost nodes may have held the only copy of some writes"
        ),
        Event::SettingsAdopted { epoch: epoch @ 1.. } => info!(epoch, "settings changed"),
        Event::HintsExpired { expired } => warn!(expired, "hints expired undelivered"),
        Event::Down { node, .. } => warn!(peer = node.0, "peer is down"),
        Event::Cleared { node, .. } => info!(peer = node.0, "peer is up"),
        _ => {}
    }
}
