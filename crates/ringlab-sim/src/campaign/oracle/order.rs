//! The model of a server's order of writes. A write that replaces whatever its key holds also replaces,
//! unseen, the writes that began before an earlier failure.

use ringlab_core::store::{Condition, Request, RequestId};

use super::{KeyHistory, Oracle, Writes};

/// A write's place in that order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Order {
    failures: u32,
    replaces_all: bool,
    confirms_expiry: bool,
}

impl Oracle {
    /// Records that `write` began after this many `failures`, and whether a get made it.
    pub(crate) fn record_order(
        &mut self,
        id: RequestId,
        failures: u32,
        write: &Request,
        confirms_expiry: bool,
    ) {
        let keeps_values = confirms_expiry && write.condition() != Some(&Condition::Absent);
        let order = Order {
            failures,
            replaces_all: write.is_replacing() && !keeps_values,
            confirms_expiry,
        };
        let history = self.keys.entry(write.command().key().clone()).or_default();
        history.orders.insert(id.number, order);
    }

    /// Returns whether request `id` is the delete with which a get confirms an expiry.
    pub(crate) fn confirms_expiry(&self, id: RequestId) -> bool {
        let history = self
            .request(id)
            .and_then(|request| self.history(&request.key));
        let order = history.and_then(|history| history.orders.get(&id.number));
        order.is_some_and(|order| order.confirms_expiry)
    }
}

impl KeyHistory {
    /// Adds to `known` the writes that one of them has replaced by its place in the order.
    pub(super) fn add_fenced_writes(&self, known: &mut Writes) {
        if self.orders.is_empty() {
            return;
        }
        let replacing = known.iter().filter_map(|index| self.order(index));
        let replacing = replacing.filter(|order| order.replaces_all);
        let fence = replacing.map(|order| order.failures).max().unwrap_or(0);
        for index in 0..self.writes.len() {
            if self
                .order(index)
                .is_some_and(|order| order.failures < fence)
            {
                known.insert(index);
            }
        }
    }

    fn order(&self, index: usize) -> Option<&Order> {
        self.orders.get(&self.writes[index].request?.number)
    }
}
