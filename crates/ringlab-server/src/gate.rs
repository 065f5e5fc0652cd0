//! Answers requests while the store starts or stops, and otherwise passes them to the router.
//! The headers for CORS and caches are added here, so that the refusals have them too.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{HeaderValue, Method, Request, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use hyper::body::Incoming;
use ringlab_db::internal::cluster::RequestGate;
use tokio::sync::watch;

use crate::Config;
use crate::access::Access;
use crate::http::Api;
use crate::http_error::{ApiResult, Code, ErrorBody};

const STOPPING: &str = "this process is shutting down; use another node";

#[derive(Clone)]
pub(crate) struct Gate {
    phase: watch::Sender<Phase>,
    access: Arc<Access>,
    is_gateway: bool,
}

#[derive(Clone)]
enum Phase {
    /// The store is about to open, so requests wait for it.
    Starting,
    /// The process waits for this, which may take any time.
    Waiting(String),
    Open(Arc<Api>),
    /// Requests are served, but load balancers are told to send no more.
    Draining(Arc<Api>),
}

impl Gate {
    pub(crate) fn new(config: &Config) -> Self {
        Self {
            phase: watch::Sender::new(Phase::Starting),
            access: Arc::new(Access::new(config)),
            is_gateway: config.backend.is_some(),
        }
    }

    pub(crate) fn open(&self, api: Api) {
        self.phase.send_replace(Phase::Open(api.into()));
    }

    pub(crate) fn drain(&self) {
        self.phase.send_modify(|phase| {
            *phase = match phase {
                Phase::Open(api) | Phase::Draining(api) => Phase::Draining(api.clone()),
                _ => Phase::Waiting(STOPPING.to_owned()),
            };
        });
    }

    pub(crate) fn has_read_token<B>(&self, request: &Request<B>) -> bool {
        self.access.has_read_token(request.headers())
    }

    /// Returns whether the request may write, and wait for seconds before it does.
    pub(crate) fn may_hold_back<B>(&self, request: &Request<B>) -> bool {
        self.is_gateway && !request.method().is_safe() && request.uri().path() != "/v1/watch"
    }

    /// `admission` is the error of a request that the listener has no room for.
    pub(crate) async fn call(
        &self,
        mut request: Request<Incoming>,
        admission: ApiResult<()>,
    ) -> Response {
        redirect_health_check(&mut request);
        let grant = self.access.cors.grant(&request);
        let mut response = match grant.as_ref().and_then(|grant| grant.preflight(&request)) {
            Some(response) => {
                let site = self
                    .access
                    .check_site(request.uri().path(), request.headers());
                site.map_or_else(
                    |error| ErrorBody::from(error).into_response(),
                    |()| response,
                )
            }
            None => match admission {
                Ok(()) => self.dispatch(request).await,
                Err(error) => {
                    ([(header::CONNECTION, "close")], ErrorBody::from(error)).into_response()
                }
            },
        };
        // The router gives the empty body of a `HEAD` a length, which a 304 may not have.
        if response.status() == StatusCode::NOT_MODIFIED {
            response.headers_mut().remove(header::CONTENT_LENGTH);
        }
        if let Some(grant) = grant {
            grant.apply(response.headers_mut());
        }
        // Some proxies cache any response that does not forbid it.
        let caching = response.headers_mut().entry(header::CACHE_CONTROL);
        caching.or_insert(HeaderValue::from_static("no-store"));
        response
    }

    async fn dispatch(&self, request: Request<Incoming>) -> Response {
        let path = request.uri().path();
        let is_readiness = matches!(path, "/readyz" | "/readyz/node" | "/readyz/any");
        let mut phase = self.phase.borrow().clone();
        // A gateway that is about to refuse its Valkey must not look healthy meanwhile.
        if matches!(phase, Phase::Starting) && (path != "/healthz" || self.is_gateway) {
            phase = Box::pin(self.started()).await;
        }
        let is_draining = matches!(phase, Phase::Draining(_));
        let reason = match phase {
            Phase::Open(api) | Phase::Draining(api) if !(is_draining && is_readiness) => {
                let mut response = api.call(request.map(Body::new)).await;
                if is_draining {
                    let close = HeaderValue::from_static("close");
                    response.headers_mut().insert(header::CONNECTION, close);
                }
                return response;
            }
            Phase::Draining(_) => STOPPING.to_owned(),
            // The reason names addresses and files, and the readiness routes need no token.
            Phase::Waiting(reason) if !is_readiness || self.has_access(&request) => reason,
            _ => "this process is waiting for its cluster; its log says why".to_owned(),
        };
        let error = match self.access.check(request.method(), path, request.headers()) {
            Err(error) => error,
            Ok(_) if path == "/healthz" => return "ok".into_response(),
            Ok(_) => Code::Unavailable.error(reason),
        };
        ErrorBody::from(error).into_response()
    }

    /// Returns whether the sender may read keys, and so could learn the reason from their routes.
    fn has_access<B>(&self, request: &Request<B>) -> bool {
        let headers = request.headers();
        self.access.check(&Method::GET, "/v1/keys", headers).is_ok()
    }

    async fn started(&self) -> Phase {
        let mut phases = self.phase.subscribe();
        let next = phases.wait_for(|phase| !matches!(phase, Phase::Starting));
        next.await.map_or(Phase::Starting, |next| next.clone())
    }
}

impl RequestGate for Gate {
    fn hold(&self) {
        self.phase.send_replace(Phase::Starting);
    }

    /// Also logs `reason`, if it is new.
    fn refuse(&self, reason: String) {
        let previous = self.phase.send_replace(Phase::Waiting(reason.clone()));
        if !matches!(previous, Phase::Waiting(logged) if logged == reason) {
            tracing::warn!("{reason}");
        }
    }
}

/// Turns a load balancer's `OPTIONS` into the `GET` of a health route. HAProxy checks with that method,
/// and by default asks for `/`.
fn redirect_health_check<B>(request: &mut Request<B>) {
    if request.method() != Method::OPTIONS {
        return;
    }
    match request.uri().path() {
        "/healthz" | "/readyz" | "/readyz/node" | "/readyz/any" => {}
        "/" | "*" => *request.uri_mut() = Uri::from_static("/readyz/any"),
        _ => return,
    }
    *request.method_mut() = Method::GET;
}
