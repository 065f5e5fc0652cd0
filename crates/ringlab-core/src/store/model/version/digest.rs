//! A digest by which listings tell whether replicas have the same record.

use crate::ring::hash::spread;

use super::{Dot, FencingToken, Siblings};

struct Digest(u64);

impl Siblings {
    /// Returns a hash of the fence, and of each version's dot, context, fencing token and deadline, and
    /// whether it is a tombstone. A dot identifies its value, so the cost does not depend on the value's size.
    ///
    /// Key files store it. A change to it needs a new version of their format.
    pub(crate) fn digest(&self) -> u64 {
        let mut digest = Digest(self.versions.len() as u64);
        digest.add_token(self.fence);
        for version in &*self.versions {
            digest.add_dot(version.dot);
            digest.add(version.context.counters.len() as u64);
            for &(actor, counter) in &version.context.counters {
                digest.add_dot(Dot { actor, counter });
            }
            if let Some(fencing) = version.context.fencing {
                digest.add_token(fencing.token);
                digest.add(u64::from(fencing.replaced_all) << 1 | u64::from(fencing.expires));
            }
            if let Some(value) = &version.value {
                digest.add(value.bytes().len() as u64);
                digest.add(value.expires_at().unwrap_or_default());
            }
            let has_token = version.context.fencing.is_some();
            digest.add(u64::from(has_token) << 1 | u64::from(version.value.is_some()));
        }
        digest.0
    }
}

impl Digest {
    /// Keeps a word of zero from leaving a state of zero as it is.
    const OFFSET: u64 = 0x6a09_e667_f3bc_c909;

    const fn add(&mut self, word: u64) {
        self.0 = spread((self.0 ^ word).wrapping_add(Self::OFFSET));
    }

    fn add_dot(&mut self, dot: Dot) {
        self.add(dot.actor.node.0.into());
        self.add(dot.actor.since);
        self.add(dot.counter);
    }

    fn add_token(&mut self, token: FencingToken) {
        self.add(u64::from(token.epoch) << 32 | u64::from(token.failures));
    }
}
