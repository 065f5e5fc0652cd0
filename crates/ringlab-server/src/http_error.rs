//! The core's API errors as JSON and as HTTP responses.

use axum::Json;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
pub(crate) use ringlab_core::internal::api::ApiResult;
pub(crate) use ringlab_core::kv::Code;
pub(crate) use ringlab_core::store::ApiError;
use serde::{Serialize, Serializer};
use utoipa::openapi::{ObjectBuilder, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

/// The result of a route.
pub(crate) type HttpResult<T> = Result<T, ErrorBody>;

/// The body of an error response.
#[derive(Serialize, ToSchema)]
pub(crate) struct ErrorBody {
    error: ErrorJson,
}

/// The reason that a request failed.
#[derive(Serialize, ToSchema)]
#[schema(as = ApiError)]
pub(crate) struct ErrorJson {
    code: CodeJson,
    /// An explanation for people. Its wording may change.
    message: String,
    /// Whether the request may have taken effect, or still may. If false, it is safe to repeat.
    may_be_stored: bool,
}

struct CodeJson(Code);

/// Converts a status that the core chose.
pub(crate) fn status_code(status: u16) -> StatusCode {
    StatusCode::from_u16(status).expect("the core's statuses are valid")
}

impl ErrorBody {
    pub(crate) fn to_json(&self) -> String {
        serde_json::json!(self).to_string()
    }
}

impl From<ApiError> for ErrorBody {
    fn from(error: ApiError) -> Self {
        Self {
            error: error.into(),
        }
    }
}

impl IntoResponse for ErrorBody {
    fn into_response(self) -> Response {
        let CodeJson(code) = self.error.code;
        let mut response = (status_code(code.status()), Json(self)).into_response();
        let headers = response.headers_mut();
        if code == Code::Unauthorized {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        } else if code.status() == 503 {
            headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}

impl From<ApiError> for ErrorJson {
    fn from(error: ApiError) -> Self {
        Self {
            code: CodeJson(error.code),
            message: error.to_string(),
            may_be_stored: error.may_be_stored,
        }
    }
}

impl Serialize for CodeJson {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.name().serialize(serializer)
    }
}

impl PartialSchema for CodeJson {
    fn schema() -> RefOr<Schema> {
        ObjectBuilder::new()
            .schema_type(Type::String)
            .description(Some("The kind of an error. More kinds may be added."))
            .enum_values(Some(Code::ALL.iter().map(|code| code.name())))
            .into()
    }
}

impl ToSchema for CodeJson {
    fn name() -> std::borrow::Cow<'static, str> {
        "Code".into()
    }
}
