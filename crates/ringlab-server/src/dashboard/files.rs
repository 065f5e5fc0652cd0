//! The dashboard's static files, and the responses that carry them.

use std::collections::BTreeMap;
use std::io::{self, Read};

use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use flate2::Compression;
use flate2::read::GzEncoder;
use tokio::sync::OnceCell;
use tokio::task::spawn_blocking;

/// What to do about a build without the dashboard.
pub const NOT_INCLUDED: &str = "this build of Ringlab does not include the dashboard; use \
    the binary from the release archive, or run `cargo xtask dist` in a clone of the \
    repository and unpack the archive that it writes to target/dist/";

const INDEX: &str = "index.html";
/// Tells the page that a server is behind it, which turns on its Live view.
const LIVE_HEAD: &str = r#"<head><meta name="ringlab-live" content="../">"#;
/// The page can remove nodes, so no other site may frame it.
const POLICY: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval' 'unsafe-inline'; \
                      style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; \
                      frame-ancestors 'none'";

/// The files, by relative path.
pub(crate) struct Files(BTreeMap<String, File>);

impl Files {
    /// Takes `NAME.br`, which the build writes, as the Brotli encoding of `NAME`.
    pub(crate) fn new(contents: &BTreeMap<String, &'static [u8]>) -> Self {
        let file = |(path, bytes): (&String, &&'static [u8])| {
            let brotli = contents.get(&format!("{path}.br")).copied();
            let file = File::new(Bytes::from_static(bytes), brotli.map(Bytes::from_static));
            (path.clone(), file)
        };
        Self(contents.iter().map(file).collect())
    }

    /// Turns on the page's Live view, which needs the API one level above the page.
    pub(crate) fn with_live_view(mut self) -> Self {
        if let Some(index) = self.0.get_mut(INDEX) {
            let html = String::from_utf8_lossy(&index.bytes).replacen("<head>", LIVE_HEAD, 1);
            *index = File::new(html.into(), None);
        }
        self
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the response with the file at `path`, if there is one. An empty path is the page.
    pub(crate) async fn respond(&self, path: &str, request: &HeaderMap) -> Option<Response> {
        let path = if path.is_empty() { INDEX } else { path };
        let file = self.0.get(path)?;
        // The tag is weak, because all encodings have it.
        let etag = format!("W/\"{}\"", file.etag);
        let headers = [
            (header::CONTENT_TYPE, content_type(path)),
            (header::CONTENT_SECURITY_POLICY, POLICY),
            // Some names stay the same across releases, so browsers must revalidate.
            (header::CACHE_CONTROL, "no-cache"),
            (header::VARY, "Accept-Encoding"),
            (header::ETAG, &etag),
        ];
        if let Some(brotli) = file.brotli.clone().filter(|_| accepts(request, "br")) {
            return Some((headers, [(header::CONTENT_ENCODING, "br")], brotli).into_response());
        }
        if accepts(request, "gzip")
            && let Ok(gzip) = file.gzip().await
        {
            return Some((headers, [(header::CONTENT_ENCODING, "gzip")], gzip).into_response());
        }
        Some((headers, file.bytes.clone()).into_response())
    }
}

struct File {
    bytes: Bytes,
    /// A hash of the bytes.
    etag: String,
    brotli: Option<Bytes>,
    /// Compressed on first use, so that a server whose dashboard is never opened starts no slower.
    gzip: OnceCell<Bytes>,
}

impl File {
    fn new(bytes: Bytes, brotli: Option<Bytes>) -> Self {
        Self {
            etag: format!("{:016x}", seahash::hash(&bytes)),
            bytes,
            brotli,
            gzip: OnceCell::new(),
        }
    }

    async fn gzip(&self) -> io::Result<Bytes> {
        let bytes = self.bytes.clone();
        let compress = move || {
            let mut gzip = Vec::new();
            GzEncoder::new(&*bytes, Compression::default()).read_to_end(&mut gzip)?;
            Ok(Bytes::from(gzip))
        };
        let compressed = || async { spawn_blocking(compress).await? };
        self.gzip.get_or_try_init(compressed).await.cloned()
    }
}

/// Whether the request's `Accept-Encoding` lists `wanted`, with a weight above zero.
fn accepts(request: &HeaderMap, wanted: &str) -> bool {
    let fields = request.get_all(header::ACCEPT_ENCODING).iter();
    let fields = fields.flat_map(HeaderValue::to_str);
    fields.flat_map(|field| field.split(',')).any(|element| {
        let (coding, weight) = element.split_once(';').unwrap_or((element, "q=1"));
        let weight = weight.split_once('=').map(|(_, q)| q.trim().parse::<f32>());
        coding.trim().eq_ignore_ascii_case(wanted) && matches!(weight, Some(Ok(q)) if q > 0.0)
    })
}

fn content_type(path: &str) -> &'static str {
    match path.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("wasm") => "application/wasm",
        _ => "application/octet-stream",
    }
}
