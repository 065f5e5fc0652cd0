//! `/ui`: the dashboard's static files. They hold no data and need no token; the page asks for one.

use std::collections::BTreeMap;
use std::io::{self, Read};

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use bytes::Bytes;
use flate2::Compression;
use flate2::read::GzEncoder;
use tokio::sync::OnceCell;
use tokio::task::spawn_blocking;

use super::{AppState, Routes};
use crate::api_error::{Code, HttpResult};

/// Tells the page that a server is behind it, which turns on its Live view.
const LIVE_HEAD: &str = r#"<head><meta name="ringlab-live" content="../">"#;
/// The page can remove nodes, so no other site may frame it.
const POLICY: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval' 'unsafe-inline'; \
                      style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; \
                      frame-ancestors 'none'";
const NOT_INCLUDED: &str = "This build of Ringlab does not include the dashboard.

To get one that does, run `cargo xtask dist` in a clone of the repository, and unpack the archive
that it writes to target/dist/. It works with the same data and options.
";

/// The files, by relative path.
pub(super) type Files = BTreeMap<String, File>;

pub(super) struct File {
    bytes: Bytes,
    /// A hash of the bytes.
    etag: String,
    /// Compressed on first use, so that a server whose dashboard is never opened starts no slower.
    gzip: OnceCell<Bytes>,
}

impl File {
    fn new(path: &str, bytes: &'static [u8]) -> Self {
        let bytes = match path {
            "index.html" => String::from_utf8_lossy(bytes)
                .replacen("<head>", LIVE_HEAD, 1)
                .into(),
            _ => Bytes::from_static(bytes),
        };
        Self {
            etag: format!("{:016x}", seahash::hash(&bytes)),
            bytes,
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

pub(super) fn files(contents: &BTreeMap<String, &'static [u8]>) -> Files {
    let file = |(path, bytes): (&String, &&'static [u8])| (path.clone(), File::new(path, bytes));
    contents.iter().map(file).collect()
}

pub(super) fn routes() -> Routes {
    Routes::default()
        .route("/ui", get(entry))
        .route("/ui/", get(file))
        .route("/ui/{*file}", get(file))
}

/// Redirects, because the page's URLs are relative.
async fn entry(State(app): AppState) -> Response {
    if app.dashboard.is_empty() {
        return not_included();
    }
    Redirect::temporary("ui/").into_response()
}

async fn file(State(app): AppState, uri: Uri, request: HeaderMap) -> HttpResult<Response> {
    if app.dashboard.is_empty() {
        return Ok(not_included());
    }
    let path = match uri.path().strip_prefix("/ui/") {
        None | Some("") => "index.html",
        Some(path) => path,
    };
    let missing = || Code::NotFound.error("the dashboard has no such file; open /ui");
    let file = app.dashboard.get(path).ok_or_else(missing)?;
    // The tag is weak, because both encodings have it.
    let etag = format!("W/\"{}\"", file.etag);
    let headers = [
        (header::CONTENT_TYPE, content_type(path)),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        // Some names stay the same across releases, so browsers must revalidate.
        (header::CACHE_CONTROL, "no-cache"),
        (header::VARY, "Accept-Encoding"),
        (header::ETAG, &etag),
    ];
    let codings = request.get_all(header::ACCEPT_ENCODING).iter();
    if codings.flat_map(HeaderValue::to_str).any(accepts_gzip)
        && let Ok(gzip) = file.gzip().await
    {
        return Ok((headers, [(header::CONTENT_ENCODING, "gzip")], gzip).into_response());
    }
    Ok((headers, file.bytes.clone()).into_response())
}

/// Whether an `Accept-Encoding` field lists gzip, with a weight above zero.
fn accepts_gzip(field: &str) -> bool {
    field.split(',').any(|element| {
        let (coding, weight) = element.split_once(';').unwrap_or((element, "q=1"));
        let weight = weight.split_once('=').map(|(_, q)| q.trim().parse::<f32>());
        coding.trim().eq_ignore_ascii_case("gzip") && matches!(weight, Some(Ok(q)) if q > 0.0)
    })
}

fn not_included() -> Response {
    (StatusCode::NOT_FOUND, NOT_INCLUDED).into_response()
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
