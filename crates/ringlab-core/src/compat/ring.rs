//! Deprecated forwarders for the renamed methods outside the store.

use crate::codec::{Malformed, Reader};
use crate::keyspace::{Census, Imbalance, Keyspace, Load};
use crate::ring::NodeSpec;
use crate::ring::movement::Move;

impl<'a> Reader<'a> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `varint`")]
    pub fn number(&mut self) -> Result<u64, Malformed> {
        self.varint()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `fixed_u64`")]
    pub fn word(&mut self) -> Result<u64, Malformed> {
        self.fixed_u64()
    }
}

impl Census {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `apply_moves`")]
    pub fn follow(&mut self, moves: &[Move], keyspace: &Keyspace) {
        self.apply_moves(moves, keyspace)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `imbalance`")]
    pub fn unevenness<'ring>(
        &self,
        nodes: impl IntoIterator<Item = &'ring NodeSpec>,
        amount: impl Fn(Load) -> u64,
    ) -> Imbalance {
        self.imbalance(nodes, amount)
    }
}
