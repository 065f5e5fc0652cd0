//! The errors that clients see.

use axum::Json;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Maximum length of a message, which may quote the client's input.
const MESSAGE_BYTES_MAX: usize = 2048;

pub(crate) type ApiResult<T> = Result<T, ApiError>;

/// The body of an error response.
#[derive(Serialize, ToSchema)]
pub(crate) struct ErrorBody {
    error: ApiError,
}

/// The reason that a request failed.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub(crate) struct ApiError {
    pub(crate) code: Code,
    /// An explanation for people. Its wording may change.
    pub(crate) message: String,
    /// Whether the request may have taken effect, or still may. If false, it is safe to repeat.
    pub(crate) may_be_stored: bool,
}

/// The kind of an error. More kinds may be added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Code {
    BadRequest,
    Unauthorized,
    Forbidden,
    NotFound,
    MethodNotAllowed,
    RequestTimeout,
    Conflict,
    TooManySiblings,
    ChangeBlocked,
    PreconditionFailed,
    TooLarge,
    KeyTooLong,
    Internal,
    Unsupported,
    Unavailable,
    Overloaded,
    QuorumUnreachable,
    Timeout,
    DiskFull,
}

impl Code {
    /// Creates an error for a request that had no effect.
    pub(crate) fn error(self, message: impl ToString) -> ApiError {
        let mut message = message.to_string();
        message.truncate(message.floor_char_boundary(MESSAGE_BYTES_MAX));
        ApiError {
            code: self,
            message,
            may_be_stored: false,
        }
    }

    pub(crate) fn status(self) -> StatusCode {
        match self {
            Self::BadRequest => StatusCode::BAD_REQUEST,
            Self::Unauthorized => StatusCode::UNAUTHORIZED,
            Self::Forbidden => StatusCode::FORBIDDEN,
            Self::NotFound => StatusCode::NOT_FOUND,
            Self::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Self::RequestTimeout => StatusCode::REQUEST_TIMEOUT,
            Self::Conflict | Self::TooManySiblings | Self::ChangeBlocked => StatusCode::CONFLICT,
            Self::PreconditionFailed => StatusCode::PRECONDITION_FAILED,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::KeyTooLong => StatusCode::URI_TOO_LONG,
            Self::Internal => StatusCode::INTERNAL_SERVER_ERROR,
            Self::Unsupported => StatusCode::NOT_IMPLEMENTED,
            Self::Unavailable | Self::Overloaded | Self::QuorumUnreachable => {
                StatusCode::SERVICE_UNAVAILABLE
            }
            Self::Timeout => StatusCode::GATEWAY_TIMEOUT,
            Self::DiskFull => StatusCode::INSUFFICIENT_STORAGE,
        }
    }

    /// Returns whether the same request may succeed shortly.
    pub(crate) fn is_transient(self) -> bool {
        self.status() == StatusCode::SERVICE_UNAVAILABLE
    }
}

impl ApiError {
    pub(crate) fn bad_request(message: impl ToString) -> Self {
        Code::BadRequest.error(message)
    }

    /// Marks the request as one that may have taken effect.
    pub(crate) fn uncertain_if(mut self, condition: bool) -> Self {
        self.may_be_stored |= condition;
        self
    }

    pub(crate) fn into_json(self) -> String {
        serde_json::json!(ErrorBody { error: self }).to_string()
    }
}

impl From<ApiError> for ringlab_client::ApiError {
    fn from(error: ApiError) -> Self {
        let code = serde_json::json!(error.code);
        Self {
            may_be_stored: error.may_be_stored,
            ..Self::new(code.as_str().unwrap_or_default(), error.message)
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let code = self.code;
        let mut response = (code.status(), Json(ErrorBody { error: self })).into_response();
        let headers = response.headers_mut();
        if code == Code::Unauthorized {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        } else if code.is_transient() {
            headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}
