//! Applies `If-Match` and `If-None-Match` to every route, as in RFC 9110, section 13.
//!
//! No resource has a modification date, so the conditions on dates are ignored, as that section asks.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use ringlab_core::internal::api::{Conditions, Evaluation};

use super::{UNKNOWN_ROUTE, classic, keys};
use crate::http_error::{Code, ErrorBody};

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

/// Returns the conditions of a request for `route`, unless it has none or the store checks them.
pub(crate) fn of(route: &str, request: &Request) -> Option<Conditions> {
    if route == UNKNOWN_ROUTE || writes_key(request.method(), route) {
        return None;
    }
    Some(parse(request.headers())).filter(|conditions| !conditions.is_empty())
}

pub(super) fn is_read(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD)
}

/// Returns the response to a request that is not a read, if its conditions are false.
pub(super) fn refuse_change(conditions: &Conditions, route: &str) -> Option<Response> {
    // Of the other resources that can be changed, only the settings can also be read.
    let evaluation = conditions.evaluate(route == "/v1/admin/settings", None);
    (evaluation != Evaluation::Holds).then(|| failed(route))
}

/// Returns whether the route passes the conditions to the store, which checks them atomically.
fn writes_key(method: &Method, route: &str) -> bool {
    match route {
        keys::ROUTE => matches!(*method, Method::PUT | Method::DELETE),
        "/v1/keys" | "/client/put/{key}" | "/coordinator/{key}" => method == Method::POST,
        _ => false,
    }
}

pub(crate) fn apply_to_read(
    conditions: &Conditions,
    route: &str,
    mut response: Response,
) -> Response {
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
