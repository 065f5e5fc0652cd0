//! Saves generated files through the browser's download mechanism.

use gloo::file::{Blob, ObjectUrl};
use gloo::timers::callback::Timeout;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

/// How long a download's URL stays valid. Browsers read it some time after the click.
const URL_LIFETIME_MS: u32 = 60_000;

/// Offers `bytes` as a file called `name`.
pub fn download(name: &str, mime: &str, bytes: &[u8]) {
    let url = ObjectUrl::from(Blob::new_with_options(bytes, Some(mime)));
    download_url(name, &url);
    Timeout::new(URL_LIFETIME_MS, move || drop(url)).forget();
}

/// Offers the contents of a `blob:` or `data:` URL as a file called `name`.
pub fn download_url(name: &str, url: &str) {
    // None of these calls can fail for valid element and attribute names.
    if let Ok(link) = gloo::utils::document().create_element("a") {
        let _ = link.set_attribute("href", url);
        let _ = link.set_attribute("download", name);
        link.unchecked_into::<HtmlElement>().click();
    }
}
