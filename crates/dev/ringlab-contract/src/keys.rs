//! Calls on one key.

use std::time::Duration;

use ringlab_core::kv::{
    Code, Condition, IncrementOptions, ReadOptions, Result, Store, WriteOptions,
};

use crate::{SECOND, assert_refused};

pub(crate) async fn a_get_returns_the_latest_put(store: &impl Store) -> Result<()> {
    for key in [&b"contract/key"[..], b"contract/../ %?#\xff\x00", b".."] {
        assert_eq!(store.get(key).await?, None);
        store.put(key, b"\xff\x00").await?;
        let found = store.read(key).await?;
        assert_eq!(found.values[0].bytes, &b"\xff\x00"[..]);
        assert_eq!(found.values[0].content_type, "application/octet-stream");

        let plain = WriteOptions::new().content_type("text/plain");
        let written = store.put_with(key, "", plain).await?;
        let confirmed = store.read_with(key, ReadOptions::new().confirmed()).await?;
        assert_eq!(confirmed.value()?, Some("".into()));
        assert_eq!(confirmed.values[0].content_type, "text/plain");
        assert_eq!(confirmed.etag, written.etag);
        assert_ne!(confirmed.etag, found.etag);

        for _ in 0..2 {
            store.delete(key).await?;
        }
        assert_eq!(store.read(key).await?.state(), "none");
    }
    Ok(())
}

pub(crate) async fn a_condition_decides(store: &impl Store) -> Result<()> {
    let key = "contract/condition";
    let only_if = |condition| WriteOptions::new().condition(condition);
    let put = |value, condition| store.put_with(key, value, only_if(condition));
    assert_refused(put("a", Condition::Exists).await, Code::PreconditionFailed);
    put("b", Condition::Absent).await?;
    assert_refused(put("c", Condition::Absent).await, Code::PreconditionFailed);
    let seen = store.read(key).await?;
    put("d", seen.unchanged()).await?;
    let late = store.delete_with(key, only_if(seen.unchanged())).await;
    assert_refused(late, Code::PreconditionFailed);
    assert_eq!(store.get(key).await?, Some("d".into()));
    Ok(())
}

pub(crate) async fn a_context_keeps_what_it_has_not_read(store: &impl Store) -> Result<()> {
    let key = "contract/context";
    // A store without siblings gives a write no context.
    let Some(context) = store.put(key, "tea").await?.context else {
        return Ok(());
    };
    let after = |context: &str| WriteOptions::new().context(context);
    for value in ["tea, jam", "tea, rye"] {
        store.put_with(key, value, after(&context)).await?;
    }
    assert_refused(store.get(key).await, Code::Siblings);
    assert_refused(store.update(key, |_| Some("")).await, Code::Siblings);
    let both = store.read(key).await?;
    assert_eq!(both.values.len(), 2);
    store.put_with(key, "all", after(&both.context)).await?;
    assert_eq!(store.get(key).await?, Some("all".into()));
    Ok(())
}

pub(crate) async fn a_counter_counts(store: &impl Store) -> Result<()> {
    let key = "contract/counter";
    let for_an_hour = IncrementOptions::new().ttl(3600 * SECOND);
    let first = store.increment_with(key, 5, for_an_hour).await?;
    assert!(first.value == 5 && first.expires_at > Some(store.now() + 3000 * SECOND));
    assert_eq!(store.increment(key, -7).await?, -2);
    assert_eq!(store.get(key).await?, Some("-2".into()));
    store.put(key, "two").await?;
    assert_refused(store.increment(key, 1).await, Code::NotAnInteger);
    Ok(())
}

pub(crate) async fn a_value_expires_by_the_stores_clock(store: &impl Store) -> Result<()> {
    let [brief, touched, past] = ["brief", "touched", "past"].map(|it| format!("contract/{it}"));
    let long_ago = WriteOptions::new().expires_at(store.now() - 3600 * SECOND);
    store.put_with(&past, "ada", long_ago).await?;
    assert_eq!(store.get(&past).await?, None);
    assert_eq!(store.touch(&past, SECOND).await?, None);

    store.put(&touched, "ada").await?;
    let deadline = store.touch(&touched, 3600 * SECOND).await?;
    assert!(deadline > Some(store.now() + 3000 * SECOND));

    let mut watch = store.watch(&brief);
    let rounded_up = WriteOptions::new().ttl(Duration::from_millis(1));
    let start = store.now();
    store.put_with(&brief, "ada", rounded_up).await?;
    while watch.next().await.expect("it goes on")?.value()?.is_some() {}
    assert!(store.now() >= start + SECOND * 9 / 10);
    assert_eq!(store.get(&brief).await?, None);
    assert_eq!(store.get(&touched).await?, Some("ada".into()));

    let start = store.now();
    store.sleep(SECOND / 10).await;
    assert!(store.now() >= start + SECOND / 11);
    Ok(())
}
