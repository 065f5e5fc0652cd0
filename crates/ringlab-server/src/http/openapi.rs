//! The parts of the OpenAPI document that are common to all routes.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use ringlab_core::internal::envelope::DEFAULT_TYPE;
use utoipa::openapi::path::Operation;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::openapi::{self, Components, Content, Ref, RefOr, ResponseBuilder, Schema};
use utoipa::{OpenApi, PartialSchema, ToSchema};
use utoipa_axum::routes;

use super::classic::ClassicError;
use super::{AppState, Routes};
use crate::http_error::ErrorBody;

/// Media types of the API that client generators do not know. They would leave such a body out.
const UNCOMMON_TYPES: [&str; 2] = ["application/x-ndjson", "application/openmetrics-text"];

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

/// Adds what all operations share, and removes axum's wildcard syntax from the paths.
pub(super) fn finish(mut document: openapi::OpenApi) -> openapi::OpenApi {
    for (path, mut item) in std::mem::take(&mut document.paths.paths) {
        let operations = [
            &mut item.get,
            &mut item.put,
            &mut item.post,
            &mut item.patch,
            &mut item.delete,
        ];
        for operation in operations.into_iter().flatten() {
            offer_bytes(operation);
            add_error(operation);
        }
        if let Some(head) = &mut item.head {
            let error = ResponseBuilder::new().description("An error, without a body");
            head.responses
                .responses
                .insert("default".to_owned(), error.into());
        }
        document.paths.paths.insert(path.replace('*', ""), item);
    }
    name_variants(document.components.get_or_insert_default());
    document
}

fn add_error(operation: &mut Operation) {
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
    let responses = &mut operation.responses.responses;
    responses.insert("default".to_owned(), error.into());
}

/// Also describes each body of an uncommon media type as plain bytes.
fn offer_bytes(operation: &mut Operation) {
    let is_uncommon = |media_type: &String| UNCOMMON_TYPES.contains(&media_type.as_str());
    let bytes = || {
        [(
            DEFAULT_TYPE.to_owned(),
            Content::new(Some(Binary::schema())).into(),
        )]
    };
    if let Some(RefOr::T(body)) = &mut operation.request_body
        && body.content.keys().any(is_uncommon)
    {
        body.content.extend(bytes());
    }
    if let Some(RefOr::T(response)) = operation.responses.responses.get_mut("200")
        && response.content.keys().any(is_uncommon)
    {
        response.content.extend(bytes());
    }
}

/// Moves each variant of a tagged enum into a schema of its own, because openapi-python-client
/// cannot resolve an `allOf` that is written inside a `oneOf`.
fn name_variants(components: &mut Components) {
    let mut variants = BTreeMap::new();
    for (name, schema) in &mut components.schemas {
        let RefOr::T(Schema::OneOf(union)) = schema else {
            continue;
        };
        for (index, variant) in union.items.iter_mut().enumerate() {
            if matches!(variant, RefOr::T(Schema::AllOf(_))) {
                let name = format!("{name}Variant{index}");
                let reference = Ref::from_schema_name(&name).into();
                variants.insert(name, std::mem::replace(variant, reference));
            }
        }
    }
    components.schemas.append(&mut variants);
}

/// Get this document
#[utoipa::path(
    get, path = "/openapi.json", tag = "operations",
    responses((status = 200, description = "An OpenAPI 3.1 document", body = Object)),
)]
async fn get_openapi(State(app): AppState) -> Response {
    Json(&app.openapi).into_response()
}
