//! Decides whether a disk that several nodes share has room for a membership change.

use crate::ring::{NodeId, TokenRange};
use crate::store::api::{ApiResult, Code};
use crate::store::node::held_ranges;
use crate::store::protocol::layout::Placement;

const MIB: u64 = 1 << 20;
/// Disk space per byte of copied records. It allows for indexes, the ballast, and the space that a node
/// keeps free to rewrite a table.
const OVERHEAD: f64 = 1.5;
/// Covers the rest of the free space below which a node declines new values.
const RESERVE_BYTES: u64 = 5 * MIB;

/// A disk, and the data that a change may copy to it.
#[derive(Clone, Debug)]
pub struct SharedDisk {
    /// The nodes that store their data on it, or will.
    pub nodes: Vec<NodeId>,
    /// Its free space.
    pub available_bytes: u64,
    /// The size of one copy of all the cluster's records.
    pub data_bytes: u64,
}

impl SharedDisk {
    /// Checks that the new copies fit beside the old ones, which are deleted only afterwards.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::DiskFull`] if the change would probably stall for lack of space.
    pub fn check_room(&self, before: &Placement, after: &Placement) -> ApiResult<()> {
        let [before, after] = [before, after]
            .map(|placement| held_ranges(&placement.ring, placement.sizes.replication));
        let gains = self.nodes.iter().filter_map(|id| {
            let held = before.get(id).cloned().unwrap_or_default();
            Some(TokenRange::share_of(
                after.get(id)?.difference(&held).width(),
            ))
        });
        let copies = (gains.sum::<f64>() * self.data_bytes as f64 * OVERHEAD) as u64;
        let needed = copies + RESERVE_BYTES;
        if copies == 0 || needed <= self.available_bytes {
            return Ok(());
        }
        Err(Code::DiskFull.error(format!(
            "this change needs about {} MiB for new copies before it can delete any, but the disk has \
             {} MiB free; free some space or enlarge the disk, and try again",
            needed.div_ceil(MIB),
            self.available_bytes / MIB
        )))
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::HashRing;
    use crate::store::model::settings::Settings;

    #[test]
    fn only_new_copies_on_this_disk_need_room() {
        let mut ring = HashRing::builder().nodes(["a", "b"]).build().unwrap();
        let placement = |ring: &HashRing| Placement {
            ring: ring.ring().clone().into(),
            sizes: Settings::DEFAULT.quorum_config(),
        };
        let two = placement(&ring);
        ring.add("c").unwrap();
        let three = placement(&ring);
        let disk = |names: &[&str], available: u64| SharedDisk {
            nodes: names
                .iter()
                .flat_map(|name| three.ring.id_of(name))
                .collect(),
            available_bytes: available * MIB,
            data_bytes: 100 * MIB,
        };
        let all = ["a", "b", "c"];
        assert_eq!(disk(&all, 155).check_room(&two, &three), Ok(()));
        let error = disk(&all, 154).check_room(&two, &three).unwrap_err();
        assert!(error.message.contains("about 155 MiB"), "{error}");
        assert_eq!(disk(&all, 0).check_room(&three, &two), Ok(()));
        assert_eq!(disk(&["a", "b"], 0).check_room(&two, &three), Ok(()));
    }
}
