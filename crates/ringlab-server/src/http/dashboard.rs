//! `/ui`: the dashboard's static files. They hold no data and need no token; the page asks for one.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;

use super::{AppState, Routes};
use crate::dashboard::files::NOT_INCLUDED;
use crate::http_error::{Code, HttpResult};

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
    let path = uri.path().strip_prefix("/ui/").unwrap_or_default();
    let missing = || Code::NotFound.error("the dashboard has no such file; open /ui");
    Ok(app
        .dashboard
        .respond(path, &request)
        .await
        .ok_or_else(missing)?)
}

fn not_included() -> Response {
    (StatusCode::NOT_FOUND, format!("{NOT_INCLUDED}\n")).into_response()
}
