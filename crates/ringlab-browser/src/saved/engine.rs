//! Hands the store's engine to `js/engine.mjs`. A snippet cannot import the module's classes, so it gets
//! their constructors as methods.

use std::cell::Cell;
use std::hint::black_box;

use ringlab_store_bindings::{Export, Import, Store};
use wasm_bindgen::prelude::*;

use crate::js;

thread_local! {
    static IS_INJECTED: Cell<bool> = const { Cell::new(false) };
}

#[wasm_bindgen(js_name = RinglabEngine, private)]
struct Engine;

#[wasm_bindgen(js_class = RinglabEngine)]
#[expect(unreachable_pub, reason = "wasm-bindgen exports only public methods")]
#[cfg_attr(
    not(target_family = "wasm"),
    expect(dead_code, reason = "only JavaScript calls these")
)]
impl Engine {
    #[wasm_bindgen(js_name = createStore)]
    #[expect(clippy::too_many_arguments, reason = "they are the constructor's")]
    pub fn create_store(
        &self,
        names: Vec<String>,
        weights: Vec<f64>,
        zones: Vec<String>,
        setting_names: Vec<String>,
        setting_values: Vec<String>,
        virtual_nodes: Option<u32>,
        start_millis: Option<f64>,
    ) -> Result<Store, JsValue> {
        Store::new(
            names,
            weights,
            zones,
            setting_names,
            setting_values,
            virtual_nodes,
            start_millis,
        )
    }

    #[wasm_bindgen(js_name = createExport)]
    pub fn create_export(&self, prefix: &[u8], r: Option<f64>) -> Result<Export, JsValue> {
        Export::new(prefix, r)
    }

    #[wasm_bindgen(js_name = createImport)]
    pub fn create_import(
        &self,
        store: &Store,
        seed: &[u8],
        bytes: usize,
        missing_only: bool,
        replace: bool,
    ) -> Result<Import, JsValue> {
        Import::new(store, seed, bytes, missing_only, replace)
    }

    #[wasm_bindgen(js_name = reserveArguments)]
    pub fn reserve_arguments(&self, bytes: usize) -> usize {
        ringlab_store_bindings::reserve_arguments(bytes)
    }

    /// The stack is at the start of the memory, and grows downwards.
    #[wasm_bindgen(js_name = stackLeft)]
    pub fn stack_left(&self) -> usize {
        let local = 0_u8;
        black_box(&raw const local).addr()
    }
}

pub(super) fn inject() {
    if !IS_INJECTED.replace(true) {
        js::inject(Engine.into(), wasm_bindgen::memory());
    }
}
