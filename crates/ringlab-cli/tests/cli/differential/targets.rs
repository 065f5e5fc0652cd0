//! The server and the simulation behind one interface.

use std::fmt::Debug;
use std::time::UNIX_EPOCH;

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_client::http::{Client, Method, Options, Response, decode_key, read_json};
use ringlab_client::{ApiError, Batch, BatchResults, Count, ListedValues, Sibling, Touched};
use ringlab_core::internal::envelope::DEFAULT_TYPE;
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use ringlab_core::store::model::settings::Setting;
use ringlab_sim::internal::lab::protocol::{Operation, OperationKind, OperationResult, TIME_MAX};
use ringlab_sim::internal::lab::test_run::{TestOptions, TestRun};
use serde::Deserialize;
use serde_json::json;

use crate::support::Server;

/// Lifetimes are compared in this unit, which no test takes a noticeable part of.
pub(super) const LIFETIME_UNIT_SECONDS: u64 = 86_400;
const NODES: u32 = 3;

pub(super) trait Target {
    /// Sends one request, and waits for the answer to each operation.
    fn send(&mut self, operations: Vec<Operation>) -> Vec<Answer>;

    /// Like `send`, but follows a listing to its end, because a server's pages also end by time.
    fn call(&mut self, operations: Vec<Operation>) -> Vec<Answer> {
        let mut next_page = operations[0].clone();
        let mut answers = self.send(operations);
        while let Some(cursor) = answers[0].cursor.take() {
            next_page.cursor = Some(cursor);
            let mut page = self.send(vec![next_page.clone()]).remove(0);
            let mut earlier = answers.remove(0);
            page.keys = [earlier.keys, page.keys].concat();
            page.values.append(&mut earlier.values);
            answers.push(page);
        }
        answers
    }
}

#[derive(Debug, Default)]
pub(super) struct Answer {
    pub(super) status: u16,
    /// The code, and whether the write may be stored.
    error: Option<(String, bool)>,
    pub(super) values: Vec<Value>,
    pub(super) context: Option<String>,
    pub(super) etag: Option<String>,
    keys: Vec<Vec<u8>>,
    cursor: Option<String>,
}

#[derive(Debug)]
pub(super) struct Value {
    pub(super) bytes: Vec<u8>,
    content_type: String,
    /// The time left, in units of [`LIFETIME_UNIT_SECONDS`].
    lifetime: Option<u64>,
}

pub(super) struct RealServer {
    client: Client,
    pub(super) is_gateway: bool,
    _process: Server,
}

pub(super) struct Simulation(pub(super) TestRun);

pub(super) fn operation(kind: OperationKind, key: &[u8]) -> Operation {
    let mut operation = Operation::default();
    (operation.op, operation.key) = (kind, key.to_vec());
    operation
}

impl Answer {
    /// Creates the answer to an increment or a touch, which has no value if the key is missing.
    fn update(value: Option<Value>) -> Self {
        let untyped = |value| Value {
            content_type: String::new(),
            ..value
        };
        Self {
            status: 200,
            values: Vec::from_iter(value.map(untyped)),
            ..Self::default()
        }
    }

    /// Leaves out what may differ: the text of contexts and tags, and the order of siblings. A
    /// gateway also has no contexts, and gives a new counter no content type.
    pub(super) fn comparable(&self, with_gateway: bool) -> impl Debug + PartialEq {
        let content_type = |value: &Value| match &*value.content_type {
            "text/plain; charset=utf-8" if with_gateway => DEFAULT_TYPE.to_owned(),
            other => other.to_owned(),
        };
        let digest = |bytes: &[u8]| -> (usize, Token) { (bytes.len(), token(bytes)) };
        let values = self.values.iter();
        let mut values: Vec<_> = values
            .map(|value| (digest(&value.bytes), content_type(value), value.lifetime))
            .collect();
        values.sort();
        let keys: Vec<_> = self.keys.iter().map(|key| digest(key)).collect();
        let has_tokens = (self.context.is_some() || with_gateway, self.etag.is_some());
        (self.status, &self.error, values, has_tokens, keys)
    }
}

impl Value {
    fn new(bytes: Vec<u8>, content_type: String, deadline: Option<u64>, now_millis: u64) -> Self {
        let units =
            |deadline: u64| (deadline - now_millis) as f64 / 1e3 / LIFETIME_UNIT_SECONDS as f64;
        Self {
            bytes,
            content_type,
            lifetime: deadline.map(|deadline| units(deadline).round() as u64),
        }
    }

    fn from_server(bytes: Vec<u8>, content_type: String, deadline: Option<u64>) -> Self {
        let now = UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
        Self::new(bytes, content_type, deadline, now)
    }

    fn from_json(sibling: Sibling) -> Self {
        let bytes = BASE64_STANDARD.decode(sibling.value).unwrap();
        Self::from_server(bytes, sibling.content_type, sibling.expires_at_ms)
    }
}

impl Simulation {
    pub(super) fn start(seed: u64, settings: &[(&str, &str)]) -> Self {
        let parse = |&(name, text): &(&str, &str)| {
            let setting = Setting::from_name(name).unwrap();
            (setting, setting.parse(text).unwrap())
        };
        let mut options = TestOptions::new(seed, NODES, Vec::new());
        let settings = Vec::from_iter(settings.iter().map(parse));
        options.spec.settings = options.spec.settings.with(&settings).unwrap();
        Self(TestRun::new(options).unwrap())
    }

    /// Waits for the next response, and returns it with the number of its call.
    pub(super) fn receive(&mut self) -> (u32, Vec<Answer>) {
        let response = self.0.advance(TIME_MAX).unwrap().unwrap();
        let now_millis = self.0.engine().now().0 / 1000;
        let answer = |result: OperationResult| Answer {
            status: result.status,
            error: result.error.map(|error| (error.code, error.may_be_stored)),
            values: (result.entries.into_iter().flat_map(|entry| entry.siblings))
                .chain(result.siblings)
                .map(|one| Value::new(one.value, one.content_type, one.expires_at_ms, now_millis))
                .collect(),
            context: result.context,
            etag: result.etag,
            keys: result.keys.into_iter().map(|key| key.into_vec()).collect(),
            cursor: result.cursor,
        };
        (
            response.number,
            response.results.into_iter().map(answer).collect(),
        )
    }
}

impl Target for Simulation {
    fn send(&mut self, operations: Vec<Operation>) -> Vec<Answer> {
        let is_update = matches!(
            operations[0].op,
            OperationKind::Increment | OperationKind::Touch
        );
        self.0.send("client", operations).unwrap();
        let (_, mut answers) = self.receive();
        if is_update && answers[0].error.is_none() {
            return vec![Answer::update(answers[0].values.pop())];
        }
        answers
    }
}

impl RealServer {
    pub(super) fn start(settings: &[(&str, &str)]) -> Self {
        let settings = settings
            .iter()
            .map(|(name, text)| format!("--set={name}={text}"));
        let args: Vec<String> = settings.chain([format!("--nodes={NODES}")]).collect();
        Self::with(&Vec::from_iter(args.iter().map(String::as_str)), false)
    }

    pub(super) fn gateway(url: &str) -> Self {
        Self::with(&["--backend", url], true)
    }

    fn with(args: &[&str], is_gateway: bool) -> Self {
        let process = Server::start(args);
        Self {
            is_gateway,
            client: Client::new(Options::new(process.url.parse().unwrap())).unwrap(),
            _process: process,
        }
    }

    /// Uses the key's own route if that can express the operation, and otherwise a batch.
    pub(super) fn request(&self, operations: &[Operation]) -> Vec<Answer> {
        match operations {
            [list] if list.op == OperationKind::List => vec![self.list(list)],
            [one] if one.op == OperationKind::Increment => vec![self.increment(one)],
            [one] if one.op == OperationKind::Touch => vec![self.touch(one)],
            [one] if fits_key_route(one) => vec![self.single(one)],
            _ => self.batch(operations),
        }
    }

    fn increment(&self, increment: &Operation) -> Answer {
        let body = json!({"key": escape(&increment.key), "by": increment.by, "ttl": increment.ttl});
        let request = self.client.request(Method::POST, "/v1/increment");
        let response = request.json(&body).send_unchecked().unwrap();
        if response.status() != 200 {
            return failure(response);
        }
        let count: Count = read_json(response).unwrap();
        let digits = count.value.to_string().into();
        Answer::update(Some(Value::from_server(
            digits,
            String::new(),
            count.expires_at_ms,
        )))
    }

    fn touch(&self, touch: &Operation) -> Answer {
        let body = json!({"key": escape(&touch.key), "ttl": touch.ttl});
        let request = self.client.request(Method::POST, "/v1/touch");
        let response = request.json(&body).send_unchecked().unwrap();
        if response.status() != 200 {
            return failure(response);
        }
        let touched: Touched = read_json(response).unwrap();
        let value = || Value::from_server(Vec::new(), String::new(), touched.expires_at_ms);
        Answer::update(touched.found.then(value))
    }

    fn list(&self, list: &Operation) -> Answer {
        #[derive(Deserialize)]
        struct Page {
            keys: Vec<String>,
            #[serde(default)]
            values: Vec<ListedValues>,
            cursor: Option<String>,
        }

        let request = self.client.request(Method::GET, "/v1/keys");
        let request = request
            .query("prefix", Some(escape(&list.key)))
            .query("start", list.start.as_deref().map(escape))
            .query("end", list.end.as_deref().map(escape))
            .query("reverse", Some(list.reverse))
            .query("ordered", Some(self.is_gateway))
            .query("values", Some(list.values))
            .query("limit", list.limit)
            .query("cursor", list.cursor.as_ref())
            .query("r", list.r);
        let response = request.send_unchecked().unwrap();
        if response.status() != 200 {
            return failure(response);
        }
        let Page {
            keys,
            values,
            cursor,
        } = read_json(response).unwrap();
        let siblings = values.into_iter().flat_map(|values| values.siblings);
        Answer {
            status: 200,
            keys: Vec::from_iter(keys.iter().map(|key| decode_key(key.as_bytes()).unwrap())),
            values: siblings.map(Value::from_json).collect(),
            cursor,
            ..Answer::default()
        }
    }

    fn single(&self, operation: &Operation) -> Answer {
        let method = match operation.op {
            OperationKind::Put => Method::PUT,
            OperationKind::Delete => Method::DELETE,
            _ => Method::GET,
        };
        let path = format!("/v1/keys/{}", escape(&operation.key));
        let mut request = self.client.request(method, &path);
        if operation.op == OperationKind::Put {
            let content_type = operation.content_type.as_deref().unwrap_or_default();
            request = request.body(content_type, operation.value.clone());
        }
        let request = request
            .query("ttl", operation.ttl)
            .query("r", operation.r)
            .query("w", operation.w)
            .header("ringlab-context", operation.context.clone())
            .header("if-match", operation.if_match.clone())
            .header("if-none-match", operation.if_none_match.clone());
        parse_single(request.send_unchecked().unwrap())
    }

    fn batch(&self, operations: &[Operation]) -> Vec<Answer> {
        let encode = |operation: &Operation| {
            let base = match operation.op {
                OperationKind::Put => {
                    ringlab_client::Operation::put(&operation.key, &operation.value)
                }
                OperationKind::Delete => ringlab_client::Operation::delete(&operation.key),
                _ => ringlab_client::Operation::get(&operation.key),
            };
            ringlab_client::Operation {
                content_type: operation.content_type.clone(),
                ttl: operation.ttl,
                expires_at_ms: operation.expires_at_ms,
                context: operation.context.clone(),
                if_match: operation.if_match.clone(),
                if_none_match: operation.if_none_match.clone(),
                ..base
            }
        };
        let operations = operations.iter().map(encode).collect();
        // `Client::batch` would repeat the operations that the server defers.
        let request = self.client.request(Method::POST, "/v1/batch");
        let BatchResults { results } = request.json(&Batch { operations }).fetch().unwrap();
        let answers = results.into_iter().map(|result| Answer {
            status: result.status,
            error: result.error.map(|error| (error.code, error.may_be_stored)),
            values: result.siblings.into_iter().map(Value::from_json).collect(),
            context: result.context,
            etag: result.etag,
            ..Answer::default()
        });
        answers.collect()
    }
}

impl Target for RealServer {
    fn send(&mut self, operations: Vec<Operation>) -> Vec<Answer> {
        self.request(&operations)
    }
}

/// Also leaves out the requests whose body the server would not read, which closes the connection.
fn fits_key_route(operation: &Operation) -> bool {
    !operation.key.is_empty()
        && operation.expires_at_ms.is_none()
        && operation.value.len() <= VALUE_BYTES_MAX
        && operation.content_type.iter().all(|text| text.is_ascii())
}

fn parse_single(mut response: Response) -> Answer {
    #[derive(Deserialize)]
    struct Siblings {
        siblings: Vec<Sibling>,
    }

    let header = |name| Some(response.headers().get(name)?.to_str().unwrap().to_owned());
    let (content_type, deadline) = (header("content-type"), header("ringlab-expires-at"));
    let mut answer = Answer {
        status: response.status().as_u16(),
        context: header("ringlab-context"),
        etag: header("etag"),
        ..Answer::default()
    };
    match answer.status {
        200 => {
            let bytes = response.body_mut().read_to_vec().unwrap();
            let deadline = deadline.map(|text| text.parse().unwrap());
            answer.values = vec![Value::from_server(bytes, content_type.unwrap(), deadline)];
        }
        300 => {
            let Siblings { siblings } = read_json(response).unwrap();
            answer.values = siblings.into_iter().map(Value::from_json).collect();
        }
        204 | 404 => {}
        _ => return failure(response),
    }
    answer
}

fn failure(response: Response) -> Answer {
    let status = response.status().as_u16();
    let error = ApiError::from(response);
    Answer {
        status,
        error: Some((error.code, error.may_be_stored)),
        ..Answer::default()
    }
}

fn escape(key: &[u8]) -> String {
    key.iter().map(|byte| format!("%{byte:02X}")).collect()
}
