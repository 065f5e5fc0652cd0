//! Offers a `SavedStore` to JavaScript, so that the tests with several tabs can drive a Rust one.
//! `store.mjs` makes it look like the npm package's client.

#![cfg(target_arch = "wasm32")]
#![allow(missing_docs, clippy::missing_errors_doc, reason = "it is a test")]

use js_sys::{Array, Function, Promise, Reflect};
use ringlab_browser::kv::{self, Bytes, Condition, Entry, ListOptions, Store, Watch, WriteOptions};
use ringlab_browser::{SavedOptions, SavedStore};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

/// Has the name of a class of the engine, as an application's own may.
#[wasm_bindgen(js_name = Store)]
#[derive(Debug)]
pub struct Page(SavedStore);

#[wasm_bindgen(js_class = Store)]
impl Page {
    pub async fn connect(
        name: String,
        can_own: bool,
        on_damage: Option<Function>,
    ) -> Result<Page, JsValue> {
        let mut options = SavedOptions::new().timeout(std::time::Duration::from_secs(60));
        if let Some(report) = on_damage {
            options = options.on_damage(move |error| _ = call(&report, thrown(error)));
        }
        let store = SavedStore::connect_with(&name, options.can_own(can_own)).await;
        store.map(Self).map_err(thrown)
    }

    pub fn get(&self, key: String) -> Promise {
        self.run(async |store| Ok(text(store.get(key).await?)))
    }

    pub fn put(
        &self,
        key: String,
        value: String,
        etag: Option<String>,
        context: Option<String>,
    ) -> Promise {
        let options = match (etag, context) {
            (Some(etag), _) => WriteOptions::new().condition(Condition::Matches(etag)),
            (_, Some(context)) => WriteOptions::new().context(context),
            _ => WriteOptions::new(),
        };
        self.run(async |store| {
            let written = store.put_with(key, value, options).await?;
            Ok(Array::of2(&written.etag.into(), &written.context.into()).into())
        })
    }

    pub fn delete(&self, key: String) -> Promise {
        self.run(async |store| store.delete(key).await.map(|_| JsValue::UNDEFINED))
    }

    pub fn increment(&self, key: String) -> Promise {
        self.run(async |store| Ok((store.increment(key, 1).await? as f64).into()))
    }

    /// Panics in the update's function if `change` gives no string.
    pub fn update(&self, key: String, change: Function) -> Promise {
        let change = move |old| Some(call(&change, text(old)).as_string().expect("a string"));
        self.run(async |store| Ok(text(store.update(key, change).await?)))
    }

    pub fn page(&self, prefix: String, limit: u32) -> Promise {
        let options = ListOptions::new().prefix(prefix).limit(limit);
        self.run(async |store| Ok(texts(store.list_page(options).await?.entries)))
    }

    pub fn import(&self, backup: String) -> Promise {
        self.run(async |store| Ok((store.import(backup).await?.keys as f64).into()))
    }

    pub fn watch(&self, key: &str, on_state: Function) -> Promise {
        let value = |found: kv::Versions| text(found.values.first().map(|one| one.bytes.clone()));
        self.follow(self.0.watch(key), value, on_state)
    }

    #[wasm_bindgen(js_name = watchEntries)]
    pub fn watch_entries(&self, prefix: &str, on_state: Function) -> Promise {
        self.follow(self.0.watch_entries(prefix), texts, on_state)
    }

    /// Panics with a kilobyte on the stack.
    pub fn panic() {
        let frame = std::hint::black_box([0_u8; 1024]);
        assert!(frame.is_empty(), "the application has a bug");
    }
}

impl Page {
    fn run(&self, call: impl AsyncFnOnce(SavedStore) -> kv::Result<JsValue> + 'static) -> Promise {
        let store = self.0.clone();
        future_to_promise(async { call(store).await.map_err(thrown) })
    }

    fn follow<T: 'static>(
        &self,
        mut states: Watch<T>,
        convert: fn(T) -> JsValue,
        on_state: Function,
    ) -> Promise {
        self.run(async move |_| {
            while let Some(state) = states.next().await {
                call(&on_state, convert(state?));
            }
            Ok(JsValue::UNDEFINED)
        })
    }
}

fn call(function: &Function, argument: JsValue) -> JsValue {
    let result = function.call1(&JsValue::UNDEFINED, &argument);
    result.expect("the test's function does not throw")
}

fn text(value: Option<Bytes>) -> JsValue {
    value
        .as_deref()
        .map(String::from_utf8_lossy)
        .as_deref()
        .into()
}

fn texts(entries: Vec<Entry>) -> JsValue {
    let value = |entry: Entry| text(entry.versions.value().expect("there are no siblings"));
    Array::from_iter(entries.into_iter().map(value)).into()
}

fn thrown(error: kv::Error) -> JsValue {
    let thrown = js_sys::Error::new(&error.to_string());
    let (code, may_be_stored) = (error.code().name().into(), error.may_be_stored().into());
    _ = Reflect::set(&thrown, &"code".into(), &code);
    _ = Reflect::set(&thrown, &"mayBeStored".into(), &may_be_stored);
    thrown.into()
}
