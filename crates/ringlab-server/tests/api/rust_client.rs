//! The async client of `ringlab-client`, on a server and on a gateway.

use std::fs;
use std::time::Duration;

use futures_util::future::join_all;
use ringlab_client::Client;
use ringlab_client::kv::{Code, Operation, Store, Versions, Watch, WriteOptions};
use ringlab_server::Tls;
use ringlab_testkit::{Node, free_port};
use tokio::runtime::{Builder, Runtime};
use tokio::time::timeout;

use crate::harness::TestServer;
use crate::real_services::volatile;

/// Only a broken test waits this long.
const TIMEOUT: Duration = Duration::from_secs(120);

fn url_of(server: &TestServer) -> String {
    format!("http://{}", server.address)
}

fn client_of(server: &TestServer) -> Client {
    Client::builder([url_of(server)])
        .timeout(TIMEOUT)
        .build()
        .unwrap()
}

/// Runs `test` on a runtime that ends with it.
fn run<T>(test: impl Future<Output = T>) -> T {
    let runtime = Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async { timeout(TIMEOUT, test).await.unwrap() })
}

async fn next_value(watch: &mut Watch<Versions>) -> Option<String> {
    let value = watch.next().await.unwrap().unwrap().value().unwrap()?;
    Some(String::from_utf8(value.into()).unwrap())
}

#[test]
#[ignore = "waits for values to expire"]
fn it_keeps_the_contract_on_a_server() {
    let server = TestServer::new(3);
    run(ringlab_contract::run(&client_of(&server)));
}

#[test]
#[ignore = "needs Valkey"]
fn it_keeps_the_contract_on_a_gateway() {
    let node = Node::start(&[]);
    let server = TestServer::with(1, |config| config.backend = Some(volatile(node.url())));
    run(ringlab_contract::run(&client_of(&server)));
}

#[test]
fn every_key_and_option_arrives_as_it_is() {
    let server = TestServer::new(1);
    let (client, long) = (client_of(&server), vec![0xff; 16 << 10]);
    let mut keys = [
        &b".."[..],
        b"a//b",
        b"a/../b",
        b"%41 +?#&=",
        b"\0",
        b"plain/key:1",
        &long,
    ];
    run(async {
        for key in keys {
            let typed = WriteOptions::new().content_type("text/plain");
            client.put_with(key, key, typed).await.unwrap();
            let value = client.read(key).await.unwrap().values.remove(0);
            assert_eq!((&*value.bytes, &*value.content_type), (key, "text/plain"));
        }
        keys.sort_unstable();
        assert_eq!(client.list("").await.unwrap(), keys);
        for invalid in [
            WriteOptions::new().content_type("a\r\nb: c"),
            WriteOptions::new().context("é"),
        ] {
            let error = client.put_with("key", "", invalid).await.unwrap_err();
            assert_eq!(
                (error.code(), error.may_be_stored()),
                (Code::BadRequest, false)
            );
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_batch_gets_more_than_one_response_holds() {
    let server = TestServer::new(1);
    let (client, value) = (client_of(&server), vec![7; 1_000_000]);
    let keys = Vec::from_iter((0..15).map(|number| format!("key-{number}")));
    let puts = keys.iter().map(|key| Operation::put(key, &value));
    let gets_and_deletes = keys
        .iter()
        .flat_map(|key| [Operation::get(key), Operation::delete(key)]);
    run(async {
        assert!(client.batch(puts).await.iter().all(Result::is_ok));
        for result in client.batch(gets_and_deletes).await.into_iter().step_by(2) {
            let read = result.unwrap().into_versions().unwrap();
            assert!(read.value().unwrap().unwrap() == value);
        }
        assert!(client.list("").await.unwrap().is_empty());
    });
}

#[test]
#[ignore = "slow"]
fn a_thousand_watches_share_a_poll_and_more_get_another() {
    let server = TestServer::new(1);
    let (watcher, writer) = (client_of(&server), client_of(&server));
    for (count, polls) in [(1000, 1), (1500, 2)] {
        run(async {
            let keys = Vec::from_iter((0..count).map(|number| format!("{count}/{number}")));
            let follow = |key| {
                let mut watch = watcher.watch(key);
                tokio::spawn(async move { while next_value(&mut watch).await.is_none() {} })
            };
            let watches = Vec::from_iter(keys.iter().map(follow));
            while (server.used("watches"), server.used("watch_connections")) != (count, polls) {
                writer.sleep(Duration::from_millis(20)).await;
            }
            writer
                .batch(keys.iter().map(|key| Operation::put(key, "new")))
                .await;
            assert!(join_all(watches).await.iter().all(Result::is_ok));
        });
    }
}

#[test]
fn a_dropped_watch_ends_its_poll() {
    let server = TestServer::new(1);
    let client = client_of(&server);
    run(async {
        let mut watch = client.watch("key");
        let task = tokio::spawn(async move { while watch.next().await.is_some() {} });
        for waiting in [1, 0] {
            while server.used("watches") != waiting {
                client.sleep(Duration::from_millis(20)).await;
            }
            task.abort();
        }
    });
}

#[test]
fn a_watch_outlasts_a_dead_address_and_a_restart() {
    let mut server = TestServer::with(1, |config| config.listen.set_port(free_port()));
    let closed = format!("http://127.0.0.1:{}", free_port());
    let mut watch = Client::builder([closed, url_of(&server)])
        .build()
        .unwrap()
        .watch("key");
    let runtime = Runtime::new().unwrap();
    let mut next_within =
        |limit| runtime.block_on(async { timeout(limit, next_value(&mut watch)).await.ok() });
    assert_eq!(next_within(TIMEOUT), Some(None));
    server.stop();
    assert_eq!(next_within(Duration::from_millis(100)), None);
    server.start();
    server.put("key", "new").assert(204);
    assert_eq!(next_within(TIMEOUT), Some(Some("new".to_owned())));
}

#[test]
fn it_needs_the_token_and_a_trusted_certificate() {
    let mut server = TestServer::stopped(1);
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let [certificate, key] = ["cert.pem", "key.pem"].map(|name| server.scratch.path().join(name));
    fs::write(&certificate, issued.cert.pem()).unwrap();
    fs::write(&key, issued.signing_key.serialize_pem()).unwrap();
    server.config.tls = Some(Tls::new(&certificate, key));
    server.config.token = Some("secret".into());
    server.start();
    let untrusting = Client::builder([format!("https://{}", server.address)]).retries(0);
    let trusting = untrusting.clone().ca_certificate(certificate);
    for (builder, code) in [
        (untrusting.token("secret"), Some(Code::Network)),
        (trusting.clone(), Some(Code::Unauthorized)),
        (trusting.token("secret"), None),
    ] {
        let error = run(builder.build().unwrap().put("key", "value")).err();
        assert_eq!(
            error.map(|error| (error.code(), error.may_be_stored())),
            code.map(|code| (code, false))
        );
    }
}
