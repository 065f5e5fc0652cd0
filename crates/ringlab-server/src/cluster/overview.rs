//! The ring, its transfers and key samples, for the dashboard.

use ringlab_client::RingOverview;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::api::{Quorum, Scan, ScanPlan};

use super::{Cluster, plan};
use crate::api_error::ApiResult;
use crate::backend::KeySizes;

/// The number of evenly spaced places on the ring that a sample is drawn from.
const SAMPLE_PLACES_MAX: u64 = 500;

impl Cluster {
    pub(crate) fn overview(&self) -> RingOverview {
        let view = self.view();
        let ring = &view.layout.placement().ring;
        let plan = view
            .change()
            .map(|change| plan::describe(change, view.estimated_keys()));
        RingOverview {
            members: ring.nodes().map(|node| node.id.0).collect(),
            virtual_nodes: ring.virtual_nodes(),
            transfers: plan.unwrap_or_default().transfers,
        }
    }

    /// Reads a few keys at many places. The start of one scan would cover only a few ranges.
    pub(super) async fn sample_keys(&self, limit: u64) -> ApiResult<KeySizes> {
        let is_small = self.view().estimated_keys() <= limit;
        let places = if is_small {
            1
        } else {
            limit.min(SAMPLE_PLACES_MAX)
        };
        let mut sample = KeySizes::new();
        for place in 0..places {
            let mut scan = Scan::new(Vec::new(), Quorum::new(Some(1), None)?);
            scan.cursor = Some(ScanPlan::cursor_at(Token(u64::MAX / places * place)));
            scan.limit = (limit / places) as usize;
            let mut has_more = true;
            while has_more {
                let page = self.scan_page(&scan).await?;
                has_more = scan.advance(&page);
                for entry in page.entries {
                    let values = entry.objects.iter().map(|object| object.bytes.len());
                    let bytes = entry.key.len() + values.sum::<usize>();
                    sample.insert(entry.key, bytes as u64);
                }
            }
        }
        Ok(sample)
    }
}
