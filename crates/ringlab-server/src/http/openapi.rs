//! The parts of the OpenAPI document that are common to all routes.

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::openapi::{self, Content, Ref, ResponseBuilder};
use utoipa::{OpenApi, ToSchema};
use utoipa_axum::routes;

use super::classic::ClassicError;
use super::{AppState, Routes};
use crate::api_error::ErrorBody;

#[derive(OpenApi)]
#[openapi(
    info(title = "Ringlab"),
    components(schemas(ErrorBody, ClassicError)),
    security((), ("token" = [])),
)]
struct Base;

/// Arbitrary bytes.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
pub(super) struct Binary(());

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(get_openapi))
}

pub(super) fn base() -> openapi::OpenApi {
    let mut document = Base::openapi();
    let bearer = SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer));
    document
        .components
        .get_or_insert_default()
        .add_security_scheme("token", bearer);
    document
}

/// Adds the error response to every operation, and removes axum's wildcard syntax from the paths.
pub(super) fn finish(mut document: openapi::OpenApi) -> openapi::OpenApi {
    for (path, mut item) in std::mem::take(&mut document.paths.paths) {
        let operations = [
            &mut item.get,
            &mut item.head,
            &mut item.put,
            &mut item.post,
            &mut item.patch,
            &mut item.delete,
        ];
        for operation in operations.into_iter().flatten() {
            let is_classic = operation.tags.iter().flatten().any(|tag| tag == "classic");
            let schema = if is_classic {
                ClassicError::name()
            } else {
                ErrorBody::name()
            };
            let content = Content::new(Some(Ref::from_schema_name(schema)));
            let error = ResponseBuilder::new()
                .description("An error")
                .content("application/json", content);
            operation
                .responses
                .responses
                .insert("default".to_owned(), error.into());
        }
        document.paths.paths.insert(path.replace('*', ""), item);
    }
    document
}

/// Get this document
#[utoipa::path(
    get, path = "/openapi.json", tag = "operations",
    responses((status = 200, description = "An OpenAPI 3.1 document", body = Object)),
)]
async fn get_openapi(State(app): AppState) -> Response {
    Json(&app.openapi).into_response()
}
