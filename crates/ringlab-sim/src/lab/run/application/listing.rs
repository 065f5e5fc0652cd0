//! Lists keys from the nodes that the server can reach. It takes no simulated time.

use ringlab::store::api::{ApiResult, Listing, Page, Quorum, Scan, ScanPlan, Slice};

use super::history::Success;
use super::nodes::is_reachable;
use crate::engine::{COORDINATOR, Engine};
use crate::lab::protocol::Operation;

pub(super) fn page(operation: &Operation, engine: &Engine) -> ApiResult<Success> {
    let mut listing = Listing::new(
        operation.key.clone(),
        operation.cursor.as_deref(),
        operation.limit,
        Quorum::new(operation.r, None)?,
    )?;
    while listing.add(scan_page(listing.scan(), engine)?) {}
    let (keys, cursor) = listing.finish();
    Ok(Success::Page(keys, cursor))
}

fn scan_page(scan: &Scan, engine: &Engine) -> ApiResult<Page> {
    let (cluster, layout) = (engine.cluster(), engine.layout());
    let (version, placement) = (layout.stage().version, layout.placement());
    let plan = ScanPlan::new(scan, placement)?;
    let reachable = plan.sources().filter(|&(id, _)| is_reachable(id, engine));
    let slices = reachable.filter_map(|(id, tokens)| {
        Slice::read(cluster.node(id)?, version, placement, &tokens, &scan.prefix).ok()?
    });
    let coordinator = cluster.node(COORDINATOR);
    let settings = coordinator.expect("the coordinator never fails").settings();
    plan.merge(slices.collect(), settings.merge, engine.unix_millis())
}
