//! Asks the page for the files that are downloaded on demand. `web/loader/` checks them, and
//! explains a failure.

use js_sys::Uint8Array;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Blob, MessagePort};

use crate::wire::DownloadError;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(catch, js_name = ringlabDownload)]
    async fn download(name: &str) -> Result<JsValue, JsValue>;

    #[wasm_bindgen(catch, js_name = ringlabStartPlanner)]
    async fn start_planner() -> Result<JsValue, JsValue>;

    #[wasm_bindgen(catch, js_name = ringlabAskReader)]
    async fn ask_reader(request: &JsValue) -> Result<JsValue, JsValue>;

    /// Ends the reader's worker, which frees its memory. The next request starts another.
    #[wasm_bindgen(js_name = ringlabStopReader)]
    pub(super) fn stop_reader();
}

/// Downloads a file of the build, by its path relative to the page.
pub(super) async fn file(name: &str) -> Result<Blob, DownloadError> {
    convert(download(name).await)
}

/// Downloads and starts the planner, and returns the port on which it listens.
pub(super) async fn planner() -> Result<MessagePort, DownloadError> {
    convert(start_planner().await)
}

/// Sends a request to the [reader](super::reader), which is downloaded and started if need be, and
/// returns its encoded answer.
pub(super) async fn reader(request: &JsValue) -> Result<Uint8Array, DownloadError> {
    convert(ask_reader(request).await)
}

fn convert<T: JsCast>(result: Result<JsValue, JsValue>) -> Result<T, DownloadError> {
    (result.map(JsCast::unchecked_into)).map_err(|failure| DownloadError::from_failure(&failure))
}
