//! Exports and imports of an open database.

use std::error::Error;
use std::io::{self, Read, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::FutureExt;
use ringlab_db::Database;
use ringlab_db::kv::{Code, WriteOptions};

use crate::open;

/// The value in each record of a [`backup`]. It is large, so that few records fill a batch.
const VALUE_BYTES: usize = 300_000;

fn backup(records: usize) -> String {
    let value = "AAAA".repeat(VALUE_BYTES / 3);
    let record =
        |key| format!("{{\"key\":\"{key:02}\",\"siblings\":[{{\"value\":\"{value}\"}}]}}\n");
    let lines: String = (0..records).map(record).collect();
    format!(
        "{{\"format\":\"ringlab-export\",\"version\":1}}\n{lines}{{\"end\":true,\"keys\":{records}}}\n"
    )
}

struct Broken;

impl Read for Broken {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        Err(io::Error::other("unplugged"))
    }
}

impl Write for Broken {
    fn write(&mut self, _: &[u8]) -> io::Result<usize> {
        Err(io::Error::other("unplugged"))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn an_expired_record_cancels_the_earlier_records_of_its_key() {
    let (db, _directory) = open(1, &[]).await;
    for key in ["live", "repeated"] {
        db.put(key, "today").await.unwrap();
    }
    let record = |key: &str, deadline: &str| {
        format!(r#"{{"key":"{key}","siblings":[{{"value":"YQ=="{deadline}}}]}}"#)
    };
    let expired = ["00", "01", "live", "pending", "repeated"];
    let backups = [
        // Its first keys are stored before the import reads on.
        backup(12),
        ["pending", "repeated"].map(|key| record(key, "")).concat(),
        expired
            .map(|key| record(key, r#","expires_at_ms":1"#))
            .concat(),
        record("01", ""),
    ];
    assert_eq!(db.import(backups.concat().as_bytes()).await.unwrap(), 20);
    for (key, value) in [
        ("00", None),
        ("01", Some("a")),
        ("live", Some("today")),
        ("pending", None),
        ("repeated", Some("today")),
    ] {
        assert_eq!(db.get(key).await.unwrap(), value.map(Into::into), "{key}");
    }
    db.close().await;
}

#[tokio::test]
async fn a_backup_keeps_siblings_types_and_deadlines() {
    let ((from, _a), (to, _b)) = (open(3, &[]).await, open(1, &[]).await);
    let options = WriteOptions::new().content_type("text/plain");
    let options = options.ttl(Duration::from_secs(3600));
    from.put_with(b"\xff/ key", b"\0", options).await.unwrap();
    let context = from.read("siblings").await.unwrap().context;
    for value in ["a", "b"] {
        let concurrent = WriteOptions::new().context(context.clone());
        from.put_with("siblings", value, concurrent).await.unwrap();
    }
    for key in ["siblings", "other"] {
        to.put(key, "old").await.unwrap();
    }

    // Both futures can move between threads.
    let source = from.clone();
    let exporting = tokio::spawn(async move {
        let mut bytes = Vec::new();
        assert_eq!(source.export(&mut bytes).await.unwrap(), 2);
        bytes
    });
    let (bytes, target) = (exporting.await.unwrap(), to.clone());
    let importing = tokio::spawn(async move { target.import(&bytes[..]).await });
    assert_eq!(importing.await.unwrap().unwrap(), 2);

    for key in [&b"\xff/ key"[..], b"siblings"] {
        let expected = from.read(key).await.unwrap().values;
        let found = to.read(key).await.unwrap().values;
        assert_eq!(found.len(), expected.len());
        assert!(
            expected.iter().all(|value| found.contains(value)),
            "{found:?}"
        );
    }
    assert_eq!(to.get("other").await, Ok(Some("old".into())));
    tokio::join!(from.close(), to.close());
}

#[tokio::test]
async fn an_export_under_writes_has_every_earlier_write() {
    let ((from, _a), (to, _b)) = (open(3, &[]).await, open(1, &[]).await);
    from.import(backup(12).as_bytes()).await.unwrap();
    let (count, is_done) = (AtomicU64::new(0), AtomicBool::new(false));
    let writing = async {
        while !is_done.load(SeqCst) {
            count.store(from.increment("count", 1).await.unwrap() as u64, SeqCst);
        }
    };
    let exporting = async {
        while count.load(SeqCst) == 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        let (before, mut bytes) = (count.load(SeqCst), Vec::new());
        assert_eq!(from.export(&mut bytes).await.unwrap(), 13);
        is_done.store(true, SeqCst);
        (before, bytes)
    };
    let ((), (before, bytes)) = tokio::join!(writing, exporting);
    assert_eq!(to.import(&bytes[..]).await.unwrap(), 13);
    let restored = to.increment("count", 0).await.unwrap() as u64;
    assert!((before..=count.load(SeqCst)).contains(&restored));
    tokio::join!(from.close(), to.close());
}

#[tokio::test]
async fn a_failed_import_says_what_it_has_stored() {
    let (db, _directory) = open(1, &[]).await;
    let whole = backup(13);
    for (bad, cause) in [
        ("", "empty"),
        ("hello", "line 1"),
        (&whole[..1000], "line 2"),
    ] {
        let error = db.import(bad.as_bytes()).await.unwrap_err();
        let message = error.to_string();
        assert!(
            message.contains(cause) && message.ends_with("nothing was stored"),
            "{message}"
        );
        assert!(!error.may_be_stored() && db.list("").await.unwrap().is_empty());
    }

    let without_end = &whole[..whole.rfind("{\"end").unwrap()];
    let damaged = whole.replace("\"key\":\"12\"", "\"kez\":\"12\"");
    let errors = [
        (
            db.import(without_end.as_bytes()).await,
            "end line is missing",
            Some(Code::BadRequest),
        ),
        (
            db.import(damaged.as_bytes()).await,
            "line 14",
            Some(Code::BadRequest),
        ),
        (
            db.import(without_end.as_bytes().chain(Broken)).await,
            "unplugged",
            None,
        ),
    ];
    let stored = db.list("").await.unwrap().len() as u64;
    assert!((1..13).contains(&stored));
    for (result, cause, code) in errors {
        let error = result.unwrap_err();
        let (message, outcome) = (
            error.to_string(),
            format!("up to line {} are stored, and no others", stored + 1),
        );
        assert!(
            message.contains(cause) && message.ends_with(&outcome),
            "{message}"
        );
        assert_eq!(
            (error.code(), error.records_stored(), error.may_be_stored()),
            (code, stored, true)
        );
    }
    assert_eq!(db.import(whole.as_bytes()).await.unwrap(), 13);
    db.close().await;
}

#[tokio::test]
async fn an_import_follows_the_limits_of_its_store() {
    let settings = [("value-bytes-max", "65536"), ("merge", "last-writer-wins")];
    let (db, _directory) = open(1, &settings).await;
    let siblings = r#"{"key":"two","siblings":[{"value":"YQ=="},{"value":"Yg=="}]}"#;
    let error = db.import(siblings.as_bytes()).await.unwrap_err();
    assert_eq!(error.code(), Some(Code::TooManySiblings));
    assert!(!error.to_string().contains("--"), "{error}");

    let error = db.import(backup(1).as_bytes()).await.unwrap_err();
    assert_eq!(error.code(), Some(Code::TooLarge), "{error}");
    assert!(!error.may_be_stored());
    db.close().await;
}

#[tokio::test]
async fn a_failed_export_says_that_its_backup_is_incomplete() {
    let (db, _directory) = open(1, &[]).await;
    let error = db.export(Broken).await.unwrap_err();
    assert!(error.source().unwrap().is::<io::Error>());
    assert!(
        error
            .to_string()
            .ends_with("unplugged; the backup is incomplete"),
        "{error}"
    );
    db.close().await;
    let error = db.export(io::sink()).await.unwrap_err();
    assert_eq!(error.code(), Some(Code::Closed));
}

#[tokio::test]
async fn a_stalled_transfer_does_not_keep_the_directory() {
    let (db, directory) = open(1, &[]).await;
    let mut import = Box::pin(db.import(io::repeat(b'\n')));
    let mut export = Box::pin(db.export(io::sink()));
    assert!(import.as_mut().now_or_never().is_none());
    db.list("").await.unwrap();
    drop(export.as_mut().now_or_never());
    db.close().await;
    Database::open(directory.path())
        .await
        .unwrap()
        .close()
        .await;
    let error = import.await.unwrap_err();
    assert!(error.to_string().ends_with("nothing was stored"), "{error}");
}
