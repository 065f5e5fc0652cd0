//! Runs the manual's Rust examples. The crates' READMEs are doctests instead.
//!
//! One example opens `./data`, so these tests have a process and a working directory to themselves.
#![cfg(test)]

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// The files that hold a copy of each example.
const COPIES: [&str; 5] = [
    include_str!("manual.rs"),
    include_str!("../../../ringlab-wasm/tests/bindings/manual.rs"),
    include_str!("../../../ringlab-browser/README.md"),
    include_str!("../../../../examples/yew-app/src/main.rs"),
    include_str!("../../../../examples/yew-app/src/todos.rs"),
];

/// Returns the files in `folder` and in its subfolders.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap();
    let paths = entries.map(|entry| entry.unwrap().path());
    let (folders, mut files): (Vec<_>, Vec<_>) = paths.partition(|path| path.is_dir());
    files.extend(folders.iter().flat_map(|folder| files_in(folder)));
    files
}

#[test]
fn every_example_has_a_test() {
    let words = |code: &str| Vec::from_iter(code.split_whitespace()).join(" ");
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let pages = files_in(&root.join("docs"))
        .into_iter()
        .filter(|path| path.extension() == Some("md".as_ref()))
        .chain([root.join("README.md")]);
    for page in pages {
        for rest in fs::read_to_string(&page).unwrap().split("```rust").skip(1) {
            let (code, _) = rest.split_once("```").unwrap();
            assert!(
                COPIES.iter().any(|copy| words(copy).contains(&words(code))),
                "copy this example of {} into {}:{code}",
                page.display(),
                file!()
            );
        }
    }
}

#[test]
#[rustfmt::skip]
fn readme() -> Result<(), ringlab::kv::Error> {
    use ringlab::Cluster;

    fn main() -> Result<(), ringlab::kv::Error> {
        let mut cluster = Cluster::builder().nodes(["a", "b", "c"]).build()?;
        for id in 0..1000 {
            cluster.put(format!("user:{id}"), "ada")?;
        }

        let moved = cluster.add("d")?;
        println!("{} keys and {} copies moved", moved.keys, moved.copies);

        cluster.crash("a")?; // Two of each key's three replicas are enough.
        assert_eq!(cluster.get("user:42")?, Some("ada".into()));
        Ok(())
    }

    main()
}

#[test]
#[rustfmt::skip]
fn cluster_in_memory() -> Result<(), Box<dyn Error>> {
    let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
    cluster.put("user:42", "ada")?;

    assert_eq!(cluster.get("user:42")?, Some("ada".into()));
    Ok(())
}

#[tokio::test]
#[rustfmt::skip]
async fn durable_store() -> Result<(), Box<dyn Error>> {
    let directory = tempfile::tempdir()?;
    env::set_current_dir(&directory)?;

    let db = ringlab_db::Database::open("./data").await?;
    db.put("user:42", "ada").await?;
    let mut changes = db.watch("user:42")?;
    let user = changes.next().await?.value()?;
    db.close().await;

    assert_eq!(user, Some("ada".into()));
    Ok(())
}

#[tokio::test]
#[rustfmt::skip]
async fn one_interface() -> Result<(), Box<dyn Error>> {
    use ringlab::kv::{self, Store};

    async fn append(store: &impl Store, key: &str, text: &str) -> kv::Result<()> {
        let extend =
            |old: Option<kv::Bytes>| Some([&old.unwrap_or_default(), text.as_bytes()].concat());
        store.update(key, extend).await?;
        Ok(())
    }

    let store = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?.into_shared();
    append(&store, "cart", "tea,").await?;
    append(&store, "cart", "milk,").await?;
    assert_eq!(store.get("cart").await?, Some("tea,milk,".into()));
    Ok(())
}

#[tokio::test]
#[rustfmt::skip]
async fn typed_values() -> Result<(), Box<dyn Error>> {
    use ringlab::kv::{self, Store};

    #[derive(serde::Serialize, serde::Deserialize)]
    struct Todo {
        title: String,
        done: bool,
    }

    async fn finish_all(store: &impl Store) -> kv::Result<()> {
        let todos = store.json::<Todo>();
        let mut live = todos.watch_entries("todo/");
        while let Some(list) = live.next().await {
            let Some((key, _)) = list?.into_iter().find(|(_, todo)| !todo.done) else { break };
            todos.update(key, |todo| Some(Todo { done: true, ..todo? })).await?;
        }
        Ok(())
    }

    let store = ringlab::Cluster::builder().node("a").build()?.into_shared();
    for key in ["todo/1", "todo/2"] {
        store.put(key, r#"{"title":"tea","done":false}"#).await?;
    }
    finish_all(&store).await?;
    assert_eq!(store.get("todo/2").await?, Some(r#"{"title":"tea","done":true}"#.into()));
    Ok(())
}

#[tokio::test]
#[rustfmt::skip]
async fn client_reference() -> Result<(), Box<dyn Error>> {
    use std::time::Duration;
    use ringlab::kv::{ListOptions, Operation, Store, WriteOptions};

    let store = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?.into_shared();
    store.put("user:42", "ada").await?;

    let bytes = store.get("user:42").await?;
    let entry = store.read("user:42").await?;
    assert_eq!(bytes, Some("ada".into()));

    store.put_with("user:42", "grace", WriteOptions::new().condition(entry.unchanged())).await?;
    assert_eq!(store.get("user:42").await?, Some("grace".into()));

    store.delete("user:42").await?;
    assert_eq!(store.get("user:42").await?, None);

    store.update("cart", |old| Some([&old.unwrap_or_default(), &b"tea,"[..]].concat())).await?;
    assert_eq!(store.get("cart").await?, Some("tea,".into()));

    assert_eq!(store.increment("visits", 5).await?, 5);

    let deadline = store.touch("visits", Duration::from_secs(60)).await?;
    assert!(deadline.is_some());

    let concurrent = WriteOptions::new().context(store.read("basket").await?.context);
    store.put_with("basket", "tea,", concurrent.clone()).await?;
    store.put_with("basket", "jam,", concurrent).await?;

    let basket = store.read("basket").await?;
    let merged: Vec<u8> = basket.values.iter().flat_map(|value| value.bytes.to_vec()).collect();
    store.put_with("basket", merged, WriteOptions::new().context(basket.context)).await?;
    assert_eq!(store.get("basket").await?.unwrap().len(), "tea,jam,".len());

    for result in store.batch([Operation::put("todo/1", "Buy tea"), Operation::delete("cart")]).await {
        result?;
    }
    assert_eq!(store.get("cart").await?, None);

    store.put("todo/2", "Buy jam").await?;

    let keys = store.list("todo/").await?;
    assert_eq!(keys, ["todo/1", "todo/2"]);

    let last = store.entries(ListOptions::new().prefix("todo/").reverse().limit(1)).await?;
    assert_eq!(Vec::from_iter(last.iter().map(|entry| &entry.key)), ["todo/2"]);

    let page = store.list_page(ListOptions::new().prefix("todo/").limit(1)).await?;
    assert_eq!((page.entries.len(), page.cursor.is_some()), (1, true));

    let mut visits = store.watch("visits");
    let state = visits.next().await.transpose()?;
    assert_eq!(state.unwrap().value()?, Some("5".into()));

    let mut todos = store.watch_entries("todo/");
    let list = todos.next().await.transpose()?;
    assert_eq!(list.unwrap().len(), 2);
    Ok(())
}

#[rustfmt::skip]
mod cart {
    use std::time::Duration;
    use ringlab_sim::kv::{self, Store};
    use ringlab_sim::{Options, simulate};
    #[cfg(target_arch = "wasm32")]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    async fn add_item(store: impl Store, item: &str) -> kv::Result<()> {
        let cart = store.get("cart").await?.unwrap_or_default();
        store.put("cart", [&cart, item.as_bytes()].concat()).await?;
        Ok(())
    }

    #[should_panic(expected = "Seed 8 failed: the cart is b\"milk,\"")]
    #[test]
    fn two_devices_share_a_cart() {
        simulate(Options::new().seeds(1000), async |sim| {
            let tea = sim.spawn(add_item(sim.connect("phone"), "tea,"));
            sim.sleep(Duration::from_millis(500).mul_f64(sim.random())).await;
            add_item(sim.connect("laptop"), "milk,").await?;
            tea.await?;
            let cart = sim.connect("phone").get("cart").await?.unwrap_or_default();
            assert!(cart == "tea,milk," || cart == "milk,tea,", "the cart is {cart:?}");
            Ok(())
        });
    }
}

#[test]
#[rustfmt::skip]
fn cart_with_update() {
    use ringlab_sim::kv::{self, Store};

    async fn add_item(store: impl Store, item: &str) -> kv::Result<()> {
        store.update("cart", |cart| Some([&cart.unwrap_or_default(), item.as_bytes()].concat())).await?;
        Ok(())
    }

    ringlab_sim::simulate(ringlab_sim::Options::new().seeds(3), async |sim| {
        let tea = sim.spawn(add_item(sim.connect("phone"), "tea,"));
        add_item(sim.connect("laptop"), "tea,").await?;
        tea.await?;
        assert_eq!(sim.connect("phone").get("cart").await?, Some("tea,tea,".into()));
        Ok(())
    });
}
