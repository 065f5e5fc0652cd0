//! Applies access control and conditions to every request, and records its outcome.

use std::time::Instant;

use axum::extract::Request;
use axum::http::{HeaderValue, Method, header};
use axum::response::{IntoResponse, Response};
use ringlab_core::internal::api::Conditions;

use super::{App, conditions, duplicates, keys};
use crate::access::Permission;
use crate::http_error::ErrorBody;

/// A request in progress.
pub(super) struct Admission<'a> {
    app: &'a App,
    route: &'a str,
    method: Method,
    started: Instant,
    /// The conditions of a read, which apply to its response.
    conditions: Option<Conditions>,
    /// The id of a write that another process may have got too.
    shared_id: Option<HeaderValue>,
}

impl<'a> Admission<'a> {
    /// Checks a request for `route`. If it must not run, also returns the response to finish it with.
    pub(super) async fn begin(
        app: &'a App,
        route: &'a str,
        request: &mut Request,
    ) -> (Self, Option<Response>) {
        let mut admission = Self {
            app,
            route,
            method: request.method().clone(),
            started: Instant::now(),
            conditions: None,
            shared_id: None,
        };
        if route == keys::ROUTE {
            app.scheduler.note_single_request(admission.started);
        }
        let mut refusal = admission.check(request);
        if let Some(id) = admission.shared_id.take().filter(|_| refusal.is_none()) {
            let checked = duplicates::check_other_processes(&app.store, id).await;
            refusal = checked.err().map(|it| ErrorBody::from(it).into_response());
        }
        (admission, refusal)
    }

    fn check(&mut self, request: &mut Request) -> Option<Response> {
        let mut permission = self
            .app
            .access
            .check(&self.method, self.route, request.headers());
        // Only writers may add ids, which push older ones out.
        if matches!(permission, Ok(Permission::Full)) && !self.method.is_safe() {
            permission = self
                .app
                .recent_requests
                .check(request.headers())
                .and(permission);
            self.shared_id = duplicates::id_from_browser(request);
        }
        match permission {
            Ok(Permission::Full) => {}
            Ok(permission) => drop(request.extensions_mut().insert(permission)),
            Err(error) => return Some(ErrorBody::from(error).into_response()),
        }
        let conditions = conditions::of(self.route, request)?;
        if conditions::is_read(&self.method) {
            self.conditions = Some(conditions);
            return None;
        }
        conditions::refuse_change(&conditions, self.route)
    }

    pub(super) fn finish(self, mut response: Response) -> Response {
        let (method, route) = (&self.method, self.route);
        if let Some(conditions) = &self.conditions {
            response = conditions::apply_to_read(conditions, route, response);
        }
        let no_sniffing = HeaderValue::from_static("nosniff");
        response
            .headers_mut()
            .insert(header::X_CONTENT_TYPE_OPTIONS, no_sniffing);
        let (status, elapsed) = (response.status().as_u16(), self.started.elapsed());
        tracing::debug!(%method, route, status, ?elapsed, "request");
        self.app.metrics.record(method, route, status, elapsed);
        response
    }
}
