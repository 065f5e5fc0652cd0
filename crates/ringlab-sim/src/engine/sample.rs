//! Lists the keys from which a sample is drawn.

use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, PreferenceList};

use super::Engine;
use super::protocol::UndoAction;

impl Engine {
    /// Iterates over every `stride`th loaded or added key, unless it was deleted or lost.
    pub(crate) fn keys_by_stride(&self, stride: usize) -> impl Iterator<Item = (&[u8], Token)> {
        let (contents, keyspace) = (&self.contents, self.contents.keyspace());
        let loaded = (0..keyspace.len())
            .step_by(stride)
            .map(|row| (keyspace.key(row), keyspace.token(row)))
            .filter(|&(_, token)| !contents.is_lost(token))
            .filter(|(key, _)| contents.deletes_max() == 0 || !contents.is_deleted(key));
        let added = contents.added_keys().step_by(stride);
        loaded.chain(added.map(|(key, _)| (key.bytes(), key.token())))
    }

    /// Returns whether reads already use the layout that the last change leads to. O(nodes).
    pub(crate) fn has_switched_reads(&self) -> bool {
        let serving = self.layout().placement();
        serving.sizes == self.spec.settings.quorum_config()
            && serving.ring.nodes().eq(self.rings.current().nodes())
    }

    /// Returns the replicas of `token` before the last change, if that was a change of nodes.
    pub(crate) fn previous_replicas(&self, token: Token) -> Option<PreferenceList> {
        let (ring, _) = self.rings.previous()?;
        let is_of_settings = matches!(
            self.last_change.report()?.action,
            UndoAction::Set(..) | UndoAction::Configure
        );
        (!is_of_settings).then(|| ring.preference_list(token, self.spec.settings.replication()))
    }

    /// Returns the replicas of `token` once the change in progress completes.
    pub(crate) fn planned_replicas(&self, token: Token) -> Vec<NodeId> {
        let replication = self.spec.settings.replication();
        self.rings
            .current()
            .preference_list(token, replication)
            .to_vec()
    }
}
