//! An axum application that keeps notes, and counts their views, in a [`Database`]. Its handlers work
//! with any [`Store`].
//!
//! ```sh
//! cargo run -p ringlab-db --example axum_notes -- ./notes-data
//! curl -X PUT -d 'buy tea' localhost:8080/notes/monday
//! curl -d ', and jam' localhost:8080/notes/monday
//! curl localhost:8080/notes/monday
//! ```

use std::error::Error;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use ringlab_db::Database;
use ringlab_db::kv::{self, Store};
use tokio::net::TcpListener;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let directory = std::env::args_os().nth(1).ok_or("name a data directory")?;
    let db = Database::open(directory).await?;
    let listener = TcpListener::bind("127.0.0.1:8080").await?;
    let interrupted = async { tokio::signal::ctrl_c().await.unwrap_or_default() };
    let server = axum::serve(listener, app(db.clone()));
    server.with_graceful_shutdown(interrupted).await?;
    db.close().await;
    Ok(())
}

fn app<S: Store>(store: S) -> Router {
    let note = get(read_note::<S>)
        .put(write_note::<S>)
        .post(extend_note::<S>);
    Router::new().route("/notes/{name}", note).with_state(store)
}

async fn write_note<S: Store>(
    State(store): State<S>,
    Path(name): Path<String>,
    text: String,
) -> Result<StatusCode, Failure> {
    store.put(format!("note:{name}"), text).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn extend_note<S: Store>(
    State(store): State<S>,
    Path(name): Path<String>,
    text: String,
) -> Result<StatusCode, Failure> {
    append(&store, &format!("note:{name}"), &text).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn read_note<S: Store>(
    State(store): State<S>,
    Path(name): Path<String>,
) -> Result<Response, Failure> {
    let Some(text) = store.get(format!("note:{name}")).await? else {
        return Ok(StatusCode::NOT_FOUND.into_response());
    };
    let views = store.increment(format!("views:{name}"), 1).await?;
    let text = String::from_utf8_lossy(&text);
    Ok(format!("{text} (view {views})\n").into_response())
}

/// Adds to a key's value, without losing what another caller adds at the same time.
async fn append(store: &impl Store, key: &str, text: &str) -> kv::Result<()> {
    let extend =
        |old: Option<kv::Bytes>| Some([&old.unwrap_or_default(), text.as_bytes()].concat());
    store.update(key, extend).await?;
    Ok(())
}

/// An error of the store, as a response.
struct Failure(kv::Error);

impl From<kv::Error> for Failure {
    fn from(error: kv::Error) -> Self {
        Self(error)
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.0.code().status());
        let status = status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        (status, self.0.to_string()).into_response()
    }
}

#[tokio::test]
async fn a_note_and_its_views_outlive_the_application() -> Result<(), Box<dyn Error>> {
    use axum::body::{Body, to_bytes};
    use axum::http::Request;
    use tower_service::Service;

    let directory = tempfile::tempdir()?;
    for view in 1..=2 {
        let db = Database::open(directory.path()).await?;
        let mut app = app(db.clone());
        if view == 1 {
            let put = Request::put("/notes/monday").body(Body::from("buy tea"))?;
            assert_eq!(app.call(put).await?.status(), StatusCode::NO_CONTENT);
            let post = Request::post("/notes/monday").body(Body::from(", and jam"))?;
            assert_eq!(app.call(post).await?.status(), StatusCode::NO_CONTENT);
        }
        let get = Request::get("/notes/monday").body(Body::empty())?;
        let body = to_bytes(app.call(get).await?.into_body(), 100).await?;
        assert_eq!(body, format!("buy tea, and jam (view {view})\n"));
        db.close().await;
    }
    Ok(())
}
