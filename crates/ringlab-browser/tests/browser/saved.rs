//! What only the saved store has.

use std::cell::Cell;
use std::rc::Rc;

use futures_util::future::{join, join4};
use ringlab_browser::kv::{Bytes, Code, Store};
use ringlab_browser::{Durability, ImportOptions, SavedOptions, SavedStore};
use wasm_bindgen_test::wasm_bindgen_test as test;

fn append(text: &str) -> impl FnMut(Option<Bytes>) -> Option<Vec<u8>> {
    move |old| Some([&old.unwrap_or_default(), text.as_bytes()].concat())
}

#[test]
async fn calls_take_effect_in_their_order() {
    let store = SavedStore::connect("order").await.unwrap();
    let updates = join(
        store.update("k", append("a")),
        store.update("k", append("b")),
    );
    let (_, middle, _, last) = join4(
        updates,
        store.get("k"),
        store.put("k", "c"),
        store.update("k", append("d")),
    )
    .await;
    assert_eq!(
        [middle, last].map(|value| value.unwrap().unwrap()),
        ["ab", "cd"]
    );
}

#[test]
async fn an_update_that_began_before_a_logout_writes_nothing() {
    let store = SavedStore::connect("logout").await.unwrap();
    let other = SavedStore::connect("logout").await.unwrap();
    store.put("cart", "tea").await.unwrap();
    let first = store.update("cart", append(", jam"));
    let second = store.json::<u32>().update("count", |_| Some(1));
    let (first, second, cleared, login) =
        join4(first, second, other.clear(), other.put("user", "ben")).await;
    assert_eq!(
        [first.unwrap_err().code(), second.unwrap_err().code()],
        [Code::Aborted; 2]
    );
    assert!(cleared.is_ok() && login.is_ok());
    assert_eq!(store.list("").await.unwrap(), ["user"]);
}

#[test]
async fn a_backup_is_restored_whole_or_not_at_all() {
    let store = SavedStore::connect("backup").await.unwrap();
    store.put("a", "old").await.unwrap();
    let backup = store.export().await.unwrap();
    store.put("a", "new").await.unwrap();
    store.put("b", "new").await.unwrap();
    assert!(
        !store
            .export_prefix("b")
            .await
            .unwrap()
            .contains(r#""key":"a""#)
    );

    let replace = || ImportOptions::new().replace(true);
    let cut = store
        .import_with(&backup[..backup.len() - 9], replace())
        .await;
    assert_eq!(cut.unwrap_err().code(), Code::BadRequest);
    let missing_only = ImportOptions::new().missing_only(true);
    assert_eq!(
        store.import_with(&backup, missing_only).await.unwrap().kept,
        1
    );
    assert_eq!(store.get("a").await.unwrap().unwrap(), "new");

    let progress = Rc::new(Cell::new(0.0));
    let reported = progress.clone();
    let options = replace().on_progress(move |fraction| reported.set(fraction));
    assert_eq!(store.import_with(&backup, options).await.unwrap().keys, 1);
    assert_eq!(
        (store.export().await.unwrap(), progress.get()),
        (backup, 1.0)
    );
}

#[test]
async fn the_keys_and_settings_outlast_the_connection() {
    let options = SavedOptions::new().durability(Durability::Relaxed);
    let options = options.setting("value-bytes-max", "1 KiB");
    let store = SavedStore::connect_with("closed", options).await.unwrap();
    store.put("kept", "x").await.unwrap();
    let mut states = store.watch("kept");
    states.next().await.unwrap().unwrap();
    let (end, closed) = join(states.next(), store.close()).await;
    assert!(end.is_none() && closed.is_ok());
    assert_eq!(store.get("kept").await.unwrap_err().code(), Code::Closed);

    let store = SavedStore::connect("closed").await.unwrap();
    assert_eq!(store.get("kept").await.unwrap().unwrap(), "x");
    let error = store.put("large", [0; 2000]).await.unwrap_err();
    assert_eq!(error.code(), Code::TooLarge);
}
