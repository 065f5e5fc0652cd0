//! Runs seeded sequential programs on the HTTP API, on a `Database` and on the core's `Cluster`, and
//! compares their answers.

use std::collections::BTreeSet;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use ringlab_core::Cluster;
use ringlab_server::kv::{self, Condition, ListOptions, WriteOptions};
use ringlab_server::{Database, DatabaseConfig, valkey};
use ringlab_testkit::{DURABLE, Node};
use serde_json::json;
use tokio::runtime::Runtime;

use crate::client::Response;
use crate::harness::TestServer;

const KEYS: [&str; 4] = ["a", "ab", "b", "c"];
const STEPS: usize = 150;

#[derive(Clone, Debug)]
enum Step {
    Read(usize),
    Write {
        key: usize,
        /// `None` deletes.
        value: Option<Value>,
        ttl: Option<u64>,
        guard: Guard,
    },
    Increment(usize, i64),
    Touch(usize, u64),
    List(&'static str),
    Page(&'static str),
}

#[derive(Clone, Copy, Debug)]
enum Value {
    Text(&'static str),
    /// This many bytes.
    Filler(usize),
}

/// The context and the entity tag are those of the key's last read, which may be outdated.
#[derive(Clone, Copy, Debug)]
enum Guard {
    None,
    Context,
    Matches,
    Exists,
    Absent,
}

#[derive(Clone, Default)]
struct LastRead {
    context: String,
    etag: Option<String>,
}

/// A description of a success, or an error's code.
type Answer = Result<String, String>;

impl Value {
    fn bytes(self) -> Vec<u8> {
        match self {
            Self::Text(text) => text.into(),
            Self::Filler(length) => vec![b'x'; length],
        }
    }
}

fn program(seed: u64) -> Vec<Step> {
    use {Guard as G, Value::*};
    fn pick<T: Copy>(rng: &mut ChaCha8Rng, options: &[T]) -> T {
        options[rng.next_u32() as usize % options.len()]
    }
    let texts = ["", "7", "-1", "tea", "9007199254740991"].map(|text| Some(Text(text)));
    let rare = [Filler(1 << 20), Filler((1 << 20) + 1)].map(Some);
    let values = [&texts[..], &texts, &texts, &texts, &[None; 4], &rare].concat();
    let guards = [
        G::None,
        G::Context,
        G::Context,
        G::Matches,
        G::Exists,
        G::Absent,
    ];
    let rng = &mut ChaCha8Rng::seed_from_u64(seed);
    let random = (0..STEPS).map(|_| {
        let key = rng.next_u32() as usize % KEYS.len();
        match rng.next_u32() % 13 {
            0..=2 => Step::Read(key),
            3 | 4 => Step::Increment(key, pick(rng, &[1, -3, i64::MAX])),
            5 => Step::List(pick(rng, &["", "a", "z"])),
            6 => Step::Page(pick(rng, &["b", "z"])),
            7 => Step::Touch(key, pick(rng, &[3_600, 3_600, 0])),
            _ => Step::Write {
                key,
                value: pick(rng, &values),
                ttl: pick(
                    rng,
                    &[None, None, None, None, Some(3_600), Some(3_600), Some(0)],
                ),
                guard: pick(rng, &guards),
            },
        }
    });
    (0..KEYS.len()).map(Step::Read).chain(random).collect()
}

/// Describes values, each with whether it expires. The order of siblings is unspecified.
fn describe(values: impl Iterator<Item = (Vec<u8>, bool)>) -> String {
    let text = |(bytes, expires): (Vec<u8>, bool)| {
        let start = String::from_utf8_lossy(&bytes[..bytes.len().min(20)]);
        format!("{start} ({} bytes, expires: {expires})", bytes.len())
    };
    format!("{:?}", BTreeSet::from_iter(values.map(text)))
}

fn on_http(server: &TestServer, step: &Step, reads: &mut [LastRead]) -> Answer {
    let checked = |response: Response| match response.status {
        200 | 204 => Ok(response),
        _ => Err(response.json()["error"]["code"]
            .as_str()
            .unwrap()
            .to_owned()),
    };
    let list = |query| checked(server.call(&format!("GET /v1/keys?{query}")));
    // Valkey may list a prefix in any order, whereas `list` always sorts.
    let keys = |response: Response| {
        let keys = serde_json::from_value::<BTreeSet<String>>(response.json()["keys"].take());
        json!(keys.unwrap()).to_string()
    };
    match *step {
        Step::Read(key) => {
            let response = server.get(KEYS[key]);
            let etag = response.header("etag").map(str::to_owned);
            let context = response.header("ringlab-context").unwrap().to_owned();
            reads[key] = LastRead { context, etag };
            let sibling = |json: &serde_json::Value| {
                let bytes = BASE64_STANDARD.decode(json["value"].as_str().unwrap());
                (bytes.unwrap(), json["expires_at_ms"].is_u64())
            };
            let values = match response.status {
                404 => Vec::new(),
                200 => vec![(response.body.clone(), response.expires_at().is_some())],
                _ => Vec::from_iter(
                    response.json()["siblings"]
                        .as_array()
                        .unwrap()
                        .iter()
                        .map(sibling),
                ),
            };
            Ok(describe(values.into_iter()))
        }
        Step::Write {
            key,
            value,
            ttl,
            guard,
        } => {
            let header = match (guard, &reads[key].etag) {
                (Guard::None, _) => None,
                (Guard::Context, _) => Some(format!("ringlab-context: {}", reads[key].context)),
                (Guard::Matches, Some(etag)) => Some(format!("if-match: {etag}")),
                (Guard::Exists, _) => Some("if-match: *".to_owned()),
                (Guard::Matches | Guard::Absent, _) => Some("if-none-match: *".to_owned()),
            };
            let method = value.map_or("DELETE", |_| "PUT");
            let query = ttl.map(|ttl| format!("?ttl={ttl}")).unwrap_or_default();
            let target = format!("{method} /v1/keys/{}{query}", KEYS[key]);
            let body = value.map(Value::bytes).unwrap_or_default();
            let response = checked(server.send(&target, header.as_deref().as_slice(), body))?;
            Ok(format!(
                "has an ETag: {}",
                response.header("etag").is_some()
            ))
        }
        Step::Increment(key, by) => {
            let response = server.post("/v1/increment", &json!({"key": KEYS[key], "by": by}));
            Ok(checked(response)?.json()["value"].to_string())
        }
        Step::Touch(key, ttl) => {
            let response = server.post("/v1/touch", &json!({"key": KEYS[key], "ttl": ttl}));
            let exists =
                response.status != 404 && checked(response)?.json()["expires_at_ms"].is_u64();
            Ok(exists.to_string())
        }
        Step::List(prefix) => list(format!("prefix={prefix}")).map(keys),
        Step::Page(end) => list(format!("end={end}&reverse=true&limit=1")).map(keys),
    }
}

/// Runs a step on `$store`, and passes each call through `$finish`. That both stores fit shows that
/// they have the same methods.
macro_rules! on_store {
    ($store:expr, $finish:expr, $step:expr, $reads:expr) => {
        match *$step {
            Step::Read(key) => $finish($store.read(KEYS[key])).map(|versions| {
                let kv::Versions { context, etag, .. } = versions.clone();
                $reads[key] = LastRead { context, etag };
                let value = |value: kv::Value| (value.bytes.into(), value.expires_at.is_some());
                describe(versions.values.into_iter().map(value))
            }),
            Step::Write {
                key,
                value,
                ttl,
                guard,
            } => {
                let options = write_options(ttl, guard, $reads[key].clone());
                let written = match value {
                    Some(value) => $finish($store.put_with(KEYS[key], value.bytes(), options)),
                    None => $finish($store.delete_with(KEYS[key], options)),
                };
                written.map(|written| format!("has an ETag: {}", written.etag.is_some()))
            }
            Step::Increment(key, by) => {
                $finish($store.increment(KEYS[key], by)).map(|sum| sum.to_string())
            }
            Step::Touch(key, ttl) => $finish($store.touch(KEYS[key], Duration::from_secs(ttl)))
                .map(|deadline| deadline.is_some().to_string()),
            Step::List(prefix) => $finish($store.list(prefix)).map(key_list),
            Step::Page(end) => {
                let page =
                    $finish($store.list_page(ListOptions::new().end(end).reverse().limit(1)));
                page.map(|page| key_list(page.entries.into_iter().map(|entry| entry.key)))
            }
        }
        .map_err(|error| error.code().name().to_owned())
    };
}

fn write_options(ttl: Option<u64>, guard: Guard, read: LastRead) -> WriteOptions {
    let mut options = WriteOptions::new();
    if let Some(seconds) = ttl {
        options = options.ttl(Duration::from_secs(seconds));
    }
    match (guard, read.etag) {
        (Guard::None, _) => options,
        (Guard::Context, _) => options.context(read.context),
        (Guard::Matches, Some(etag)) => options.condition(Condition::Matches(etag)),
        (Guard::Exists, _) => options.condition(Condition::Exists),
        (Guard::Matches | Guard::Absent, _) => options.condition(Condition::Absent),
    }
}

fn key_list(keys: impl IntoIterator<Item = kv::Bytes>) -> String {
    let text = |key: kv::Bytes| String::from_utf8(key.into()).unwrap();
    json!(Vec::from_iter(keys.into_iter().map(text))).to_string()
}

/// Compares a database with `config`, and `cluster` if there is one, with `server`. Returns the
/// error codes that occurred.
fn compare(
    seed: u64,
    server: &TestServer,
    config: DatabaseConfig,
    mut cluster: Option<Cluster>,
) -> BTreeSet<String> {
    let runtime = Runtime::new().unwrap();
    let db = runtime.block_on(Database::with_config(config)).unwrap();
    let mut reads = [(); 3].map(|()| vec![LastRead::default(); KEYS.len()]);
    let mut codes = BTreeSet::new();
    for (number, step) in program(seed).iter().enumerate() {
        let place = format!("seed {seed}, step {number}: {step:?}");
        let expected = on_http(server, step, &mut reads[0]);
        let answer = on_store!(db, |call| runtime.block_on(call), step, reads[1]);
        assert_eq!(answer, expected, "Database, {place}");
        if let Some(cluster) = &mut cluster {
            let answer = on_store!(cluster, std::convert::identity, step, reads[2]);
            assert_eq!(answer, expected, "Cluster, {place}");
        }
        codes.extend(expected.err());
    }
    runtime.block_on(db.close());
    codes
}

#[test]
fn a_database_and_a_cluster_give_the_servers_answers() {
    let mut codes = BTreeSet::new();
    for seed in 0..4 {
        let cluster = Cluster::builder().nodes(["a", "b", "c"]).build().unwrap();
        let (server, unused) = (TestServer::new(3), TestServer::stopped(3));
        codes.extend(compare(
            seed,
            &server,
            unused.config.database(),
            Some(cluster),
        ));
    }
    for code in [
        "bad_request",
        "not_an_integer",
        "precondition_failed",
        "too_large",
    ] {
        assert!(codes.contains(code), "no program gets {code}");
    }
}

/// The module's name leaves this test to the runs that have Valkey.
mod real_services {
    use super::*;

    #[test]
    #[ignore = "needs other servers"]
    fn a_database_on_valkey_keeps_the_contract() {
        let node = Node::start(&["--appendonly", "yes", "--appendfsync", "always"]);
        Runtime::new().unwrap().block_on(async {
            let db = Database::connect(node.url()).await.unwrap();
            ringlab_contract::run(&db).await;
            db.close().await;
        });
    }

    #[test]
    #[ignore = "nightly: needs other servers"]
    fn a_database_on_valkey_gives_the_gateways_answers() {
        let nodes = [(); 2].map(|()| Node::start(&DURABLE));
        let [for_server, for_database] = nodes
            .each_ref()
            .map(|node| valkey::Options::new(node.url()));
        let server = TestServer::with(1, |config| config.backend = Some(for_server));
        let mut config = DatabaseConfig::default();
        config.backend = Some(for_database);
        assert!(compare(0, &server, config, None).contains("precondition_failed"));
    }
}
