//! Checks that no replica drops a value before its deadline, even if one clock is wrong (C10).

use std::collections::BTreeMap;

use ringlab_core::internal::protocol::Record;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::{Dot, Siblings};

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::{Node, Observed};

pub(super) struct Expiry {
    is_enabled: bool,
    /// The deadline of each version that has one, in milliseconds since the Unix epoch.
    deadlines: BTreeMap<(Key, Dot), u64>,
}

impl Invariant for Expiry {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Appended(node, _, Record::Write(key, record)) if self.is_enabled => {
                self.check(*node, key, record, context, violations);
            }
            Observed::Appended(node, _, Record::Merge(records)) if self.is_enabled => {
                for (key, record) in records.iter() {
                    self.check(*node, key, record, context, violations);
                }
            }
            _ => {}
        }
    }
}

impl Expiry {
    pub(super) const fn new(is_enabled: bool) -> Self {
        Self {
            is_enabled,
            deadlines: BTreeMap::new(),
        }
    }

    fn check(
        &mut self,
        node: NodeId,
        key: &Key,
        record: &Siblings,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let now = context.cluster.unix_time().as_millis() as u64;
        for version in record.versions() {
            let id = || (key.clone(), version.dot);
            if let Some(value) = &version.value {
                self.deadlines
                    .extend(value.expires_at().map(|deadline| (id(), deadline)));
            } else if let Some(deadline) = self.deadlines.remove(&id()) {
                let history = context.oracle.history(key);
                if history.is_some_and(|history| history.is_ended_renewal(version.dot, record)) {
                    continue;
                }
                // A node that is alone has no other clock to go by.
                let layout = context.cluster.node(node).and_then(Node::layout);
                if now < deadline && layout.is_some_and(|layout| layout.reads().len() > 1) {
                    let early = deadline - now;
                    let message =
                        format!("{key:?}: {node:?} dropped a value {early} ms before its deadline");
                    violations.report(Check::NoLostUpdate, context.now(), message);
                }
            }
        }
    }
}
