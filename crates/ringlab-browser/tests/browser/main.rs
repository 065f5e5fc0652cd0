//! Both stores and the hooks, under wasm-bindgen-test in a browser. `cargo xtask rust-page` runs them beside
//! a server.

#![cfg(target_arch = "wasm32")]
#![allow(clippy::unwrap_used, reason = "these are tests")]

mod hooks;
mod saved;
mod stores;

use ringlab_browser::kv::AnyStore;
use ringlab_browser::{SavedStore, ServerStore};

wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_browser);

fn server() -> ServerStore {
    let address = option_env!("RINGLAB_TEST_SERVER");
    ServerStore::connect(address.unwrap_or("run `cargo xtask rust-page`")).unwrap()
}

/// Returns two independent handles of each store.
async fn both_stores(name: &str) -> [[AnyStore; 2]; 2] {
    let saved = async || AnyStore::new(SavedStore::connect(name).await.unwrap());
    [
        [saved().await, saved().await],
        [server(), server()].map(AnyStore::new),
    ]
}
