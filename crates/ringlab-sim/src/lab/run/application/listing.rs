//! Lists keys from the nodes that the server can reach. It takes no simulated time.

use ringlab_core::internal::api::{
    ApiResult, Bounds, Deployment, IndexRequest, Listing, ListingArguments, OrderedPlan, Page,
    Presentation, Quorum, Scan, ScanPlan, Slice,
};

use super::encoding::to_simulated_time;
use super::history::Success;
use super::nodes::is_reachable;
use crate::engine::{COORDINATOR, Engine};
use crate::lab::protocol::Operation;

pub(super) fn page(
    operation: &Operation,
    deployment: Deployment,
    engine: &Engine,
) -> ApiResult<Success> {
    let mut listing = Listing::new(ListingArguments {
        prefix: operation.key.clone(),
        bounds: Bounds {
            start: operation.start.clone(),
            end: operation.end.clone(),
            reverse: operation.reverse,
        },
        ordered: false,
        values: operation.values,
        cursor: operation.cursor.clone(),
        limit: operation.limit,
        quorum: Quorum::new(operation.r, None)?,
    })?;
    let coordinator = engine.cluster().node(COORDINATOR);
    let presentation = Presentation {
        deployment,
        merge: coordinator
            .expect("the coordinator never fails")
            .settings()
            .merge,
        unix_millis: engine.unix_millis(),
    };
    loop {
        let page = match listing.scan() {
            scan if scan.is_ordered() => ordered_page(scan, presentation, engine)?,
            scan => token_order_page(scan, presentation, engine)?,
        };
        if !listing.add(page) {
            break;
        }
    }
    let (mut entries, cursor) = listing.finish();
    for entry in &mut entries {
        to_simulated_time(&mut entry.objects, engine);
    }
    Ok(Success::Page(entries, cursor))
}

fn ordered_page(scan: &Scan, presentation: Presentation, engine: &Engine) -> ApiResult<Page> {
    let layout = engine.layout();
    let mut plan = OrderedPlan::new(scan, layout.stage().version, layout.placement())?;
    let ask = |id, request: IndexRequest| {
        let node = engine
            .cluster()
            .node(id)
            .filter(|_| is_reachable(id, engine));
        request.read(node?).ok()?
    };
    for (id, request) in plan.requests() {
        if let Some(slice) = ask(id, request) {
            plan.add_slice(id, slice);
        }
    }
    for (id, request) in plan.lookups() {
        plan.add_lookup(id, ask(id, request));
    }
    plan.finish(presentation)
}

/// Continues from a cursor in the link of an earlier release.
fn token_order_page(scan: &Scan, presentation: Presentation, engine: &Engine) -> ApiResult<Page> {
    let (cluster, layout) = (engine.cluster(), engine.layout());
    let (version, placement) = (layout.stage().version, layout.placement());
    let plan = ScanPlan::new(scan, placement)?;
    let reachable = plan.sources().filter(|&(id, _)| is_reachable(id, engine));
    let slices = reachable.filter_map(|(id, tokens)| {
        Slice::read(cluster.node(id)?, version, placement, &tokens, &scan.prefix).ok()?
    });
    plan.merge(slices.collect(), presentation)
}
