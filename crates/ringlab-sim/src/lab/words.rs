//! The built-in set of keys that is small enough to follow by name.

use std::sync::Arc;

use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};

/// Each of the dashboard's first four nodes holds some of these, and the next two take some over.
/// Links refer to the set without listing it, so it must not change.
const WORDS: [&str; 12] = [
    "apple", "banana", "cherry", "date", "grape", "guava", "kiwi", "lemon", "lychee", "mango",
    "pear", "plum",
];

/// Returns the keys of [`KeySource::words`](crate::spec::KeySource::words).
#[must_use]
pub fn keyspace() -> Arc<Keyspace> {
    let mut builder = KeyspaceBuilder::new(WORDS.len() as u64);
    for word in WORDS {
        builder
            .push(word.as_bytes(), 1, None)
            .unwrap_or_else(|_| unreachable!("each word is a valid key"));
    }
    Arc::new(builder.finish())
}
