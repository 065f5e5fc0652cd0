//! Keeps apart two clusters that were founded with the same secret, and so have the same id.
//!
//! A founder draws a random number, which a node offers in each TLS handshake as an extra ALPN
//! identifier. Earlier releases ignore it. A node that has no number takes that of a caller whose
//! contact it already knows, because a contact's instance ID is random too. A cluster that an earlier
//! release founded never has one.

use ringlab_core::ring::NodeId;
use ringlab_wire::{Contact, Hello};

use super::{Network, lock};

const PROTOCOL_PREFIX: &str = "ringlab-founding/";
/// The refusal by which the side that dialled learns of the other founding.
/// Peers, including released ones, compare this text, so it must not change.
pub(super) const OTHER_FOUNDING: &str = "it belongs to another founding of this cluster";
const UNPROVEN: &str = "it cannot tell yet whether this node belongs to the same cluster";

/// The random number of one founding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Founding(pub(crate) u64);

impl Founding {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        u64::from_str_radix(text.trim(), 16).ok().map(Self)
    }

    pub(super) fn protocol_name(self) -> Vec<u8> {
        format!("{PROTOCOL_PREFIX}{:016x}", self.0).into_bytes()
    }

    pub(super) fn from_protocol_name(name: &[u8]) -> Option<Self> {
        Self::parse(str::from_utf8(name).ok()?.strip_prefix(PROTOCOL_PREFIX)?)
    }
}

impl Network {
    pub(crate) fn founding(&self) -> Option<Founding> {
        self.founding.get().copied()
    }

    /// Takes on a founding, unless there is one already.
    pub(crate) fn adopt_founding(&self, founding: Founding) {
        self.founding.get_or_init(|| founding);
    }

    /// Returns the address at which a node of another founding was first met.
    pub(crate) fn other_founding(&self) -> Option<String> {
        lock(&self.other_founding).clone()
    }

    /// Forgets that another founding was met. Returns whether one was.
    pub(crate) fn forget_other_founding(&self) -> bool {
        lock(&self.other_founding).take().is_some()
    }

    pub(crate) fn note_other_founding(&self, address: &str) {
        let mut noted = lock(&self.other_founding);
        if noted.is_none() {
            tracing::error!(
                address,
                "met a separately created cluster; see `ringlab status`"
            );
            *noted = Some(address.to_owned());
        }
    }

    /// Refuses a node that may belong to another founding than the local one.
    pub(super) fn check_founding(
        &self,
        hello: &Hello,
        offered: Option<Founding>,
    ) -> Result<(), String> {
        let (Some(from), Some(local)) = (&hello.from, self.local.get()) else {
            return Ok(());
        };
        let is_known_instance = self.instance_of(from.id).map(|id| id == from.instance);
        let expects_another = hello.to.is_some_and(|to| to != local.id);
        match (self.founding(), offered, is_known_instance) {
            (Some(own), Some(offered), _) if own == offered => Ok(()),
            (None, Some(offered), Some(true)) => {
                self.adopt_founding(offered);
                Ok(())
            }
            (None, Some(_), None) if !expects_another => Err(UNPROVEN.to_owned()),
            (_, Some(_), _) => {
                self.note_other_founding(&from.address);
                Err(OTHER_FOUNDING.to_owned())
            }
            // A caller that names this node knows its instance ID, and checks it in the welcome.
            (Some(_), None, None) if hello.to.is_none() => Err(UNPROVEN.to_owned()),
            (_, None, _) => Ok(()),
        }
    }

    fn instance_of(&self, id: NodeId) -> Option<u64> {
        let has_id = |contact: &Contact| contact.id == id;
        Some(self.contacts().into_iter().find(has_id)?.instance)
    }
}
