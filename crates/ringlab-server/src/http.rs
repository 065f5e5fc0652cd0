//! The HTTP API. The router and the OpenAPI document are built from the same list of handlers.

mod admission;
mod duplicates;
pub(crate) mod conditions;
mod keys;
mod listing;
mod increment;
mod touch;
mod watch;
mod batch;
mod classic;
mod admin;
mod backup;
mod overview;
mod dashboard;
mod health;
mod metrics;
mod openapi;
mod limits;
mod body;
mod encoding;
mod query;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::http::{Method, Uri};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use ringlab_db::internal::backend::{BULK_SLOTS, Backend, Scheduler, Shared};
use ringlab_db::internal::store::Store;
use ringlab_db::internal::watches::Watches;
use tower_service::Service;
use utoipa_axum::router::OpenApiRouter;

use self::admission::Admission;
use self::body::Buffers;
use self::duplicates::RecentRequests;
use self::limits::Limits;
use self::metrics::RequestMetrics;
use crate::Config;
use crate::access::Access;
use crate::dashboard::files::Files;
use crate::http_error::{Code, ErrorBody};
use crate::workers::offload;

/// Stands for the route of a request that matches none.
const UNKNOWN_ROUTE: &str = "unknown";

/// The extension of a response that is read at the pace of some other program, such as an export.
#[derive(Clone, Copy)]
pub(crate) struct Download;

/// The state that all handlers share.
struct App {
    backend: Arc<dyn Backend>,
    /// The same store as `backend`, for the operations that it combines.
    shared: Arc<Shared>,
    /// For administration and metrics. Keys are reached only through `backend`.
    store: Store,
    dashboard: Files,
    access: Access,
    recent_requests: RecentRequests,
    buffers: Buffers,
    scheduler: Scheduler,
    /// Runs the batches that only read, if the store may pause writes.
    read_scheduler: Option<Scheduler>,
    limits: Limits,
    watches: Arc<Watches>,
    /// How long a batch keeps starting operations.
    batch_time_max: Duration,
    metrics: RequestMetrics,
    openapi: utoipa::openapi::OpenApi,
}

type AppState = State<Arc<App>>;
type Routes = OpenApiRouter<Arc<App>>;

/// Serves a set of routes.
pub(crate) struct Api {
    /// Present if the routes include those for keys.
    app: Option<Arc<App>>,
    router: Router,
}

impl From<Router> for Api {
    fn from(router: Router) -> Self {
        Self { app: None, router }
    }
}

impl Api {
    pub(crate) async fn call(&self, mut request: Request) -> Response {
        let Some(app) = self.app.as_ref().filter(|_| keys::is_common(&request)) else {
            return Box::pin(self.route(request)).await;
        };
        // These requests are most of the traffic, and the router would add a tenth to their cost.
        let (admission, refusal) = Admission::begin(app, keys::ROUTE, &mut request).await;
        let response = match refusal {
            Some(response) => response,
            None => {
                let (head, body) = request.into_parts();
                let result = match head.method {
                    Method::GET => keys::get(app, head).await,
                    _ => keys::put(app, head, body).await,
                };
                result.unwrap_or_else(IntoResponse::into_response)
            }
        };
        admission.finish(response)
    }

    async fn route(&self, request: Request) -> Response {
        // A gateway's listing mostly waits for Valkey, whose connections are on an HTTP thread.
        let is_gateway = |app: &Arc<App>| matches!(app.store, Store::Valkey(_));
        let is_brief = is_brief(&request)
            || self.app.as_ref().is_some_and(is_gateway) && is_plain_listing(&request);
        let routed = self.router.clone().call(request);
        let Ok(response) = match is_brief {
            true => routed.await,
            false => offload(routed).await,
        };
        response
    }
}

/// Returns whether a request lists keys without reading their values or sorting them.
fn is_plain_listing(request: &Request) -> bool {
    let parameters = request.uri().query().unwrap_or_default().split('&');
    let mut names = parameters.filter_map(|parameter| Some(parameter.split_once('=')?.0));
    (request.method(), request.uri().path()) == (&Method::GET, "/v1/keys")
        && names.all(|name| matches!(name, "prefix" | "cursor" | "limit"))
}

/// Returns whether a request takes so little CPU time that its connection's thread may run it.
fn is_brief(request: &Request) -> bool {
    match request.uri().path() {
        "/healthz" | "/v1/increment" | "/v1/touch" => true,
        // Other methods list keys.
        "/v1/keys" => request.method() == Method::POST,
        path => path.starts_with(keys::PREFIX),
    }
}

pub(crate) fn api(config: &Config, store: Store, watches: Arc<Watches>) -> Api {
    let (router, document) = Routes::with_openapi(openapi::base())
        .merge(keys::routes())
        .merge(listing::routes())
        .merge(increment::routes())
        .merge(touch::routes())
        .merge(watch::routes())
        .merge(batch::routes())
        .merge(classic::routes())
        .merge(admin::routes())
        .merge(backup::routes())
        .merge(overview::routes())
        .merge(dashboard::routes())
        .merge(health::routes())
        .merge(metrics::routes())
        .merge(openapi::routes())
        .split_for_parts();
    let shared = Shared::new(store.backend());
    let read_scheduler = shared
        .may_pause_writes()
        .then(|| Scheduler::new("read_batch_slots", BULK_SLOTS));
    let limits = Limits::new(config, shared.clone());
    let app = Arc::new(App {
        backend: shared.clone(),
        shared,
        store,
        dashboard: Files::new(&config.dashboard).with_live_view(),
        access: Access::new(config),
        recent_requests: RecentRequests::default(),
        buffers: Buffers::new(config),
        scheduler: Scheduler::new("batch_slots", BULK_SLOTS),
        read_scheduler,
        limits,
        watches,
        batch_time_max: config.client_timeout,
        metrics: RequestMetrics::new(),
        openapi: openapi::finish(document),
    });
    let router = router
        .fallback(unknown_route)
        .method_not_allowed_fallback(unknown_method)
        .layer(middleware::from_fn_with_state(app.clone(), admit_routed))
        .with_state(app.clone());
    let app = Some(app);
    Api { app, router }
}

async fn admit_routed(State(app): AppState, mut request: Request, next: Next) -> Response {
    let matched = request.extensions().get::<MatchedPath>().cloned();
    let route = matched.as_ref().map_or(UNKNOWN_ROUTE, MatchedPath::as_str);
    let (admission, refusal) = Admission::begin(&app, route, &mut request).await;
    admission.finish(match refusal {
        Some(response) => response,
        None => next.run(request).await,
    })
}

async fn unknown_route(uri: Uri) -> Response {
    if !uri.path().starts_with("/v1/") {
        return classic::not_found();
    }
    let error = match uri.path() {
        "/v1/keys/" => Code::BadRequest.error("the key is empty; to list keys, get /v1/keys"),
        _ => Code::NotFound.error("no such route; see /openapi.json"),
    };
    ErrorBody::from(error).into_response()
}

async fn unknown_method(method: Method, uri: Uri) -> Response {
    if !uri.path().starts_with("/v1/") {
        return classic::not_found();
    }
    let message = format!("this route does not support {method}; see the Allow header");
    ErrorBody::from(Code::MethodNotAllowed.error(message)).into_response()
}
