//! The suite in memory and in a simulation, directly and through other handles.

use ringlab_contract::{Wrapper, run};
use ringlab_core::kv::{AnyStore, Store};
use ringlab_core::{Cluster, SharedCluster};
use ringlab_sim::{Options, simulate};
#[cfg(not(target_arch = "wasm32"))]
use tokio::test as async_test;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as async_test;

fn in_memory() -> SharedCluster {
    let cluster = Cluster::builder().nodes(["a", "b", "c"]).build();
    cluster.unwrap().into_shared()
}

#[async_test]
#[cfg_attr(not(target_family = "wasm"), ignore = "takes seconds")]
async fn a_cluster_keeps_the_contract() {
    run(&in_memory()).await;
}

#[async_test]
#[cfg_attr(not(target_family = "wasm"), ignore = "takes seconds")]
async fn a_wrapper_keeps_the_contract_behind_the_run_time_handle() {
    run(&AnyStore::new(Wrapper::new(in_memory()))).await;
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "takes seconds")]
fn a_simulation_keeps_the_contract() {
    simulate(Options::new().nodes(3).faults([]).seeds(1), async |sim| {
        run(&sim.connect("app")).await;
        Ok(())
    });
}

#[test]
fn a_run_time_handle_equals_only_its_clones() {
    let store = AnyStore::new(in_memory());
    assert_eq!(store, store.clone());
    assert_ne!(store, AnyStore::new(in_memory()));
}

/// That it compiles is the test: axum needs such futures.
#[cfg(not(target_arch = "wasm32"))]
#[tokio::test]
async fn the_futures_of_generic_code_are_send() {
    async fn handler(store: impl Store) -> Result<usize, Box<dyn std::error::Error + Send + Sync>> {
        let counts = store.json::<u32>();
        counts.put("count/a", &1).await?;
        counts.update("count/a", |count| Some(count? + 1)).await?;
        store
            .batch([ringlab_core::kv::Operation::put("count/b", "3")])
            .await;
        assert_eq!(counts.watch("count/a").next().await, Some(Ok(Some(2))));
        Ok(counts.entries("count/").await?.len())
    }
    async fn spawn(store: impl Store) -> usize {
        tokio::spawn(handler(store)).await.unwrap().unwrap()
    }
    assert_eq!(spawn(AnyStore::new(in_memory())).await, 2);
}

#[cfg(target_arch = "wasm32")]
#[async_test]
async fn a_closure_can_hold_a_components_state() {
    let (store, text) = (AnyStore::new(in_memory()), std::rc::Rc::<str>::from("tea"));
    let updated = store.update("cart", move |_| Some(text.to_string())).await;
    assert_eq!(updated, Ok(Some("tea".into())));
}
