//! The id by which a server recognizes a write that a proxy has sent twice.

use std::hash::{BuildHasher, RandomState};

pub(crate) const HEADER: &str = "ringlab-request-id";

pub(crate) fn generate() -> String {
    let random = RandomState::new();
    format!("{:016x}{:016x}", random.hash_one(0), random.hash_one(1))
}
