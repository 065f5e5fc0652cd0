//! Checks that each node's index has all its keys, and that ordered listings are right (M3).

use ringlab_core::internal::api::{
    Content, Deployment, IndexRequest, Order, OrderedPlan, Presentation, Quorum, Scan,
};
use ringlab_core::internal::storage::StorageEngine;
use ringlab_core::store::model::settings::Merge;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::protocol::layout::Layout;

use super::{Check, CheckContext, Invariant, Violations};

/// Small, so that a listing has several pages.
const PAGE_KEYS: usize = 7;
/// A value counts until its replicas have dropped it, whatever their clocks say.
const PRESENTATION: Presentation = Presentation {
    deployment: Deployment::new(ClusterId(0), false),
    merge: Merge::Siblings,
    unix_millis: 0,
};

pub(super) struct OrderedListing;

impl Invariant for OrderedListing {
    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        if let Some(layout) = context.layouts().next()
            && let Err(message) = check(context, layout)
        {
            violations.report(Check::HeldIsOwned, context.now(), message);
        }
    }
}

fn check(context: &CheckContext<'_>, layout: &Layout) -> Result<(), String> {
    for reverse in [false, true] {
        let Some(mut listed) = list(context, layout, reverse)? else {
            return Ok(());
        };
        if reverse {
            listed.reverse();
        }
        if !listed.is_sorted_by(|one, next| one < next) {
            return Err(format!("a listing is out of order: {listed:?}"));
        }
        for node in context.cluster.nodes() {
            for (key, _) in node.storage().try_records().unwrap_or_default() {
                let replicas = layout.placement().replicas(key.token());
                let copies = replicas.iter().filter_map(|&id| {
                    let engine = context.cluster.node(id)?.storage().engine();
                    let record = engine.get(&key).ok()?;
                    Some(record.is_some_and(|record| record.values().next().is_some()))
                });
                let is_listed = listed
                    .binary_search_by(|one| one[..].cmp(key.bytes()))
                    .is_ok();
                // Where the replicas differ, the merge decides.
                if !Vec::from_iter(copies).contains(&is_listed) {
                    let problem = if is_listed {
                        "is deleted, but listed"
                    } else {
                        "is not listed"
                    };
                    return Err(format!("{key:?} {problem}"));
                }
            }
        }
    }
    Ok(())
}

/// Lists every key. Returns `None` if some node cannot answer, which other checkers judge.
fn list(
    context: &CheckContext<'_>,
    layout: &Layout,
    reverse: bool,
) -> Result<Option<Vec<Vec<u8>>>, String> {
    let ask = |id, request: IndexRequest| request.read(context.cluster.node(id)?).ok()?;
    let mut scan = Scan::new(Vec::new(), Quorum::default());
    (scan.order, scan.content, scan.limit) = (Order::Required, Content::Keys, PAGE_KEYS);
    scan.bounds.reverse = reverse;
    let mut keys = Vec::new();
    loop {
        let plan = OrderedPlan::new(&scan, layout.stage().version, layout.placement());
        let mut plan = plan.map_err(|error| error.message)?;
        for (id, request) in plan.requests() {
            let Some(slice) = ask(id, request) else {
                return Ok(None);
            };
            plan.add_slice(id, slice);
        }
        for (id, request) in plan.lookups() {
            let slice = ask(id, request);
            let mut records = slice.iter().flat_map(|slice| slice.records());
            if let Some((key, _)) = records.find(|(_, record)| record.values().next().is_some()) {
                return Err(format!("the index of {id:?} lacks {key:?}"));
            }
            plan.add_lookup(id, slice);
        }
        let Ok(page) = plan.finish(PRESENTATION) else {
            return Ok(None);
        };
        keys.extend(page.entries.into_iter().map(|entry| entry.key));
        scan.cursor = page.cursor;
        if scan.cursor.is_none() {
            return Ok(Some(keys));
        }
    }
}
