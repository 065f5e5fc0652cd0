//! The errors of requests, which the core defines, and their form between processes.

pub(crate) use ringlab_core::internal::api::{ApiResult, Remedy};
pub(crate) use ringlab_core::kv::Code;
pub(crate) use ringlab_core::store::ApiError;

/// Encodes an error for a peer, as the HTTP API does for a client.
pub(crate) fn to_json(error: &ApiError) -> String {
    let json = ringlab_client::ApiError {
        code: error.code.name().to_owned(),
        message: error.to_string(),
        may_be_stored: error.may_be_stored,
    };
    serde_json::json!(json).to_string()
}

/// Inverts [`to_json`]. Returns `None` if the text is malformed or its code is unknown.
pub(crate) fn from_json(text: &str) -> Option<ApiError> {
    let json: ringlab_client::ApiError = serde_json::from_str(text).ok()?;
    let code = Code::ALL.iter().find(|code| code.name() == json.code)?;
    Some(code.error(json.message).uncertain_if(json.may_be_stored))
}
