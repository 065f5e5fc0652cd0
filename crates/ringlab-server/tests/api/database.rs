//! `Database`: the store without a listener.

mod abandonment;
mod differential;
mod direct_gets;

use std::io;
use std::num::NonZeroUsize;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::join_all;
use ringlab_server::kv::{Code, WriteOptions};
use ringlab_server::{Config, Database, Peering, offline};
use tokio::runtime::Runtime;
use tokio::time::timeout;

use crate::harness::TestServer;

/// Only a broken test waits this long.
const TIMEOUT: Duration = Duration::from_secs(90);

async fn reopen(config: &Config) -> Database {
    Database::with_config(config.database()).await.unwrap()
}

#[test]
fn a_directory_passes_between_a_database_and_a_server_but_is_never_shared() {
    let (runtime, mut server) = (Runtime::new().unwrap(), TestServer::stopped(3));
    let config = server.config.clone();
    let open = || runtime.block_on(Database::with_config(config.database()));
    let db = open().unwrap();
    let options = WriteOptions::new().content_type("text/plain");
    runtime.block_on(db.put_with("a", "1", options)).unwrap();
    let error = open().unwrap_err();
    assert!(
        error.is_in_use() && error.to_string().contains("another `Database`"),
        "{error}"
    );
    server.assert_cannot_start("in use");

    let (clone, mut watcher) = (db.clone(), db.watch("a").unwrap());
    runtime.block_on(db.close());
    server.start();
    let response = server.get("a").assert(200);
    assert_eq!(response.header("content-type"), Some("text/plain"));
    server.put("b", "2").assert(204);
    assert!(open().unwrap_err().is_in_use());
    server.stop();

    let db = open().unwrap();
    runtime.block_on(async {
        assert_eq!(db.list("").await.unwrap(), ["a", "b"]);
        let errors = [clone.get("a").await.err(), watcher.next().await.err()];
        for error in errors.map(Option::unwrap) {
            assert_eq!(error.code(), Code::Closed);
            assert!(error.to_string().contains("closed"), "{error}");
        }
        clone.close().await;
        db.close().await;
    });
}

#[test]
fn dropping_futures_handles_or_the_runtime_loses_no_acknowledged_write() {
    let server = TestServer::stopped(3);
    for round in 0..4 {
        let runtime = Runtime::new().unwrap();
        let db = runtime.block_on(async {
            let db = reopen(&server.config).await;
            assert_eq!(db.list("kept").await.unwrap().len(), round);
            assert_eq!(db.increment("rounds", 1).await, Ok(round as i64 + 1));
            // Neither abandoned call may block the next write of its key.
            let key = format!("kept-{round}");
            drop(db.put(&key, "abandoned").now_or_never());
            drop(db.increment("abandoned", 1).now_or_never());
            db.put(&key, "value").await.unwrap();
            assert!(db.increment("abandoned", 1).await.unwrap() > round as i64);
            db
        });
        drop(runtime);
        let kept = Runtime::new().unwrap().block_on(db.list("kept"));
        assert_eq!(kept.unwrap().len(), round + 1);
    }
    Runtime::new()
        .unwrap()
        .block_on(async { reopen(&server.config).await.close().await });
}

#[test]
fn a_dropped_database_hands_its_directory_to_the_next_user_under_any_name() {
    let (runtime, mut server) = (Runtime::new().unwrap(), TestServer::stopped(1));
    let db = runtime.block_on(reopen(&server.config));
    runtime.block_on(db.put("a", "1")).unwrap();
    let link = server.scratch.path().join("link");
    std::os::unix::fs::symlink(&server.config.data, &link).unwrap();
    drop(db);
    drop(runtime.block_on(Database::open(link)).unwrap());
    server.start();
    server.get("a").assert(200);
}

#[test]
fn errors_advise_what_a_program_can_do() {
    let (runtime, mut server) = (Runtime::new().unwrap(), TestServer::new(3));
    server.restart_without(&[1, 2]);
    server.stop();
    runtime.block_on(async {
        let db = reopen(&server.config).await;
        let alone = WriteOptions::new().w(1);
        let error = db.put_with("a", "1", alone.clone()).await.unwrap_err();
        let message = error.to_string();
        assert!(
            message.contains("`.r(1)`") && !message.contains("/v1/"),
            "{message}"
        );
        db.put_with("a", "1", alone.r(1)).await.unwrap();
        db.close().await;

        let mut config = server.config.clone();
        (config.data, config.require_init) = (server.scratch.path().join("new"), true);
        let error = Database::with_config(config.database()).await.unwrap_err();
        assert!(!error.is_in_use());
        assert!(
            error.to_string().contains("`Config::allow_founding`"),
            "{error}"
        );
        Config::allow_founding(&config.data).unwrap();
        reopen(&config).await.close().await;
    });
}

#[test]
fn a_server_that_a_program_starts_advises_its_options() {
    fn peering(config: &mut Config) -> &mut Peering {
        config.peering.insert(Peering::new(config.listen))
    }
    type Mistake = fn(&mut Config);
    let mistakes: [(Mistake, &str); 6] = [
        (
            |config| config.require_init = true,
            "`Config::allow_founding`",
        ),
        (
            |config| config.http_threads = NonZeroUsize::new(999),
            "`Config::http_threads`",
        ),
        (
            |config| peering(config).standby = true,
            "set `Peering::join`",
        ),
        (
            |config| peering(config).expect = Some(2),
            "`Peering::expect` is 2",
        ),
        (
            |config| peering(config).listen.set_ip([0, 0, 0, 0].into()),
            "set `Peering::advertise`",
        ),
        (
            |config| {
                peering(config);
                config.nodes = Some(2);
            },
            "unset `Config::nodes`",
        ),
    ];
    for (mistake, advice) in mistakes {
        let mut server = TestServer::stopped(1);
        mistake(&mut server.config);
        server.assert_cannot_start(advice);
    }
}

#[test]
fn an_offline_export_advises_what_a_program_can_do() {
    let server = TestServer::new(1);
    let options = offline::Options::new([&server.config.data]);
    let error = offline::export(&options, io::sink(), drop)
        .unwrap_err()
        .to_string();
    assert!(error.ends_with("or export from the open store"), "{error}");
}

#[test]
fn close_finishes_concurrent_increments_exactly_once() {
    let server = TestServer::stopped(3);
    Runtime::new().unwrap().block_on(async {
        let db = reopen(&server.config).await;
        let count = |db: Database| async move {
            let mut sums = Vec::new();
            loop {
                match db.increment("count", 1).await {
                    Ok(sum) => sums.push(sum),
                    Err(error) => break (sums, error),
                }
                if sums.last() == Some(&40) {
                    db.close().await;
                }
            }
        };
        let tasks = (0..8).map(|_| tokio::spawn(count(db.clone())));
        let mut all = Vec::new();
        for task in timeout(TIMEOUT, join_all(tasks)).await.unwrap() {
            let (sums, error) = task.unwrap();
            assert!(error.to_string().contains("closed") && !error.may_be_stored());
            all.extend(sums);
        }
        all.sort_unstable();
        assert_eq!(all, Vec::from_iter(1..=all.len() as i64));
        let db = Database::with_config(server.config.database())
            .await
            .unwrap();
        assert_eq!(db.increment("count", 0).await, Ok(all.len() as i64));
        db.close().await;
    });
}

#[test]
fn a_watcher_sees_puts_deletes_expiry_and_the_close() {
    let mut server = TestServer::stopped(1);
    server.config.watches_max = 1;
    let watching = async {
        let db = reopen(&server.config).await;
        let mut watcher = db.watch("key").unwrap();
        let refusal = db.watch("other").unwrap_err().to_string();
        assert!(refusal.contains("Config::watches_max"), "{refusal}");
        assert_eq!(watcher.next().await.unwrap().value(), Ok(None));
        for value in ["1", "2"] {
            db.put("key", value).await.unwrap();
            // Give up at every possible point, until a call gets the change.
            let mut wait = Duration::ZERO;
            let seen = loop {
                match timeout(wait, watcher.next()).await {
                    Ok(versions) => break versions.unwrap().value(),
                    Err(_) => wait += Duration::from_millis(1),
                }
            };
            assert_eq!(seen, Ok(Some(value.into())));
        }
        db.delete("key").await.unwrap();
        assert_eq!(watcher.next().await.unwrap().value(), Ok(None));

        db.put("key", "3").await.unwrap();
        assert_eq!(watcher.next().await.unwrap().value(), Ok(Some("3".into())));
        let brief = WriteOptions::new().ttl(Duration::from_secs(1));
        db.put_with("key", "4", brief).await.unwrap();
        while !watcher.next().await.unwrap().values.is_empty() {}

        let waiting = tokio::spawn(async move { watcher.next().await });
        db.close().await;
        let error = waiting.await.unwrap().unwrap_err();
        assert_eq!(error.code(), Code::Closed);
    };
    let runtime = Runtime::new().unwrap();
    runtime.block_on(async { timeout(TIMEOUT, watching).await.unwrap() });
}
