//! The `calls` of the file of cases.

use std::time::Duration;

use ringlab_core::kv::{Code, Result, Store, WriteOptions};
use serde::Deserialize;

#[derive(Deserialize)]
struct Cases {
    calls: Vec<Call>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Call {
    name: String,
    op: Kind,
    key_bytes: usize,
    #[serde(default)]
    value_bytes: usize,
    ttl: Option<u64>,
    #[serde(default)]
    by: i64,
    code: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    Get,
    Put,
    Increment,
    Touch,
    List,
}

pub(crate) async fn calls_at_the_limits_have_their_codes(store: &impl Store) -> Result<()> {
    let cases: Cases = serde_json::from_str(crate::CASES).expect("the file is valid");
    for call in cases.calls {
        let (key, ttl) = (
            "k".repeat(call.key_bytes),
            call.ttl.map(Duration::from_secs),
        );
        let error = match call.op {
            Kind::Get => store.get(key).await.err(),
            Kind::Put => {
                let options = ttl.into_iter().fold(WriteOptions::new(), WriteOptions::ttl);
                let value = vec![0; call.value_bytes];
                store.put_with(key, value, options).await.err()
            }
            Kind::Increment => store.increment(key, call.by).await.err(),
            Kind::Touch => store.touch(key, ttl.unwrap_or_default()).await.err(),
            Kind::List => store.list(key).await.err(),
        };
        let expected = call
            .code
            .map(|name| Code::from_name(&name).expect("a known code"));
        let found = error.as_ref().map(|error| error.code());
        assert_eq!(found, expected, "{:?} of {}: {error:?}", call.op, call.name);
    }
    Ok(())
}
