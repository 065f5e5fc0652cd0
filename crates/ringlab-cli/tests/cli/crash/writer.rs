//! A client that creates, overwrites and deletes its own keys, and knows what each may hold.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use fastrand::Rng;

use crate::support::{Contents, Http, siblings};

#[derive(Debug)]
struct Write {
    /// A unique value, or `None` for a delete.
    value: Option<String>,
    acknowledged: bool,
}

pub(super) struct Writer {
    id: usize,
    rng: Rng,
    /// The writes to each key, oldest first.
    histories: Vec<Vec<Write>>,
    /// The keys written since the last check.
    recent: BTreeSet<usize>,
}

impl Writer {
    pub(super) fn new(id: usize, rng: Rng) -> Self {
        Self {
            id,
            rng,
            histories: Vec::new(),
            recent: BTreeSet::new(),
        }
    }

    pub(super) fn write_until_disconnected(mut self, http: &Http, count: &AtomicU64) -> Self {
        loop {
            let index = if self.histories.is_empty() || self.rng.u8(..4) == 0 {
                self.histories.push(Vec::new());
                self.histories.len() - 1
            } else {
                self.rng.usize(..self.histories.len())
            };
            let value = (self.rng.u8(..8) > 0).then(|| format!("{:.<200}", self.rng.u64(..)));
            let path = format!("/v1/keys/{}", self.key(index));
            let response = match &value {
                Some(value) => http.send("PUT", &path, value),
                None => http.send("DELETE", &path, ""),
            };
            self.histories[index].push(Write {
                value,
                acknowledged: response.is_some(),
            });
            self.recent.insert(index);
            let Some((status, body)) = response else {
                return self;
            };
            assert_eq!(status, 204, "{path}: {body}");
            count.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub(super) fn check_recent(&mut self, http: &Http) {
        for index in std::mem::take(&mut self.recent) {
            let values = match http.send("GET", &format!("/v1/keys/{}", self.key(index)), "") {
                Some((200, value)) => vec![value],
                Some((300, body)) => siblings(&body.parse().unwrap()),
                Some((404, _)) => Vec::new(),
                other => panic!("cannot read {}: {other:?}", self.key(index)),
            };
            self.check(index, &values);
        }
    }

    pub(super) fn check_all(&self, contents: &Contents) {
        for index in 0..self.histories.len() {
            self.check(
                index,
                contents.get(&self.key(index)).map_or(&[], Vec::as_slice),
            );
        }
    }

    fn check(&self, index: usize, values: &[String]) {
        let history = &self.histories[index];
        assert!(
            explains(history, values),
            "{} is {values:?} after {history:#?}",
            self.key(index)
        );
    }

    fn key(&self, index: usize) -> String {
        format!("writer-{}/{index}", self.id)
    }
}

/// Returns whether `values` reflect the last acknowledged write or a later one. An unacknowledged
/// write may also surface at any time as a sibling, but a replaced one must not.
fn explains(history: &[Write], values: &[String]) -> bool {
    let last = history.iter().rposition(|write| write.acknowledged);
    let (older, newer) = history.split_at(last.unwrap_or(0));
    let is_visible = |write: &Write| {
        write
            .value
            .as_ref()
            .is_none_or(|value| values.contains(value))
    };
    let is_allowed = |value| {
        let mut candidates = older
            .iter()
            .filter(|write| !write.acknowledged)
            .chain(newer);
        candidates.any(|write| write.value.as_ref() == Some(value))
    };
    (last.is_none() || newer.iter().any(is_visible)) && values.iter().all(is_allowed)
}

#[test]
#[ignore = "slow"]
fn the_check_detects_lost_and_resurrected_values() {
    let history = [
        (Some("a"), true),
        (Some("b"), false),
        (Some("c"), true),
        (Some("d"), false),
        (None, true),
    ]
    .map(|(value, acknowledged)| Write {
        value: value.map(String::from),
        acknowledged,
    });
    let allows = |writes: usize, values: &str| {
        explains(
            &history[..writes],
            &values.chars().map(String::from).collect::<Vec<_>>(),
        )
    };
    assert!(["c", "d", "bc"].iter().all(|values| allows(4, values)));
    assert!(
        !["", "a", "b", "ac", "cx"]
            .iter()
            .any(|values| allows(4, values))
    );
    assert!(allows(5, "") && !allows(5, "c"));
}
