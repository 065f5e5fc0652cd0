//! Applies `If-Match` and `If-None-Match` to every route, as in RFC 9110, section 13.
//!
//! No resource has a modification date, so the conditions on dates are ignored, as that section asks.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use ringlab::store::api::{Conditions, Evaluation};

use super::{UNKNOWN_ROUTE, classic, keys};
use crate::api_error::{Code, ErrorBody};

pub(super) fn parse(headers: &HeaderMap) -> Conditions {
    let list = |name: HeaderName| {
        let lines = headers.get_all(name).iter();
        let lines = lines.map(|line| String::from_utf8_lossy(line.as_bytes()).into_owned());
        lines.reduce(|list, line| list + "," + &line)
    };
    Conditions {
        if_match: list(header::IF_MATCH),
        if_none_match: list(header::IF_NONE_MATCH),
    }
}

/// Runs a request for `route` unless its conditions are false.
pub(crate) async fn run<F: Future<Output = Response>>(
    route: &str,
    request: Request,
    handler: impl FnOnce(Request) -> F,
) -> Response {
    let conditions = parse(request.headers());
    let method = request.method();
    let applies = !conditions.is_empty() && route != UNKNOWN_ROUTE && !writes_key(method, route);
    let is_read = matches!(*method, Method::GET | Method::HEAD);
    // Of the other resources that can be changed, only the settings can also be read.
    let holds = || conditions.evaluate(route == "/v1/admin/settings", None) == Evaluation::Holds;
    if applies && !is_read && !holds() {
        return failed(route);
    }
    let response = handler(request).await;
    if applies && is_read {
        return apply_to_read(&conditions, route, response);
    }
    response
}

/// Returns whether the route passes the conditions to the store, which checks them atomically.
fn writes_key(method: &Method, route: &str) -> bool {
    match route {
        keys::ROUTE => matches!(*method, Method::PUT | Method::DELETE),
        "/v1/keys" | "/client/put/{key}" | "/coordinator/{key}" => method == Method::POST,
        _ => false,
    }
}

fn apply_to_read(conditions: &Conditions, route: &str, mut response: Response) -> Response {
    // Conditions apply only to a request that would otherwise succeed.
    if !response.status().is_success() {
        return response;
    }
    let etag = response.headers().get(header::ETAG);
    match conditions.evaluate(true, etag.and_then(|etag| etag.to_str().ok())) {
        Evaluation::Holds => response,
        Evaluation::MatchFailed => failed(route),
        Evaluation::NoneMatchFailed => {
            *response.status_mut() = StatusCode::NOT_MODIFIED;
            *response.body_mut() = Body::empty();
            for name in [
                header::CONTENT_TYPE,
                header::CONTENT_LENGTH,
                header::CONTENT_ENCODING,
            ] {
                response.headers_mut().remove(name);
            }
            response
        }
    }
}

fn failed(route: &str) -> Response {
    let error = Code::PreconditionFailed
        .error("the resource does not meet If-Match or If-None-Match; omit the header");
    if route.starts_with("/client/") || route.starts_with("/coordinator/") {
        return classic::ClassicError::from(error).into_response();
    }
    ErrorBody::from(error).into_response()
}
