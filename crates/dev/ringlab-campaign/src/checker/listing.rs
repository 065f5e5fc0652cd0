//! Checks that an ordered listing returns the same entries as reading and merging the records of every
//! replica that it has asked. This is part of invariant M3 in `INVARIANTS.md`.

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::api::{
    Content, Deployment, Entry, IndexRequest, Order, OrderedPlan, Presentation, Quorum, Scan,
};
use ringlab_core::internal::storage::{StorageEngine, Wait};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Merge;
use ringlab_core::store::model::version::{ClusterId, Siblings};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_sim::internal::world::cluster::{Cluster, Observed};

use super::{Check, CheckContext, Invariant, Violations};

/// Small, so that a listing has several pages.
const PAGE_KEYS: usize = 7;
const DEPLOYMENT: Deployment = Deployment::new(ClusterId(0), false);

#[derive(Default)]
pub(super) struct OrderedListing {
    has_seen_healing: bool,
}

/// One way to list all keys.
#[derive(Clone, Copy, Debug)]
struct Variant {
    content: Content,
    reverse: bool,
    /// Whether the nodes with odd ids answer as they would to another process.
    has_peers: bool,
}

impl Invariant for OrderedListing {
    /// Lists when the faults have just ended, because replicas differ most then.
    fn observe(&mut self, _: &Observed, context: &CheckContext<'_>, violations: &mut Violations) {
        if context.healed.is_some() && !std::mem::replace(&mut self.has_seen_healing, true) {
            self.finish(context, violations);
        }
    }

    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        if let Some(layout) = context.layouts().next()
            && let Some(message) = find_difference(context.cluster, layout)
        {
            violations.report(Check::HeldIsOwned, context.now(), message);
        }
    }
}

/// Describes a wrong listing. A node that cannot answer is left to other checkers.
fn find_difference(cluster: &Cluster, layout: &Layout) -> Option<String> {
    let members = layout.placement().ring.nodes().map(|member| member.id);
    let records = merged_records(cluster, layout, members)?;
    // The clocks may be wrong, so this picks a time at which only some values have expired.
    let mut deadlines = Vec::from_iter(records.values().filter_map(Siblings::next_expiry));
    deadlines.sort_unstable();
    let presentation = Presentation {
        deployment: DEPLOYMENT,
        merge: Merge::Siblings,
        unix_millis: deadlines.get(deadlines.len() / 2).copied().unwrap_or(0),
    };
    let variants = [
        (Content::Keys, false, false),
        (Content::Keys, true, true),
        (Content::Entries, true, false),
        (Content::Entries, false, true),
    ];
    for (content, reverse, has_peers) in variants {
        let variant = Variant {
            content,
            reverse,
            has_peers,
        };
        let mut asked = BTreeSet::new();
        let listed = list(cluster, layout, presentation, variant, &mut asked)?;
        let entries = merged_records(cluster, layout, asked)?
            .into_iter()
            .map(|(key, record)| presentation.entry(&key, record, content));
        let expected = entries
            .filter_map(Result::transpose)
            .collect::<Result<Vec<_>, _>>();
        let mut expected = Vec::from_iter(expected.ok()?.into_iter().map(identify));
        expected.sort();
        if reverse {
            expected.reverse();
        }
        if listed != expected {
            return Some(format!("{variant:?} lists {listed:?}, not {expected:?}"));
        }
    }
    None
}

/// Merges the records of each key's replicas among `nodes`. Returns `None` unless they all have their data.
fn merged_records(
    cluster: &Cluster,
    layout: &Layout,
    nodes: impl IntoIterator<Item = NodeId>,
) -> Option<BTreeMap<Key, Siblings>> {
    let mut merged = BTreeMap::<Key, Siblings>::new();
    for id in nodes {
        let node = cluster.node(id).filter(|it| !it.needs_resync())?;
        for (key, _) in node.storage().try_records().ok()? {
            // A listing has no preloaded rows.
            let written = node.storage().engine().get(&key).ok()?;
            if let Some(record) = written
                && layout.placement().replicas(key.token()).contains(&id)
            {
                merged.entry(key).or_default().join(&record);
            }
        }
    }
    Some(merged)
}

/// Lists all keys, and adds the nodes that were asked to `asked`. Returns `None` if one of them cannot answer.
fn list(
    cluster: &Cluster,
    layout: &Layout,
    presentation: Presentation,
    variant: Variant,
    asked: &mut BTreeSet<NodeId>,
) -> Option<Vec<(String, Option<String>)>> {
    let has_bug = cluster
        .interceptor()
        .is_some_and(|it| it.lists_from_one_replica());
    let ask = |id: NodeId, request: IndexRequest| {
        let node = if has_bug {
            cluster.nodes().next()?
        } else {
            cluster.node(id)?
        };
        match variant.has_peers && id.0 % 2 == 1 {
            true => request.read_for_peer(node).ok()?.map(Into::into),
            false => request.read(node, Wait::Allowed).ok()?,
        }
    };
    let mut scan = Scan::new(Vec::new(), Quorum::default());
    (scan.order, scan.content, scan.limit) = (Order::Required, variant.content, PAGE_KEYS);
    scan.bounds.reverse = variant.reverse;
    let mut listed = Vec::new();
    loop {
        let plan = OrderedPlan::new(&scan, layout.stage().version, layout.placement());
        let mut have_all_answered = true;
        let page = plan.ok()?.run(presentation, |id, request| {
            asked.insert(id);
            let answer = ask(id, request);
            have_all_answered &= answer.is_some();
            answer
        });
        let page = page.ok().filter(|_| have_all_answered)?;
        listed.extend(page.entries.into_iter().map(identify));
        scan.cursor = page.cursor;
        if scan.cursor.is_none() {
            return Some(listed);
        }
    }
}

/// Returns the key, and the context if the listing has one, which stands for the versions.
fn identify(entry: Entry) -> (String, Option<String>) {
    let key = String::from_utf8_lossy(&entry.key).into_owned();
    (key, entry.context)
}
