//! `/ui`: the dashboard's static files. They hold no data and need no token; the page asks for one.

use axum::extract::State;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use bytes::Bytes;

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

async fn file(State(app): AppState, uri: Uri) -> HttpResult<Response> {
    if app.dashboard.is_empty() {
        return Ok(not_included());
    }
    let path = match uri.path().strip_prefix("/ui/") {
        None | Some("") => "index.html",
        Some(path) => path,
    };
    let missing = || Code::NotFound.error("the dashboard has no such file; open /ui");
    let bytes = *app.dashboard.get(path).ok_or_else(missing)?;
    let body = match path {
        "index.html" => String::from_utf8_lossy(bytes)
            .replacen("<head>", LIVE_HEAD, 1)
            .into(),
        _ => Bytes::from_static(bytes),
    };
    let headers = [
        (header::CONTENT_TYPE, content_type(path)),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    Ok((headers, body).into_response())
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
