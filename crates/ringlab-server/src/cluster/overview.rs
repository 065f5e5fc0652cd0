//! The ring, its transfers and key samples, for the dashboard.

use ringlab_client::RingOverview;

use super::{Cluster, plan};
use crate::api_error::ApiResult;
use crate::backend::{KeySizes, Quorum, Scan};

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
            let mut scan = Scan {
                prefix: Vec::new(),
                cursor: Some(format!("{:x}", u64::MAX / places * place)),
                limit: (limit / places) as usize,
                keys_only: false,
                quorum: Quorum {
                    r: Some(1),
                    w: None,
                },
            };
            while scan.cursor.is_some() && scan.limit > 0 {
                let page = self.scan_page(&scan).await?;
                scan.cursor = page.cursor;
                scan.limit = scan.limit.saturating_sub(page.entries.len());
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
