//! Finds the copies that outlive an erased disk, and destroys the preloaded rows that have none.

use ringlab_core::internal::protocol::Message;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::storage::RangeSet;

use super::batches::messages_in;
use super::{Cluster, Node, ScheduledEvent};

impl Cluster {
    /// Removes the preloaded rows in `ranges` from all present and future nodes.
    pub(crate) fn destroy_rows(&mut self, ranges: &RangeSet) {
        let hosts = self.hosts.values_mut().filter(|host| !host.is_stale);
        self.preloaded
            .destroy(ranges, hosts.map(|host| &mut host.node));
    }

    /// Iterates over the nodes whose state matches their disk: all but the wiped and not restarted.
    pub(crate) fn nodes_with_disks(&self) -> impl Iterator<Item = &Node> {
        let hosts = self.hosts.values().filter(|host| !host.is_stale);
        hosts.map(|host| &host.node)
    }

    /// Iterates over the records that are on their way to a running or paused node.
    pub(crate) fn records_in_flight(&self) -> impl Iterator<Item = (Key, Siblings)> {
        let scheduled = self.schedule.events().map(|(_, event)| event);
        let sent = scheduled
            .chain(self.holding.events())
            .filter_map(|event| match event {
                ScheduledEvent::Input(to, input) if self.is_up(*to) => Some(input),
                _ => None,
            });
        let packets = sent.chain(self.pauses.inputs()).filter_map(messages_in);
        packets
            .flat_map(|(_, messages)| messages)
            .filter_map(|message| match message.contents() {
                Message::Replicate { key, siblings, .. }
                | Message::Repair { key, siblings, .. }
                | Message::Hint { key, siblings, .. } => Some((key.clone(), siblings.clone())),
                _ => None,
            })
    }
}
