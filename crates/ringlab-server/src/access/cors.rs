//! Cross-origin resource sharing (CORS), which lets pages of the configured origins use keys.
//!
//! It covers no other route, so such a page cannot administer even a server without tokens.

use axum::http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use axum::response::{IntoResponse, Response};

const METHODS: &str = "GET, HEAD, PUT, DELETE, POST";
const EXPOSED_HEADERS: &str =
    "ETag, Ringlab-ETag, Ringlab-Context, Ringlab-Expires-At, Retry-After";
/// How long a browser may reuse a preflight. The origin of each request is checked regardless.
const PREFLIGHT_SECONDS: &str = "7200";

pub(crate) struct Cors {
    /// Exact origins, or `*`.
    origins: Vec<String>,
}

/// The CORS headers for the response to one request.
pub(crate) struct Grant {
    /// The request's origin, if it is allowed.
    origin: Option<HeaderValue>,
}

impl Cors {
    pub(super) fn new(origins: &[String]) -> Self {
        Self {
            origins: origins.to_vec(),
        }
    }

    /// Returns whether a page of `origin` may use `route`, which is a pattern or a path.
    pub(super) fn allows(&self, origin: &[u8], route: &str) -> bool {
        let matches =
            |allowed: &String| allowed == "*" || allowed.as_bytes().eq_ignore_ascii_case(origin);
        is_key_route(route) && self.origins.iter().any(matches)
    }

    /// Returns `None` if no origin may use the request's route.
    pub(crate) fn grant<B>(&self, request: &Request<B>) -> Option<Grant> {
        let path = request.uri().path();
        (!self.origins.is_empty() && is_key_route(path)).then(|| {
            let origin = request.headers().get(header::ORIGIN);
            let allowed = origin.filter(|origin| self.allows(origin.as_bytes(), path));
            Grant {
                origin: allowed.cloned(),
            }
        })
    }
}

impl Grant {
    /// Answers the request if it is the preflight of an allowed origin. A browser sends no token
    /// with it.
    pub(crate) fn preflight<B>(&self, request: &Request<B>) -> Option<Response> {
        let headers = request.headers();
        let is_preflight = request.method() == Method::OPTIONS
            && headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
        (is_preflight && self.origin.is_some()).then(|| {
            let fixed = [
                (header::ACCESS_CONTROL_ALLOW_METHODS, METHODS),
                (header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_SECONDS),
            ];
            // Any header is allowed, because tracing libraries add their own to every request.
            let requested = headers.get(header::ACCESS_CONTROL_REQUEST_HEADERS).cloned();
            let allowed = requested.map(|names| [(header::ACCESS_CONTROL_ALLOW_HEADERS, names)]);
            (StatusCode::NO_CONTENT, fixed, allowed, ()).into_response()
        })
    }

    pub(crate) fn apply(self, headers: &mut HeaderMap) {
        // Also without an allowed origin, so that a cache does not serve this response to one.
        headers.append(header::VARY, HeaderValue::from_static("Origin"));
        if let Some(origin) = self.origin {
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
            let exposed = HeaderValue::from_static(EXPOSED_HEADERS);
            headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, exposed);
        }
    }
}

/// Returns whether a pattern or a path belongs to a route that reads or writes keys.
pub(super) fn is_key_route(route: &str) -> bool {
    matches!(
        route,
        "/v1/keys" | "/v1/batch" | "/v1/increment" | "/v1/touch" | "/v1/watch"
    ) || route.starts_with("/v1/keys/")
}
