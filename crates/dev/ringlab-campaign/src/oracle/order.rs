//! The model of a server's requests, built from what its clients asked for and were told.
//!
//! A put, increment or delete without a context may replace, unseen, the earlier writes that had not been
//! acknowledged when it began. Nothing else may: not a get, and not a touch.

use ringlab_core::store::RequestId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

use super::{KeyHistory, Oracle, Writes};

/// What the call behind a request has asked for.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Intent {
    /// Whether it is a put, increment or delete of whatever the key holds.
    pub(crate) replaces_all: bool,
    /// Whether it only reads, so that a write of it confirms an expiry.
    pub(crate) is_read: bool,
    /// Whether the request is a read that runs alone, as one that stores the fence of a touch does.
    pub(crate) may_seal: bool,
    /// Whether the request may read fewer than R replicas.
    pub(crate) has_low_r: bool,
    /// Its own `w`, if that may be below W.
    pub(crate) low_w: Option<u32>,
}

#[derive(Clone, Debug)]
pub(super) struct Order {
    intent: Intent,
    /// The writes that had been acknowledged when the request began.
    acknowledged: Writes,
    has_timed_out: bool,
}

impl Oracle {
    /// Records the intent of request `id`, which is already known. Requests are numbered in order.
    pub(crate) fn record_intent(&mut self, id: RequestId, intent: Intent) {
        let history = self.keys.entry(self.requests[&id].key.clone()).or_default();
        let order = Order {
            intent,
            acknowledged: history.acknowledged.clone(),
            has_timed_out: false,
        };
        history.orders.insert(id.number, order);
    }

    /// Records that the client of request `id` was told of a failure, whatever the coordinator replies.
    pub(crate) fn record_timeout(&mut self, id: RequestId) {
        let history = self.keys.entry(self.requests[&id].key.clone()).or_default();
        if let Some(order) = history.orders.get_mut(&id.number) {
            order.has_timed_out = true;
        }
    }

    /// Returns `None` unless request `id` belongs to a call of the API.
    pub(crate) fn intent(&self, id: RequestId) -> Option<Intent> {
        let history = self.history(&self.request(id)?.key)?;
        Some(history.orders.get(&id.number)?.intent)
    }

    /// Records that a server has used `record` as the result of a read. It discards some replies.
    pub(crate) fn record_result(&mut self, key: &Key, record: &Siblings) {
        let history = self.keys.entry(key.clone()).or_default();
        let covered = history.covered_by(record);
        history.results.extend(&covered);
    }
}

impl KeyHistory {
    /// Returns the writes that the results of a server's reads have covered.
    pub(crate) const fn results(&self) -> &Writes {
        &self.results
    }

    /// Returns whether reads may miss the write of request `id` although its coordinator has stored it.
    /// The API's checker requires one with a low `w` once the replicas have converged.
    pub(super) fn may_be_missed(&self, id: RequestId) -> bool {
        let order = self.orders.get(&id.number);
        order.is_some_and(|order| order.has_timed_out || order.intent.low_w.is_some())
    }

    /// Counts the writes that reads have made.
    pub(crate) fn writes_by_reads(&self) -> usize {
        let orders = (0..self.writes.len()).filter_map(|index| self.order(index));
        orders.filter(|(_, order)| order.intent.is_read).count()
    }

    /// Adds to `known` the writes that one of them may have replaced without seeing them.
    pub(super) fn add_overwritten(&self, known: &mut Writes) {
        if self.orders.is_empty() {
            return;
        }
        let later = known.clone();
        for index in 0..self.writes.len() {
            if !known.contains(index) && self.may_be_overwritten(index, &later) {
                known.insert(index);
                known.extend(&self.writes[index].replaced);
            }
        }
    }

    /// Returns whether one of `writes` is allowed to overwrite the write at `index` without reading it.
    /// It must replace whatever the key holds, and begin later, while that write is unacknowledged.
    pub(super) fn may_be_overwritten(&self, index: usize, writes: &Writes) -> bool {
        let mut orders = writes.iter().filter_map(|other| self.order(other));
        self.order(index).is_some_and(|(number, _)| {
            orders.any(|(other, order)| {
                order.intent.replaces_all && number < other && !order.acknowledged.contains(index)
            })
        })
    }

    fn order(&self, index: usize) -> Option<(u64, &Order)> {
        let number = self.writes[index].request?.number;
        Some((number, self.orders.get(&number)?))
    }
}
