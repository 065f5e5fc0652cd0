//! Which requests the async client repeats, and where. Its tests on real servers are in `ringlab-server`.
#![cfg(test)]

mod mock;

use std::time::Duration;

use futures_util::future::join_all;
use ringlab_client::Client;
use ringlab_client::kv::{Code, Operation, Store, WriteOptions};
use ringlab_testkit::free_port;
use serde_json::{Value, json};

use self::mock::{Answer, Mock, failure};

fn cases() -> Value {
    serde_json::from_str(ringlab_contract::CASES).unwrap()
}

fn client_of(mock: &Mock) -> Client {
    Client::new(&mock.url).unwrap()
}

fn answer_of(response: &Value) -> Answer {
    let Some(status) = response["status"].as_u64().map(|status| status as u16) else {
        return Answer::Reset;
    };
    let body = match response["code"].as_str() {
        Some(code) => failure(status, code, response["may_be_stored"] == true).to_string(),
        None => "<html>".to_owned(),
    };
    let retry_after = response
        .get("retry_after")
        .map(|seconds| format!("retry-after: {seconds}\r\n"));
    Answer::Response(status, retry_after.unwrap_or_default(), body)
}

#[tokio::test]
async fn it_repeats_what_the_javascript_client_repeats() {
    let check = async |case: &Value| {
        let call = async |urls: &[&str], retries| {
            let client = Client::builder(urls.iter().copied())
                .retries(retries)
                .build()
                .unwrap();
            match case["op"].as_str().unwrap() {
                "get" => client.get("key").await.unwrap_err(),
                _ => client.put("key", "value").await.unwrap_err(),
            }
        };
        let mock = Mock::start([answer_of(&case["response"])]).await;
        let (error, first_attempts) = if case["response"] == "refused" {
            let closed = format!("http://127.0.0.1:{}", free_port());
            call(&[&closed, &mock.url], 0).await;
            (call(&[&closed], 1).await, 0)
        } else {
            (call(&[&mock.url], 1).await, 1)
        };
        let found = json!([
            error.code().name(),
            error.may_be_stored(),
            mock.requests().len() > first_attempts
        ]);
        assert_eq!(
            found,
            json!([case["code"], case["may_be_stored"], case["repeated"]]),
            "{case}"
        );
    };
    let checked = join_all(cases()["repeats"].as_array().unwrap().iter().map(check)).await;
    assert!(!checked.is_empty());
}

#[tokio::test]
async fn each_round_tries_every_address() {
    let overloaded = Answer::json(503, &failure(503, "overloaded", false));
    let mocks = [
        Mock::start([overloaded.clone()]).await,
        Mock::start([overloaded]).await,
    ];
    let client = Client::builder(mocks.iter().map(|mock| &mock.url))
        .build()
        .unwrap();
    assert_eq!(
        client.put("key", "").await.unwrap_err().code(),
        Code::Overloaded
    );
    for mock in mocks {
        assert_eq!(mock.requests().len() - 1, cases()["limits"]["retries"]);
    }
}

#[tokio::test]
async fn a_write_in_doubt_is_not_repeated_but_later_calls_leave_its_address() {
    let (broken, healthy) = (
        Mock::start([Answer::Reset]).await,
        Mock::start([Answer::written()]).await,
    );
    let client = Client::builder([&broken.url, &healthy.url])
        .build()
        .unwrap();
    assert!(client.put("key", "").await.unwrap_err().may_be_stored());
    assert!(healthy.requests().is_empty());
    for _ in 0..2 {
        client.put("key", "").await.unwrap();
    }
    assert_eq!(broken.requests().len(), 1);
}

#[tokio::test]
async fn a_repeat_keeps_its_id_until_a_server_has_answered() {
    let proxy = Answer::Response(429, String::new(), String::new());
    let server = Answer::json(503, &failure(503, "overloaded", false));
    let mock = Mock::start([proxy, server, Answer::written()]).await;
    client_of(&mock).put("key", "").await.unwrap();
    let ids = Vec::from_iter(
        mock.requests()
            .into_iter()
            .map(|request| request.id.unwrap()),
    );
    assert!(ids[0] == ids[1] && ids[1] != ids[2], "{ids:?}");
}

#[tokio::test]
async fn a_silent_server_times_out() {
    let mock = Mock::start([Answer::Silence]).await;
    let client = Client::builder([&mock.url])
        .timeout(Duration::from_millis(50))
        .retries(0)
        .build()
        .unwrap();
    let errors = [
        client.put("key", "").await.unwrap_err(),
        client.get("key").await.unwrap_err(),
    ];
    let found = errors.map(|error| (error.code(), error.may_be_stored()));
    assert_eq!(found, [(Code::Timeout, true), (Code::Timeout, false)]);
}

#[tokio::test]
async fn a_stalled_key_leaves_room_for_others_and_stalled_writes_for_reads() {
    let missing = Answer::Response(404, "ringlab-context: none\r\n".to_owned(), String::new());
    let mock = Mock::start([vec![Answer::Silence; 3], vec![missing]].concat()).await;
    let client = Client::builder([&mock.url]).concurrency(4).build().unwrap();
    for (key, stalled) in [("hot", 2), ("other", 3)] {
        for _ in 0..10 {
            let client = client.clone();
            tokio::spawn(async move { client.put(key, "").await });
        }
        while mock.requests().len() < stalled {
            client.sleep(Duration::from_millis(5)).await;
        }
        assert_eq!(mock.requests().len(), stalled);
    }
    assert_eq!(client.get("hot").await.unwrap(), None);
    assert_eq!(mock.requests().len(), 4);
}

#[tokio::test]
async fn a_batch_repeats_only_what_had_no_effect_and_keeps_the_order_of_a_key() {
    let (done, refused) = (json!({ "status": 204 }), failure(503, "overloaded", false));
    let first = [
        ("retried", refused.clone()),
        ("retried", failure(412, "precondition_failed", false)),
        ("overtaken", refused),
        ("overtaken", done.clone()),
        ("doubtful", failure(503, "quorum_unreachable", true)),
    ];
    let results = Vec::from_iter(first.iter().map(|(_, result)| result));
    let answers = [
        json!({ "results": results }),
        json!({ "results": [done, done] }),
    ];
    let mock = Mock::start(answers.map(|body| Answer::json(200, &body))).await;
    let results = client_of(&mock)
        .batch(first.map(|(key, _)| Operation::delete(key)))
        .await;
    let codes = Vec::from_iter(results.into_iter().map(|result| Some(result.err()?.code())));
    assert_eq!(
        codes,
        [
            None,
            None,
            Some(Code::Overloaded),
            None,
            Some(Code::QuorumUnreachable)
        ]
    );
    let again = json!({ "op": "delete", "key": "retried" });
    assert_eq!(mock.requests()[1].body["operations"], json!([again, again]));
}

#[tokio::test]
async fn a_batch_is_split_at_its_limits_and_where_its_quorums_change() {
    let limits = &cases()["limits"];
    let [count, bytes] = ["batch_operations", "batch_split_bytes"]
        .map(|name| limits[name].as_u64().unwrap() as usize);
    let durable = Operation::delete_with("key", WriteOptions::new().w(3));
    for (operations, sizes) in [
        (vec![Operation::get("key"); count + 2], [count, 2]),
        (vec![Operation::put("key", vec![0; bytes / 3]); 4], [2, 2]),
        (
            vec![
                durable.clone(),
                Operation::get("key"),
                durable,
                Operation::delete("a"),
                Operation::delete("b"),
            ],
            [3, 2],
        ),
    ] {
        let mock = Mock::start([Answer::Response(400, String::new(), String::new())]).await;
        let results = client_of(&mock).batch(operations).await;
        assert_eq!(results.len(), sizes.iter().sum::<usize>());
        let sent = mock
            .requests()
            .into_iter()
            .map(|request| request.body["operations"].as_array().unwrap().len());
        assert_eq!(Vec::from_iter(sent), sizes);
    }
}

#[test]
fn invalid_options_are_refused_without_quoting_a_secret() {
    let valid = || Client::builder(["https://[::1]:3000/base/"]);
    valid().build().unwrap();
    let urls = [
        "localhost:3000",
        "ftp://a",
        "http://a?b",
        "http://a:99999",
        "http://",
        "http://ada:secret@a",
    ];
    let builders = urls.map(|url| Client::builder([url])).into_iter().chain([
        Client::builder([""; 0]),
        valid().token("secret\n"),
        valid().token(""),
        valid().timeout(Duration::ZERO),
        valid().concurrency(0),
        valid().ca_certificate("missing.pem"),
        valid().ca_certificate("Cargo.toml"),
    ]);
    for builder in builders {
        let error = builder.build().unwrap_err();
        assert!(
            error.code() == Code::BadRequest && !error.to_string().contains("secret"),
            "{error}"
        );
    }
}
