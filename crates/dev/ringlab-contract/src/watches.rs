//! Watches of a key, and live lists.

use std::cell::Cell;
use std::pin::pin;

use futures_util::future::{select, try_join, try_join3};
use ringlab_core::kv::{Code, ListOptions, Result, Store, Watch};

use crate::listing::values;
use crate::{SECOND, assert_refused};

pub(crate) async fn next<T: 'static>(watch: &mut Watch<T>) -> Result<T> {
    watch.next().await.expect("the watch goes on")
}

pub(crate) async fn a_watch_follows_a_key(store: &impl Store) -> Result<()> {
    let key = "contract/watch";
    let mut watch = store.watch(key);
    assert_eq!(next(&mut watch).await?.value()?, None);
    // A wait that is given up misses nothing.
    select(pin!(watch.next()), pin!(store.sleep(SECOND / 20))).await;
    let written = store.put(key, "1").await?;
    assert_eq!(next(&mut watch).await?.etag, written.etag);

    let later = async {
        store.sleep(SECOND / 20).await;
        store.clone().increment(key, 1).await
    };
    let (state, _) = try_join(next(&mut watch), later).await?;
    assert_eq!(state.value()?, Some("2".into()));
    store.delete(key).await?;
    assert_eq!(next(&mut watch).await?.value()?, None);
    Ok(())
}

/// Like a text field, which saves each letter and shows each state.
pub(crate) async fn a_watch_is_never_behind_its_own_writes(store: &impl Store) -> Result<()> {
    const TEXT: &str = "a whole sentence";
    let (key, typed) = ("contract/field/text", Cell::new(1));
    store.put(key, &TEXT[..1]).await?;
    let typing = async {
        while typed.get() < TEXT.len() {
            store.sleep(SECOND / 500).await;
            typed.update(|letters| letters + 1);
            store.put(key, &TEXT[..typed.get()]).await?;
        }
        Ok(())
    };
    let is_whole = |shown: &[u8]| {
        assert_eq!(String::from_utf8_lossy(shown), TEXT[..typed.get()]);
        shown.len() == TEXT.len()
    };
    let watching = async {
        let mut watch = store.watch(key);
        while !is_whole(&next(&mut watch).await?.values[0].bytes) {}
        Ok(())
    };
    let listing = async {
        let mut list = store.watch_entries("contract/field/");
        while !is_whole(values(&next(&mut list).await?).as_bytes()) {}
        Ok(())
    };
    try_join3(typing, watching, listing).await.map(drop)
}

pub(crate) async fn a_live_list_follows_a_range(store: &impl Store) -> Result<()> {
    let key = |name: &str| ["contract/live/", name].concat();
    let mut last_two = store.watch_entries(ListOptions::from(&key("")).reverse().limit(2));
    assert_eq!(next(&mut last_two).await?, []);
    for (name, expected) in [("a", "a"), ("c", "ca"), ("b", "cb")] {
        store.put(key(name), name).await?;
        assert_eq!(values(&next(&mut last_two).await?), expected);
    }
    store.put(key("a"), "A").await?;
    store.delete(key("c")).await?;
    assert_eq!(values(&next(&mut last_two).await?), "bA");
    Ok(())
}

pub(crate) async fn steady_writes_hold_back_no_other_key(store: &impl Store) -> Result<()> {
    let is_seen = Cell::new(false);
    let writing = async || {
        while !is_seen.get() {
            // The sleep lets the list run on a store whose puts never wait.
            let pause = async {
                store.sleep(SECOND / 1000).await;
                Ok(())
            };
            try_join(store.put("contract/steady/draft", "-"), pause).await?;
        }
        Ok(())
    };
    let listing = async {
        let mut list = store.watch_entries("contract/steady/");
        next(&mut list).await?;
        store.put("contract/steady/news", "news").await?;
        while !values(&next(&mut list).await?).contains("news") {}
        is_seen.set(true);
        Ok(())
    };
    try_join3(writing(), writing(), listing).await.map(drop)
}

pub(crate) async fn an_invalid_watch_ends(store: &impl Store) -> Result<()> {
    let mut watch = store.watch("");
    assert_refused(next(&mut watch).await, Code::BadRequest);
    assert_eq!(watch.next().await, None);
    Ok(())
}
