//! Lists keys from the nodes that the server can reach. It takes no simulated time.

use ringlab_core::internal::api::{
    ApiResult, Entry, IndexRequest, Listing, OrderedPlan, Page, Presentation, Scan, ScanPlan, Slice,
};
use ringlab_core::internal::storage::Wait;
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Layout;

use crate::world::cluster::Node;

/// Returns one response of a listing: its entries, and the cursor of the next. `reach` returns a node if
/// it can answer.
///
/// # Errors
///
/// Fails if the cursor is invalid, or too few replicas can answer.
pub(crate) fn list<'a>(
    mut listing: Listing,
    presentation: Presentation,
    layout: &Layout,
    reach: &dyn Fn(NodeId) -> Option<&'a Node>,
) -> ApiResult<(Vec<Entry>, Option<String>)> {
    loop {
        let page = match listing.scan() {
            scan if scan.is_ordered() => ordered_page(scan, presentation, layout, reach)?,
            scan => token_order_page(scan, presentation, layout, reach)?,
        };
        if !listing.add(page) {
            return Ok(listing.finish());
        }
    }
}

fn ordered_page<'a>(
    scan: &Scan,
    presentation: Presentation,
    layout: &Layout,
    reach: &dyn Fn(NodeId) -> Option<&'a Node>,
) -> ApiResult<Page> {
    let ask = |id, request: IndexRequest| request.read(reach(id)?, Wait::Allowed).ok()?;
    OrderedPlan::new(scan, layout.stage().version, layout.placement())?.run(presentation, ask)
}

/// Continues from a cursor in the link of an earlier release.
fn token_order_page<'a>(
    scan: &Scan,
    presentation: Presentation,
    layout: &Layout,
    reach: &dyn Fn(NodeId) -> Option<&'a Node>,
) -> ApiResult<Page> {
    let (version, placement) = (layout.stage().version, layout.placement());
    let plan = ScanPlan::new(scan, placement)?;
    let slices = plan.sources().filter_map(|(id, tokens)| {
        Slice::read(reach(id)?, version, placement, &tokens, &scan.prefix).ok()?
    });
    plan.merge(slices.collect(), presentation)
}
