//! Tests that apply to both `SavedStore` and `ServerStore`.

use std::time::Duration;

use futures_util::FutureExt;
use ringlab_browser::kv::{Code, Operation, Store, WriteOptions};
use ringlab_browser::{SavedStore, ServerOptions, ServerStore};
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::{both_stores, server};

#[test]
async fn the_saved_store_keeps_the_contract() {
    ringlab_contract::run(&SavedStore::connect("contract").await.unwrap()).await;
}

#[test]
async fn a_server_keeps_the_contract() {
    ringlab_contract::run(&server()).await;
}

#[test]
async fn a_state_that_waited_to_be_polled_is_not_older_than_a_write() {
    for [store, _] in both_stores("unpolled").await {
        let mut states = store.watch("unpolled");
        assert!(states.next().now_or_never().is_none());
        store.sleep(Duration::from_millis(200)).await;
        store.put("unpolled", "new").await.unwrap();
        let state = states.next().await.unwrap().unwrap();
        assert_eq!(state.value().unwrap().unwrap(), "new");
    }
}

#[test]
async fn a_dropped_update_writes_nothing() {
    for [store, _] in both_stores("dropped").await {
        let dropped = store.update("dropped", |_| Some("written")).now_or_never();
        assert!(dropped.is_none());
        assert_eq!(store.update("dropped", |old| old).await.unwrap(), None);
    }
}

#[test]
async fn each_operation_of_a_batch_has_its_own_options() {
    for [store, _] in both_stores("batch").await {
        let put = |value, options| Operation::put_with("batch", value, options);
        let results = store.batch([
            put("first", WriteOptions::new()),
            put("no lifetime", WriteOptions::new().ttl(Duration::ZERO)),
            put("second", WriteOptions::new()),
            put("no such quorum", WriteOptions::new().w(9)),
        ]);
        let codes = results.await.into_iter().map(|one| Some(one.err()?.code()));
        let refused = Some(Code::BadRequest);
        assert_eq!(Vec::from_iter(codes), [None, refused, None, refused]);
        assert_eq!(store.get("batch").await.unwrap().unwrap(), "second");
    }
}

#[test]
async fn an_error_of_the_client_has_a_remedy_in_rust() {
    let store = server();
    let context = store.read("siblings").await.unwrap().context;
    for value in ["tea", "jam"] {
        let options = WriteOptions::new().context(&*context);
        store.put_with("siblings", value, options).await.unwrap();
    }
    let error = store.update("siblings", |old| old).await.unwrap_err();
    assert_eq!(error.code(), Code::Siblings);
    assert!(
        error.to_string().contains("get them with `read`"),
        "{error}"
    );

    let error = ServerStore::connect("localhost:3000").unwrap_err();
    assert_eq!(error.code(), Code::BadRequest);
}

#[test]
async fn a_watch_outlasts_only_a_transient_failure() {
    // The page's own host is no Ringlab server.
    let page = web_sys::window().unwrap().origin();
    let options = ServerOptions::new().retries(0);
    let wrong = ServerStore::connect_with([page], options.clone()).unwrap();
    let mut states = wrong.watch("key");
    let error = states.next().await.unwrap().unwrap_err();
    assert_eq!(error.code(), Code::BadResponse);
    assert!(states.next().await.is_none());

    // Browsers refuse this port without connecting.
    let absent = ServerStore::connect_with(["http://127.0.0.1:1"], options).unwrap();
    let mut states = absent.watch("key").with_errors();
    for _ in 0..2 {
        let error = states.next().await.unwrap().unwrap_err();
        assert_eq!((error.code(), error.is_transient()), (Code::Network, true));
    }
}
