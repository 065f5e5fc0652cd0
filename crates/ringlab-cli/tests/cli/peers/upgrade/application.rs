//! A client that makes every kind of write, each through any server, and records what was acknowledged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use fastrand::Rng;
use serde_json::{Value, json};
use ureq::http::Response;

use crate::peers::processes::Urls;
use crate::support::{Http, wait_until};

const TTL_SECONDS: u32 = 86_400;
const CONTENT_TYPES: [&str; 2] = ["text/plain", "application/octet-stream"];

/// What the store owes its clients.
#[derive(Default)]
pub(super) struct Ledger {
    /// The keys that have had their last write.
    pub(super) keys: BTreeMap<String, Reading>,
    /// The keys that all clients keep adding 1 to.
    pub(super) sums: BTreeMap<&'static str, Sum>,
    pub(super) rounds: u64,
}

#[derive(Debug, Default)]
pub(super) struct Sum {
    /// The result of each acknowledged addition.
    pub(super) results: BTreeSet<u64>,
    /// The number of increments that a server shutdown interrupted, which may have been applied.
    pub(super) unknown: u64,
}

/// The answer to a get. That for a missing key is the default.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Reading {
    pub(super) value: Option<String>,
    content_type: Option<String>,
    pub(super) etag: Option<String>,
    pub(super) deadline: Option<String>,
}

impl Reading {
    pub(super) fn fetch(http: &Http, key: &str) -> Self {
        Self::of(&http.exchange("GET", &path(key), &[], "").unwrap())
    }

    fn of(response: &Response<String>) -> Self {
        if response.status() == 404 {
            return Self::default();
        }
        assert_eq!(response.status(), 200, "{response:?}");
        let header = |name| Some(response.headers().get(name)?.to_str().unwrap().to_owned());
        Self {
            value: Some(response.body().clone()),
            content_type: header("content-type"),
            etag: header("etag"),
            deadline: header("ringlab-expires-at"),
        }
    }

    pub(super) fn number(&self) -> u64 {
        self.value.as_ref().map_or(0, |text| text.parse().unwrap())
    }
}

/// Its methods return `None` if a stop interrupts a write, whose outcome is then unknown.
pub(super) struct Application {
    pub(super) urls: Urls,
    pub(super) ledger: Arc<Mutex<Ledger>>,
    pub(super) rng: Rng,
}

impl Application {
    /// Makes each kind of write. Every round needs its own `prefix`, so that none can hide a loss.
    pub(super) fn round(&mut self, prefix: &str) -> Option<()> {
        self.overwrite(&format!("{prefix}/kept"), "")?;
        self.delete(&format!("{prefix}/deleted"))?;
        self.overwrite(
            &format!("{prefix}/expiring"),
            &format!("?ttl={TTL_SECONDS}"),
        )?;
        self.swap(&format!("{prefix}/swapped"))?;
        self.add_conditionally("register");
        self.count(&format!("{prefix}/counted"))?;
        let result = self.increment("counter");
        self.record_addition("counter", result);
        self.ledger().rounds += 1;
        Some(())
    }

    fn overwrite(&mut self, key: &str, ttl_query: &str) -> Option<()> {
        let (target, content_type) = (format!("{key}{ttl_query}"), self.content_type());
        assert!(self.put(key, &[], "old")?);
        assert!(self.put(&target, &[content_type], key)?);
        let reading = self.record(key, Some(key));
        assert_eq!(reading.content_type.as_deref(), Some(content_type.1));
        assert_eq!(reading.deadline.is_none(), ttl_query.is_empty(), "{key}");
        Some(())
    }

    fn delete(&mut self, key: &str) -> Option<()> {
        assert!(self.put(key, &[], "old")?);
        assert_eq!(self.send("DELETE", &path(key), &[], "")?.status(), 204);
        self.record(key, None);
        Some(())
    }

    fn swap(&mut self, key: &str) -> Option<()> {
        let content_type = self.content_type();
        assert!(self.put(key, &[content_type], "old")?);
        let etag = self.get(key).etag.unwrap();
        assert!(self.put(key, &[("if-match", &etag)], key)?);
        assert!(!self.put(key, &[("if-match", &etag)], "stale")?);
        assert!(!self.put(key, &[("if-none-match", "*")], "second")?);
        self.record(key, Some(key));
        Some(())
    }

    fn count(&mut self, key: &str) -> Option<()> {
        assert_eq!(self.increment(key)?, 1);
        let deadline = self.get(key).deadline.unwrap();
        assert_eq!(self.increment(key)?, 2);
        assert_eq!(self.record(key, Some("2")).deadline, Some(deadline));
        Some(())
    }

    fn add_conditionally(&mut self, key: &'static str) {
        let reading = self.get(key);
        let condition = match &reading.etag {
            Some(etag) => ("if-match", etag.as_str()),
            None => ("if-none-match", "*"),
        };
        let next = reading.number() + 1;
        let is_stored = self.put(key, &[condition], &next.to_string());
        if is_stored != Some(false) {
            self.record_addition(key, is_stored.and(Some(next)));
        }
    }

    fn record_addition(&self, key: &'static str, result: Option<u64>) {
        let mut ledger = self.ledger();
        let sum = ledger.sums.entry(key).or_default();
        match result {
            Some(result) => assert!(sum.results.insert(result), "{key} reached {result} twice"),
            None => sum.unknown += 1,
        }
    }

    /// Checks that a key has its final `value`, and records how it must read from now on.
    fn record(&mut self, key: &str, value: Option<&str>) -> Reading {
        let reading = self.get(key);
        assert_eq!(reading.value.as_deref(), value, "{key}");
        self.ledger().keys.insert(key.to_owned(), reading.clone());
        reading
    }

    fn get(&mut self, key: &str) -> Reading {
        loop {
            if let Some(response) = self.send("GET", &path(key), &[], "") {
                return Reading::of(&response);
            }
        }
    }

    /// Returns whether the conditions among `headers` held.
    fn put(&mut self, key: &str, headers: &[(&str, &str)], value: &str) -> Option<bool> {
        let response = self.send("PUT", &path(key), headers, value)?;
        assert!(
            matches!(response.status().as_u16(), 204 | 412),
            "{key}: {response:?}"
        );
        Some(response.status() == 204)
    }

    fn increment(&mut self, key: &str) -> Option<u64> {
        let body = json!({ "key": key, "ttl": TTL_SECONDS }).to_string();
        let response = self.send("POST", "/v1/increment", &[], &body)?;
        assert_eq!(response.status(), 200, "{key}: {response:?}");
        let result: Value = response.body().parse().unwrap();
        Some(result["value"].as_u64().unwrap())
    }

    /// Only a server that is being stopped may fail a request.
    fn send(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Option<Response<String>> {
        let mut url = None;
        wait_until("a server runs", || {
            url = self.rng.choice(self.urls.lock().unwrap().values()).cloned();
            url.is_some()
        });
        let url = url.unwrap();
        match Http::new(&url).exchange(method, path, headers, body) {
            Some(response) if response.status() != 503 => Some(response),
            failure => {
                let is_serving = self
                    .urls
                    .lock()
                    .unwrap()
                    .values()
                    .any(|other| *other == url);
                assert!(!is_serving, "{method} {url}{path}: {failure:?}");
                None
            }
        }
    }

    fn content_type(&mut self) -> (&'static str, &'static str) {
        ("content-type", self.rng.choice(CONTENT_TYPES).unwrap())
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap()
    }
}

fn path(key: &str) -> String {
    format!("/v1/keys/{key}")
}
