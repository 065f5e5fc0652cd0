//! Validated node attributes (id, name, weight and zone) and the ring's error type.

use std::fmt;
use std::str::FromStr;

/// Maximum length of a node name, in bytes.
pub const NODE_NAME_BYTES_MAX: usize = 128;
/// Maximum length of a zone name, in bytes.
pub const ZONE_BYTES_MAX: usize = 64;
/// Maximum node weight.
pub const WEIGHT_MAX: u32 = 100;

/// A node's unique id. Ids are never reused, even if a node rejoins under the same name, and do not
/// affect placement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct NodeId(pub u32);

impl NodeId {
    /// Returns the node's likely index in a list sorted by id. It is exact if ids start at 0 and
    /// have no gaps. O(1).
    #[must_use]
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

/// A node's name, from which its tokens are derived: 1 to 128 bytes of UTF-8 without control
/// characters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(try_from = "String", into = "String"))]
pub struct NodeName(String);

/// A failure domain such as a rack or region: up to 64 bytes of UTF-8 without control characters,
/// or empty if unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(try_from = "String", into = "String"))]
pub struct Zone(String);

/// A node's relative capacity. The default is 1; a node of weight 0 owns no keys and only
/// coordinates requests.
///
/// Weights are stored in thousandths so that placement is identical on every platform.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::ring::Weight;
/// assert_eq!("1.5".parse::<Weight>()?.thousandths(), 1_500);
/// assert!("NaN".parse::<Weight>().is_err());
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(try_from = "u32", into = "u32"))]
pub struct Weight(u32);

/// The description of a node on a ring.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct NodeSpec {
    /// The node's id, which is never reused.
    pub id: NodeId,
    /// The node's name, which is unique on its ring.
    pub name: NodeName,
    /// The node's relative capacity.
    pub weight: Weight,
    /// The node's failure domain.
    pub zone: Zone,
}

/// An error from validating a node or changing a ring.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum RingError {
    /// The node name is empty.
    #[error("a node needs a name")]
    NameEmpty,
    /// A node or zone name is too long.
    #[error("the name has {bytes} bytes; the limit is {limit}")]
    NameTooLong {
        /// The name's length in bytes.
        bytes: u64,
        /// The limit in bytes.
        limit: u64,
    },
    /// A node or zone name contains a control character.
    #[error("the name has a control character at byte {at}")]
    NameControlCharacter {
        /// The character's zero-based byte offset.
        at: u64,
    },
    /// The ring already has a node with this name.
    #[error("a node named {0} already exists")]
    NameTaken(NodeName),
    /// The id is not higher than every id used so far.
    #[error("node id {} was given before; ids are never reused", .0.0)]
    IdTaken(NodeId),
    /// The ring has no node with this id.
    #[error("no node with id {} is on the ring", .0.0)]
    UnknownNode(NodeId),
    /// The weight is not a number from 0 to [`WEIGHT_MAX`] with at most three decimals.
    #[error(
        "weight {0:?}: a number from 0 to {WEIGHT_MAX} with at most three decimals is expected; \
         weights are relative, so scale them all by the same factor to fit"
    )]
    Weight(String),
    /// The number of virtual nodes per unit of weight is out of range.
    #[error("{asked} virtual nodes: expected 1 to {limit}")]
    VirtualNodes {
        /// The requested number.
        asked: u32,
        /// The maximum allowed.
        limit: u32,
    },
    /// One of the ring's size limits would be exceeded.
    #[error("a ring holds at most {limit} {what}")]
    Full {
        /// The limited resource, such as "nodes".
        what: String,
        /// The maximum allowed.
        limit: u64,
    },
    /// The ring has no node with this name.
    #[error("no node is named {0:?}")]
    UnknownName(String),
}

impl NodeName {
    /// Returns the name as a string slice.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for NodeName {
    type Error = RingError;

    fn try_from(name: String) -> Result<Self, RingError> {
        if name.is_empty() {
            return Err(RingError::NameEmpty);
        }
        check_name(&name, NODE_NAME_BYTES_MAX)?;
        Ok(Self(name))
    }
}

impl FromStr for NodeName {
    type Err = RingError;

    fn from_str(name: &str) -> Result<Self, RingError> {
        name.to_owned().try_into()
    }
}

impl From<NodeName> for String {
    fn from(name: NodeName) -> Self {
        name.0
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Zone {
    /// Returns the zone name as a string slice.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for Zone {
    type Error = RingError;

    fn try_from(zone: String) -> Result<Self, RingError> {
        check_name(&zone, ZONE_BYTES_MAX)?;
        Ok(Self(zone))
    }
}

impl FromStr for Zone {
    type Err = RingError;

    fn from_str(zone: &str) -> Result<Self, RingError> {
        zone.to_owned().try_into()
    }
}

impl From<Zone> for String {
    fn from(zone: Zone) -> Self {
        zone.0
    }
}

impl fmt::Display for Zone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn check_name(name: &str, limit: usize) -> Result<(), RingError> {
    if name.len() > limit {
        return Err(RingError::NameTooLong {
            bytes: name.len() as u64,
            limit: limit as u64,
        });
    }
    match name
        .char_indices()
        .find(|(_, character)| character.is_control())
    {
        Some((at, _)) => Err(RingError::NameControlCharacter { at: at as u64 }),
        None => Ok(()),
    }
}

impl Weight {
    /// The weight of a node that owns no keys.
    pub const ZERO: Self = Self(0);
    /// The default weight.
    pub const ONE: Self = Self(1_000);

    /// Creates a weight from thousandths, so 1,500 means 1.5.
    ///
    /// # Errors
    ///
    /// Returns [`RingError::Weight`] if the weight exceeds [`WEIGHT_MAX`].
    pub fn from_thousandths(thousandths: u32) -> Result<Self, RingError> {
        if thousandths > WEIGHT_MAX * 1_000 {
            return Err(RingError::Weight(Self(thousandths).to_string()));
        }
        Ok(Self(thousandths))
    }

    /// Returns the weight in thousandths: 1,000 for [`Self::ONE`].
    #[must_use]
    pub const fn thousandths(self) -> u32 {
        self.0
    }
}

impl Default for Weight {
    fn default() -> Self {
        Self::ONE
    }
}

impl TryFrom<u32> for Weight {
    type Error = RingError;

    fn try_from(thousandths: u32) -> Result<Self, RingError> {
        Self::from_thousandths(thousandths)
    }
}

impl TryFrom<f64> for Weight {
    type Error = RingError;

    /// Rounds `weight` to thousandths. Only a rounding error becomes 0, because such a node owns nothing.
    fn try_from(weight: f64) -> Result<Self, RingError> {
        let thousandths = (weight * 1_000.0).round();
        if weight.abs() < 1e-9 || (1.0..=f64::from(WEIGHT_MAX * 1_000)).contains(&thousandths) {
            return Ok(Self(thousandths as u32));
        }
        Err(RingError::Weight(
            weight.to_string().chars().take(32).collect(),
        ))
    }
}

impl From<Weight> for u32 {
    fn from(weight: Weight) -> Self {
        weight.0
    }
}

impl FromStr for Weight {
    type Err = RingError;

    /// Parses a number with up to three decimals and no sign or exponent.
    fn from_str(text: &str) -> Result<Self, RingError> {
        let invalid = || RingError::Weight(text.chars().take(32).collect());
        let text = text.trim();
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
        if whole.is_empty() || decimals.len() > 3 || !digits(whole) || !digits(decimals) {
            return Err(invalid());
        }
        let thousandths: u32 = format!("{whole}{decimals:0<3}")
            .parse()
            .map_err(|_| invalid())?;
        Self::from_thousandths(thousandths).map_err(|_| invalid())
    }
}

impl fmt::Display for Weight {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (whole, decimals) = (self.0 / 1_000, self.0 % 1_000);
        if decimals == 0 {
            return write!(f, "{whole}");
        }
        let decimals = format!("{decimals:03}");
        write!(f, "{whole}.{}", decimals.trim_end_matches('0'))
    }
}
