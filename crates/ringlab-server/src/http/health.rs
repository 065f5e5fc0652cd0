//! Liveness and readiness checks, which need no token, and the report behind them.

use axum::Json;
use axum::extract::State;
use ringlab_client::Health;
use utoipa_axum::routes;

use super::{AppState, Routes};
use crate::http_error::HttpResult;

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(healthz))
        .routes(routes!(readyz))
        .routes(routes!(node_readyz))
        .routes(routes!(any_readyz))
        .routes(routes!(health))
}

/// Check that the process is running
#[utoipa::path(
    get, path = "/healthz", tag = "operations", security(()),
    responses((status = 200, description = "Running", body = String)),
)]
async fn healthz() -> &'static str {
    "ok"
}

/// Check that every key has a read and a write quorum
///
/// In a cluster of processes, this process's node must also have all its data.
#[utoipa::path(
    get, path = "/readyz", tag = "operations", security(()),
    responses((status = 200, description = "Ready", body = String)),
)]
async fn readyz(State(app): AppState) -> HttpResult<&'static str> {
    app.backend.check_ready()?;
    Ok("ok")
}

/// Check that this process can take requests, whatever the state of other nodes
///
/// A gateway has no node of its own, and answers as it does to `/readyz/any`.
#[utoipa::path(
    get, path = "/readyz/node", tag = "operations", security(()),
    responses((status = 200, description = "Ready", body = String)),
)]
async fn node_readyz(State(app): AppState) -> HttpResult<&'static str> {
    match app.store.cluster() {
        Ok(cluster) => cluster.health().check_process_ready()?,
        Err(_) => app.store.check_serves_keys()?,
    }
    Ok("ok")
}

/// Check that this process can read at least some keys
///
/// This is the check for a load balancer. It fails on a process that is cut off from the others.
#[utoipa::path(
    get, path = "/readyz/any", tag = "operations", security(()),
    responses((status = 200, description = "Ready", body = String)),
)]
async fn any_readyz(State(app): AppState) -> HttpResult<&'static str> {
    app.store.check_serves_keys()?;
    Ok("ok")
}

/// Show which shares of the ring can be read and written, and their copies
#[utoipa::path(
    get, path = "/v1/admin/health", tag = "admin",
    responses((status = 200, description = "The health", body = Health)),
)]
async fn health(State(app): AppState) -> HttpResult<Json<Health>> {
    Ok(Json(app.store.cluster()?.health().document()))
}
