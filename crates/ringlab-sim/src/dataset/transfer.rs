//! Sends a key set to another worker, in parts that each take a few milliseconds to read.

use ringlab_core::internal::keyspace::Appender;
use ringlab_core::keyspace::Keyspace;
use serde::{Deserialize, Serialize};

use super::packed::{read_row, write_row};

/// The size at which a part ends.
const PART_BYTES: usize = 1 << 20;

/// Consecutive rows of a key set.
#[derive(Serialize, Deserialize)]
pub struct Part {
    /// The number of rows in this part and all before it.
    pub end: u32,
    /// The number of rows in the key set.
    pub keys: u32,
    #[serde(with = "serde_bytes")]
    rows: Vec<u8>,
}

impl Part {
    /// Returns the part that begins at the row `start`.
    #[must_use]
    pub fn new(keyspace: &Keyspace, start: u32) -> Self {
        let (mut end, keys, mut rows) = (start, keyspace.len(), Vec::new());
        while end < keys && rows.len() < PART_BYTES {
            write_row(keyspace, end, &mut rows);
            end += 1;
        }
        Self { end, keys, rows }
    }

    /// Returns whether no part follows.
    #[must_use]
    pub const fn is_last(&self) -> bool {
        self.end == self.keys
    }
}

/// Rebuilds a key set from its parts.
#[derive(Default)]
pub struct Receiver(Option<Appender>);

impl Receiver {
    /// Takes the next part, and returns the key set after the last.
    ///
    /// # Panics
    ///
    /// Panics if a part is missing.
    pub fn receive(&mut self, part: &Part) -> Option<Keyspace> {
        let appender = self.0.get_or_insert_with(|| Appender::new(part.keys));
        let mut rest = &part.rows[..];
        while let Some((key, requests, bytes)) = read_row(&mut rest) {
            let pushed = appender.push(key, requests, bytes);
            pushed.expect("the rows come from a keyspace");
        }
        assert_eq!(appender.rows(), part.end, "the parts arrive in order");
        self.0.take_if(|_| part.is_last()).map(Appender::finish)
    }
}

#[cfg(test)]
mod tests {
    use ringlab_core::keyspace::KeyspaceBuilder;
    use ringlab_core::ring::TokenRange;
    use ringlab_core::ring::hash::Token;
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn a_received_key_set_equals_the_one_sent() {
        let mut receiver = Receiver::default();
        for (keys, parts) in [(0, 1), (1, 1), (2_500, 3)] {
            let mut builder = KeyspaceBuilder::new(keys);
            for number in 0..keys {
                let (key, size) = (format!("{number:1000}"), (number % 2 == 0).then_some(7));
                builder
                    .push(key.as_bytes(), number * 7 % 997, size)
                    .unwrap();
            }
            let sent = builder.finish();
            let mut start = 0;
            let mut results = Vec::from_iter((0..parts).map(|_| {
                let part = Part::new(&sent, start);
                start = part.end;
                receiver.receive(&part)
            }));
            let received = results.pop().flatten().unwrap();
            assert!(results.iter().all(Option::is_none));
            assert_eq!(received.total(), sent.total());
            for row in 0..sent.len() {
                assert_eq!(received.find(sent.key(row)), Some(row));
                assert_eq!(received.load_of(row), sent.load_of(row));
            }
            let all = TokenRange::whole(Token(0));
            assert_eq!(received.hottest([all], 5), sent.hottest([all], 5));
        }
    }
}
