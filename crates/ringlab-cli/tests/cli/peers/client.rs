//! A client that records what it observes, in the form that the simulator's checker reads.

use std::time::{Duration, Instant};

use fastrand::Rng;
use ringlab_campaign::workload::{OperationData, OperationRecord, OperationStatus};
use ureq::Agent;
use ureq::http::{Request, Response};

use super::processes::Urls;
use crate::support::siblings;

/// The keys in use move on at this rate, so that later writes cannot hide a loss.
const KEYS_PER_SECOND: f64 = 4.0;
const KEYS_IN_USE: u64 = 8;
const CONTEXT: &str = "ringlab-context";
/// The token of the servers that need one, because they do not listen on loopback.
pub(crate) const TOKEN: &str = "a-token-for-the-tests";

pub(super) struct Client {
    user: usize,
    agent: Agent,
    urls: Urls,
    rng: Rng,
    epoch: Instant,
    pub(super) history: Vec<OperationRecord>,
}

impl Client {
    pub(super) fn new(user: usize, urls: Urls, rng: Rng, epoch: Instant) -> Self {
        let config = Agent::config_builder()
            .proxy(None)
            .http_status_as_error(false)
            .max_redirects(0)
            .timeout_global(Some(Duration::from_secs(2)));
        Self {
            user,
            agent: config.build().new_agent(),
            urls,
            rng,
            epoch,
            history: Vec::new(),
        }
    }

    /// Reads a key through one node, and replaces or deletes what it saw through another. Returns
    /// whether that was acknowledged.
    pub(super) fn update(&mut self) -> bool {
        let first = (self.epoch.elapsed().as_secs_f64() * KEYS_PER_SECOND) as u64;
        let key = format!("key-{}", first + self.rng.u64(..KEYS_IN_USE));
        let Some((replaced, context)) = self.read(&key) else {
            return false;
        };
        let value = format!("{}-{}", self.user, self.history.len());
        let (method, body, what) = match self.rng.u8(..10) {
            0 => ("DELETE", String::new(), OperationData::Deleted(replaced)),
            _ => (
                "PUT",
                value.clone(),
                OperationData::Wrote { value, replaced },
            ),
        };
        let began = self.now();
        let end = match self.send(method, &key, Some(&context), &body) {
            Some(response) if response.status() == 204 => OperationStatus::Done,
            Some(response) if response.body().contains(r#""may_be_stored":false"#) => {
                OperationStatus::Refused
            }
            _ => OperationStatus::Unknown,
        };
        self.record(began, &key, what, end);
        end == OperationStatus::Done
    }

    /// Returns the key's values and their context, unless the read fails.
    pub(super) fn read(&mut self, key: &str) -> Option<(Vec<String>, String)> {
        let began = self.now();
        let response = self.send("GET", key, None, "")?;
        let values = match response.status().as_u16() {
            200 => vec![response.body().clone()],
            300 => siblings(&response.body().parse().unwrap()),
            404 => Vec::new(),
            _ => return None,
        };
        self.record(
            began,
            key,
            OperationData::Read(values.clone()),
            OperationStatus::Done,
        );
        Some((values, response.headers()[CONTEXT].to_str().unwrap().into()))
    }

    fn send(
        &mut self,
        method: &str,
        key: &str,
        context: Option<&str>,
        body: &str,
    ) -> Option<Response<String>> {
        let url = self.rng.choice(self.urls.lock().unwrap().values())?.clone();
        let mut request = Request::builder()
            .method(method)
            .header("authorization", format!("Bearer {TOKEN}"))
            .uri(format!("{url}/v1/keys/{key}"));
        if let Some(context) = context {
            request = request.header(CONTEXT, context);
        }
        let response = match body {
            "" => self.agent.run(request.body(()).unwrap()),
            _ => self.agent.run(request.body(body).unwrap()),
        };
        let (head, mut body) = response.ok()?.into_parts();
        let body = body.read_to_string().ok()?;
        // A paused server may find that the client took too long.
        let expected = [200, 204, 300, 404, 408, 503, 504, 507];
        assert!(expected.contains(&head.status.as_u16()), "{head:?} {body}");
        Some(Response::from_parts(head, body))
    }

    fn record(&mut self, began: u64, key: &str, what: OperationData, end: OperationStatus) {
        let writes = u32::from(!matches!(what, OperationData::Read(_)));
        self.history.push(OperationRecord {
            began,
            ended: self.now(),
            user: self.user,
            key: key.into(),
            what,
            writes,
            end,
        });
    }

    fn now(&self) -> u64 {
        self.epoch.elapsed().as_micros() as u64
    }
}
