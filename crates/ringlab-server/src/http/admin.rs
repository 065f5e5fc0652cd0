//! `/v1/admin`: status, membership and settings.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::body::Body;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::http::{StatusCode, Uri};
use ringlab_client::{NewNode, NodeUpdate, Plan, Progress, SettingList, Status, StoreStatus};
use ringlab_core::ring::NodeId;
use ringlab_db::internal::cluster::{ChangeOptions, Edit, explain_setting, parse_setting};
use ringlab_db::internal::store::Store;
use serde::de::DeserializeOwned;
use serde_json::Value;
use utoipa::IntoParams;
use utoipa_axum::routes;

use super::query::Query;
use super::{App, AppState, Routes};
use crate::http_error::{ApiError, ApiResult, HttpResult};

const BODY_BYTES_MAX: usize = 16 << 10;
const WAIT_SECONDS_MAX: u32 = 300;

type IdPath = Result<Path<u32>, PathRejection>;
type Reply<T> = HttpResult<(StatusCode, Json<T>)>;

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(
    dead_code,
    reason = "it only describes the query in the OpenAPI document"
)]
struct ChangeQuery {
    /// Return the plan without starting it.
    #[param(required = false)]
    dry_run: bool,
    /// Stop all unreachable nodes first. This expels them, even if they still run behind a network
    /// partition, and loses the writes that only they have.
    #[param(required = false)]
    force: bool,
    /// Seconds to wait for the change to finish: 0 to 300, default 10.
    wait: Option<u32>,
}

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(status))
        .routes(routes!(add_node))
        .routes(routes!(update_node, remove_node))
        .routes(routes!(replace_node))
        .routes(routes!(accept_loss))
        .routes(routes!(cancel_change))
        .routes(routes!(repair))
        .routes(routes!(compact))
        .routes(routes!(get_settings, change_settings))
}

/// Show the nodes and the change in progress
#[utoipa::path(
    get, path = "/v1/admin/status", tag = "admin",
    responses((status = 200, description = "The status", body = StoreStatus)),
)]
async fn status(State(app): AppState) -> Json<StoreStatus> {
    Json(match &app.store {
        Store::Ringlab(cluster) => {
            cluster.refresh().await;
            StoreStatus::Ringlab(Status {
                releases: cluster.monitor().releases(),
                ..cluster.monitor().status()
            })
        }
        Store::Valkey(gateway) => {
            let mut status = gateway.status();
            status.write_refusals = gateway.write_refusals().await;
            status.warnings = gateway.warnings();
            StoreStatus::Valkey(status)
        }
    })
}

/// Add a node
///
/// If each node is a process, this takes one that was started with `--standby`.
#[utoipa::path(
    post, path = "/v1/admin/nodes", tag = "admin",
    params(ChangeQuery), request_body = Option<NewNode>,
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Plan)),
)]
async fn add_node(State(app): AppState, uri: Uri, body: Body) -> Reply<Plan> {
    change(&app, &uri, Edit::Add(read_json(&app, body).await?)).await
}

/// Change a node's weight or zone
#[utoipa::path(
    patch, path = "/v1/admin/nodes/{id}", tag = "admin",
    params(("id" = u32, Path), ChangeQuery), request_body = NodeUpdate,
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Plan)),
)]
async fn update_node(State(app): AppState, id: IdPath, uri: Uri, body: Body) -> Reply<Plan> {
    let edit = Edit::Update(node_id(id)?, read_json(&app, body).await?);
    change(&app, &uri, edit).await
}

/// Remove a node
///
/// A running node hands over its data first. The ranges of a node that is down are copied from
/// their other replicas.
#[utoipa::path(
    delete, path = "/v1/admin/nodes/{id}", tag = "admin",
    params(("id" = u32, Path), ChangeQuery),
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Plan)),
)]
async fn remove_node(State(app): AppState, id: IdPath, uri: Uri) -> Reply<Plan> {
    change(&app, &uri, Edit::Remove(node_id(id)?)).await
}

/// Replace a node
///
/// The new node has a new id and directory. It keeps the name, weight and zone, and so the ranges.
#[utoipa::path(
    post, path = "/v1/admin/nodes/{id}/replace", tag = "admin",
    params(("id" = u32, Path), ChangeQuery),
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Plan)),
)]
async fn replace_node(State(app): AppState, id: IdPath, uri: Uri) -> Reply<Plan> {
    change(&app, &uri, Edit::Replace(node_id(id)?)).await
}

/// Give up on damaged data that has no other replica
///
/// The node serves the affected ranges again, and reports their lost keys as missing. This also
/// clears the warning that acknowledged writes may have been undone.
#[utoipa::path(
    post, path = "/v1/admin/nodes/{id}/accept-loss", tag = "admin", params(("id" = u32, Path)),
    responses((status = 200, description = "The new status", body = Status)),
)]
async fn accept_loss(State(app): AppState, id: IdPath, uri: Uri) -> HttpResult<Json<Status>> {
    Query::parse(&uri, &[])?;
    app.store
        .cluster()?
        .admin()
        .accept_loss(node_id(id)?)
        .await?;
    Ok(Json(app.store.cluster()?.monitor().status()))
}

/// Cancel the change in progress, unless it is committed
#[utoipa::path(
    delete, path = "/v1/admin/change", tag = "admin",
    params(("wait" = Option<u32>, Query, description = "Seconds to wait for the rollback")),
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Status)),
)]
async fn cancel_change(State(app): AppState, uri: Uri) -> Reply<Status> {
    let progress = app
        .store
        .cluster()?
        .admin()
        .cancel(wait(&Query::parse(&uri, &["wait"])?)?)
        .await?;
    Ok((
        status_code(progress),
        Json(app.store.cluster()?.monitor().status()),
    ))
}

/// Verify checksums, compare the replicas of every key, and reconcile those that differ
///
/// A node compares by itself when it starts or has missed a write. A repair finishes only once all
/// nodes that share its keys are up.
#[utoipa::path(
    post, path = "/v1/admin/repair", tag = "admin",
    params(
        ("node" = Option<u32>, Query, description = "The only node to repair"),
        ("wait" = Option<u32>, Query, description = "Seconds to wait for the repair"),
    ),
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Status)),
)]
async fn repair(State(app): AppState, uri: Uri) -> Reply<Status> {
    let query = Query::parse(&uri, &["node", "wait"])?;
    let node = query.number("node", 0..=u32::MAX)?.map(NodeId);
    let cluster = app.store.cluster()?;
    let progress = cluster.admin().repair(node, wait(&query)?).await?;
    Ok((status_code(progress), Json(cluster.monitor().status())))
}

/// Reclaim the space of overwritten and deleted values
///
/// Nodes do this by themselves, but tolerate some dead space. Without `node`, those that are down or
/// out of space are skipped.
#[utoipa::path(
    post, path = "/v1/admin/compact", tag = "admin",
    params(
        ("node" = Option<u32>, Query, description = "The only node to compact"),
        ("wait" = Option<u32>, Query, description = "Seconds to wait for the compaction"),
    ),
    responses((status = "2XX", description = "202 while running, otherwise 200", body = Status)),
)]
async fn compact(State(app): AppState, uri: Uri) -> Reply<Status> {
    let query = Query::parse(&uri, &["node", "wait"])?;
    let node = query.number("node", 0..=u32::MAX)?.map(NodeId);
    let cluster = app.store.cluster()?;
    let progress = cluster.admin().compact(node, wait(&query)?).await?;
    Ok((status_code(progress), Json(cluster.monitor().status())))
}

/// Show every setting
#[utoipa::path(
    get, path = "/v1/admin/settings", tag = "admin",
    responses((status = 200, description = "The settings", body = SettingList)),
)]
async fn get_settings(State(app): AppState) -> HttpResult<Json<SettingList>> {
    Ok(Json(app.store.cluster()?.monitor().settings()))
}

/// Change settings
///
/// The values are accepted or refused together. Changing `n`, `r`, `w` or `spread` may move data.
#[utoipa::path(
    patch, path = "/v1/admin/settings", tag = "admin",
    params(("wait" = Option<u32>, Query, description = "Seconds to wait for data to move")),
    request_body(content = Object, example = json!({"w": 3, "hint-lifetime": "2 h"})),
    responses(
        (status = "2XX", description = "202 while running, otherwise 200", body = SettingList),
    ),
)]
async fn change_settings(State(app): AppState, uri: Uri, body: Body) -> Reply<SettingList> {
    let wait = wait(&Query::parse(&uri, &["wait"])?)?;
    let values: BTreeMap<String, Value> = read_json(&app, body).await?;
    let values = values.iter().map(|(name, value)| match value {
        Value::String(text) => parse_setting(name, text),
        Value::Bool(is_on) => parse_setting(name, if *is_on { "on" } else { "off" }),
        other => parse_setting(name, &other.to_string()),
    });
    let values = values
        .collect::<Result<_, _>>()
        .map_err(|error| ApiError::bad_request(explain_setting(&error)))?;
    let progress = app
        .store
        .cluster()?
        .admin()
        .change_settings(values, wait)
        .await?;
    Ok((
        status_code(progress),
        Json(app.store.cluster()?.monitor().settings()),
    ))
}

async fn change(app: &App, uri: &Uri, edit: Edit) -> Reply<Plan> {
    let query = Query::parse(uri, &["dry_run", "force", "wait"])?;
    let options = ChangeOptions {
        dry_run: query.flag("dry_run")?,
        force: query.flag("force")?,
        wait: wait(&query)?,
    };
    let plan = app.store.cluster()?.admin().change(edit, options).await?;
    Ok((status_code(plan.state), Json(plan)))
}

fn status_code(progress: Progress) -> StatusCode {
    match progress {
        Progress::Running => StatusCode::ACCEPTED,
        Progress::Preview | Progress::Done => StatusCode::OK,
    }
}

fn wait(query: &Query<'_>) -> ApiResult<Duration> {
    Ok(match query.number("wait", 0..=WAIT_SECONDS_MAX)? {
        Some(seconds) => Duration::from_secs(seconds.into()),
        None => ChangeOptions::default().wait,
    })
}

fn node_id(path: IdPath) -> ApiResult<NodeId> {
    path.map(|Path(id)| NodeId(id))
        .map_err(|_| ApiError::bad_request("a node id is a number; see /v1/admin/status"))
}

/// Parses a JSON body whatever its content type. An empty body counts as an empty object.
async fn read_json<T: DeserializeOwned>(app: &App, body: Body) -> ApiResult<T> {
    let bytes = app.buffers.read(body, BODY_BYTES_MAX).await?;
    serde_json::from_slice(if bytes.is_empty() { b"{}" } else { &bytes })
        .map_err(|error| ApiError::bad_request(format!("invalid JSON body: {error}")))
}
