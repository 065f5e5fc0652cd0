//! Keeps a process that joined after a snapshot out of the cluster that was restored from it. Its layout
//! and its data are newer, so the restored nodes would adopt them.

use ringlab_core::ring::NodeId;
use ringlab_wire::Contact;

use super::Network;

impl Network {
    /// Records that the local node was restored from a snapshot whose highest node id was `newest`.
    pub(crate) fn note_restore(&self, newest: NodeId) {
        self.newest_in_snapshot.get_or_init(|| newest);
    }

    /// Refuses a later node that only introduces itself. If it is a member, then this node has recruited
    /// it or will hear of it from the peer that did.
    pub(super) fn check_vouched_for(&self, contact: &Contact) -> Result<(), String> {
        let newest = self.newest_in_snapshot.get();
        let mut reports = self.links().into_iter().filter_map(|link| link.report());
        if newest.is_none_or(|&newest| contact.id <= newest)
            || self.link(contact.id).is_some()
            || reports.any(|report| report.reaches.contains(&contact.id))
        {
            return Ok(());
        }
        Err(format!(
            "node {0} is unknown to the members of a restored snapshot; if the whole cluster was \
             restored, stop node {0} and move its data directory away",
            contact.id.0
        ))
    }
}
