//! Gets that are answered on the caller's thread.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::thread;

use ringlab_server::kv::Bytes;

use super::*;

/// Repeats a get until one finishes without waiting, which shows that no other thread took part.
fn get_at_once(runtime: &Runtime, db: &Database, key: &str) -> Option<Bytes> {
    let attempts = async {
        loop {
            let mut get = Box::pin(db.get(key));
            match (&mut get).now_or_never() {
                Some(value) => return value.unwrap(),
                // This fills the caches.
                None => drop(get.await.unwrap()),
            }
        }
    };
    runtime.block_on(async { timeout(TIMEOUT, attempts).await.unwrap() })
}

#[test]
fn they_see_puts_deletes_deadlines_and_the_tables_of_an_earlier_run() {
    for nodes in [1, 3, 5] {
        let (runtime, server) = (Runtime::new().unwrap(), TestServer::stopped(nodes));
        let db = runtime.block_on(reopen(&server.config));
        let expired = WriteOptions::new().expires_at(std::time::UNIX_EPOCH + TIMEOUT);
        runtime.block_on(async {
            for key in ["kept", "deleted", "expired"] {
                db.put(key, "1").await.unwrap();
            }
            db.delete("deleted").await.unwrap();
            db.put_with("expired", "2", expired).await.unwrap();
        });
        assert_eq!(get_at_once(&runtime, &db, "kept").unwrap(), "1");
        for key in ["deleted", "expired", "missing"] {
            assert_eq!(get_at_once(&runtime, &db, key), None, "{key}");
        }
        runtime.block_on(db.close());
        let error = runtime.block_on(db.get("kept")).unwrap_err();
        assert_eq!(error.code(), Code::Closed);

        let db = runtime.block_on(reopen(&server.config));
        assert_eq!(get_at_once(&runtime, &db, "kept").unwrap(), "1");
        assert_eq!(get_at_once(&runtime, &db, "deleted"), None);
        runtime.block_on(db.close());
    }
}

#[test]
fn a_loop_that_polls_a_key_lets_other_tasks_run() {
    let (runtime, server) = (Runtime::new().unwrap(), TestServer::stopped(1));
    let db = runtime.block_on(reopen(&server.config));
    get_at_once(&runtime, &db, "flag");
    let mut gets = 0;
    let poll = async {
        while db.get("flag").await.unwrap().is_none() {
            gets += 1;
        }
    };
    assert!(poll.now_or_never().is_none());
    assert!(gets <= 64, "{gets} gets without a pause");
    runtime.block_on(db.close());
}

#[test]
fn readers_on_other_threads_see_every_acknowledged_put() {
    const PUTS: u64 = 300;
    let (runtime, server) = (Runtime::new().unwrap(), TestServer::stopped(3));
    let db = runtime.block_on(reopen(&server.config));
    let acknowledged = AtomicU64::new(0);
    let read = || loop {
        let least = acknowledged.load(SeqCst);
        let found = runtime.block_on(db.get("counter")).unwrap();
        let found = found.map_or(0, |it| u64::from_le_bytes(it[..].try_into().unwrap()));
        assert!(found >= least, "{found} after {least} was acknowledged");
        if found == PUTS {
            return;
        }
        thread::yield_now();
    };
    thread::scope(|scope| {
        scope.spawn(read);
        scope.spawn(read);
        for number in 1..=PUTS {
            runtime
                .block_on(db.put("counter", number.to_le_bytes()))
                .unwrap();
            acknowledged.store(number, SeqCst);
        }
    });
    runtime.block_on(db.close());
}
