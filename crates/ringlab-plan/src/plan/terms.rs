//! The nouns that a report uses for its system.

use crate::placement::topology::Profile;

/// A system's nouns, from its [`Profile`]. Their plurals add an "s".
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Terms {
    /// One of the topology's nodes, such as `partition`.
    pub node: String,
    /// The node that has a key.
    pub owner: String,
    /// What can fail, such as `broker`.
    pub machine: String,
}

impl From<Profile> for Terms {
    fn from(profile: Profile) -> Self {
        Self {
            node: profile.node.to_owned(),
            owner: profile.owner.to_owned(),
            machine: profile.machine.to_owned(),
        }
    }
}

impl Default for Terms {
    fn default() -> Self {
        Profile::GENERAL.into()
    }
}
