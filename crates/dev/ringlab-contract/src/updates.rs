//! Changes that lose no concurrent write.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use futures_util::future::try_join_all;
use ringlab_core::kv::{Bytes, Code, Error, Result, Store, UpdateOptions};

use crate::{SECOND, assert_refused};

fn append(old: Option<Bytes>) -> Option<Vec<u8>> {
    Some([&old.unwrap_or_default()[..], b"x"].concat())
}

pub(crate) async fn an_update_creates_changes_and_deletes(store: &impl Store) -> Result<()> {
    let key = "contract/update";
    assert_eq!(store.update(key, |old| old).await?, None);
    assert_eq!(store.update(key, append).await?, Some("x".into()));
    assert_eq!(store.update(key, append).await?, Some("xx".into()));
    let before = store.read(key).await?;
    assert_eq!(store.update(key, |old| old).await?, Some("xx".into()));
    assert_eq!(store.read(key).await?.etag, before.etag);
    assert_eq!(store.update(key, |_| None::<Bytes>).await?, None);
    assert_eq!(store.get(key).await?, None);
    Ok(())
}

pub(crate) async fn an_update_sets_a_lifetime(store: &impl Store) -> Result<()> {
    let key = "contract/lifetime";
    let hours_left = async || -> Result<_> {
        let value = store.read(key).await?.values.remove(0);
        assert_eq!(value.content_type, "text/plain");
        let left = value
            .expires_at
            .and_then(|at| at.duration_since(store.now()).ok());
        Ok(left.map(|left| (left.as_secs_f64() / 3600.0).round()))
    };
    let hours = |count: u32| UpdateOptions::new().ttl(3600 * count * SECOND);
    store
        .update_with(key, append, hours(1).content_type("text/plain"))
        .await?;
    store.update(key, append).await?;
    assert_eq!(hours_left().await?, Some(1.0));
    store.update_with(key, |same| same, hours(2)).await?;
    assert_eq!(hours_left().await?, Some(2.0));
    store
        .update_with(key, |same| same, UpdateOptions::new().without_ttl())
        .await?;
    assert_eq!(hours_left().await?, None);
    Ok(())
}

pub(crate) async fn updates_of_one_handle_take_turns(store: &impl Store) -> Result<()> {
    let (key, calls) = ("contract/turns", AtomicU32::new(0));
    let count = |old| {
        calls.fetch_add(1, Relaxed);
        append(old)
    };
    let clones = vec![store.clone(); 20];
    try_join_all(clones.iter().map(|clone| clone.update(key, count))).await?;
    assert_eq!(store.get(key).await?, Some("x".repeat(20).into()));
    assert_eq!(calls.into_inner(), 20);
    Ok(())
}

pub(crate) async fn an_error_of_the_function_ends_an_update(store: &impl Store) -> Result<()> {
    let key = "contract/refusal";
    store.put(key, "mine").await?;
    let refusal = Error::new(Code::Overloaded, "not now");
    let refuse = |_| Err::<Option<Bytes>, _>(refusal.clone());
    assert_eq!(store.try_update(key, refuse).await, Err(refusal));
    let never = UpdateOptions::new().attempts(0);
    assert_refused(
        store.update_with(key, append, never).await,
        Code::BadRequest,
    );
    assert_eq!(store.update(key, append).await?, Some("minex".into()));
    Ok(())
}
