//! The releases of HAProxy, which differ in the points that they give a server on their ring.

use std::str::FromStr;

use super::invalid;
use crate::placement::PlacementError;

/// For 3.0, 3.1 and 3.2, the first patch release that has the points of 2.x again.
const RESTORED: [u32; 3] = [13, 10, 7];

/// A release of HAProxy, parsed from a number such as `2.8` or `3.0.11-1+deb13u1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HaproxyVersion {
    /// Whether a server's points follow from the hash of its id, instead of the id itself.
    pub(crate) hashes_ids: bool,
}

impl HaproxyVersion {
    /// The releases that hash ids.
    pub(crate) const HASHING: &str = "3.0.0 to 3.0.12, 3.1.0 to 3.1.9 and 3.2.0 to 3.2.6";
}

impl FromStr for HaproxyVersion {
    type Err = PlacementError;

    fn from_str(text: &str) -> Result<Self, PlacementError> {
        let number = text.trim().split(['-', '+', '~', ' ']).next();
        let parts = number.unwrap_or_default().split('.').map(str::parse);
        let hashes_ids = match parts.collect::<Result<Vec<u32>, _>>().as_deref() {
            Ok(&[3, minor @ 0..=2, patch]) => patch < RESTORED[minor as usize],
            Ok([3, 0..=2]) => {
                return Err(invalid(format!(
                    "give all three numbers of HAProxy {text}, because {} place keys differently",
                    Self::HASHING
                )));
            }
            Ok([_, _] | [_, _, _]) => false,
            _ => {
                return Err(invalid(format!(
                    "expected a version as `haproxy -v` prints it, such as 2.8.16, found {text:?}"
                )));
            }
        };
        Ok(Self { hashes_ids })
    }
}
