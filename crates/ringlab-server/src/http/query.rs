//! Query strings and forms. Their values are bytes, because a key prefix need not be UTF-8.

use std::ops::RangeInclusive;

use axum::http::Uri;
use ringlab_core::internal::api::Quorum;
use utoipa::IntoParams;

use super::encoding::unescape;
use crate::http_error::{ApiError, ApiResult};

pub(super) struct Query<'a>(&'a str);

/// Per-request overrides of the cluster's R and W.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct QuorumParams {
    /// Replicas that must answer a read, from 1 to N.
    #[param(minimum = 1)]
    r: Option<u32>,
    /// Replicas that must store a write, from 1 to N.
    #[param(minimum = 1)]
    w: Option<u32>,
}

impl<'a> Query<'a> {
    /// Accepts only the `known` parameters, so that a misspelled `dry_run` changes nothing.
    pub(super) fn parse(uri: &'a Uri, known: &[&str]) -> ApiResult<Self> {
        let query = Self(uri.query().unwrap_or_default());
        for (index, (name, _)) in query.pairs().enumerate() {
            if !known.contains(&name) {
                let message = format!("unknown parameter {name:?}; this route takes {known:?}");
                return Err(ApiError::bad_request(message));
            }
            if query
                .pairs()
                .take(index)
                .any(|(earlier, _)| earlier == name)
            {
                return Err(ApiError::bad_request(format!("`{name}` is given twice")));
            }
        }
        Ok(query)
    }

    pub(super) fn from_form(form: &'a str) -> Self {
        Self(form)
    }

    fn pairs(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let pairs = (!self.0.is_empty()).then(|| self.0.split('&'));
        let pairs = pairs.into_iter().flatten().filter(|pair| !pair.is_empty());
        pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")))
    }

    /// Returns a value without decoding it.
    pub(super) fn raw(&self, name: &str) -> Option<&'a str> {
        self.pairs()
            .find_map(|(given, value)| (given == name).then_some(value))
    }

    pub(super) fn bytes(&self, name: &str) -> ApiResult<Option<Vec<u8>>> {
        self.raw(name)
            .map(|value| unescape(&value.replace('+', " ")))
            .transpose()
    }

    pub(super) fn number(&self, name: &str, range: RangeInclusive<u32>) -> ApiResult<Option<u32>> {
        match self.raw(name).map(str::parse) {
            None => Ok(None),
            Some(Ok(number)) if range.contains(&number) => Ok(Some(number)),
            Some(_) => Err(ApiError::out_of_range(name, range)),
        }
    }

    pub(super) fn millis(&self, name: &str) -> ApiResult<Option<u64>> {
        let invalid = |_| ApiError::bad_request(format!("`{name}` must be whole milliseconds"));
        self.raw(name).map(str::parse).transpose().map_err(invalid)
    }

    pub(super) fn flag(&self, name: &str) -> ApiResult<bool> {
        match self.raw(name) {
            None | Some("false") => Ok(false),
            Some("" | "true") => Ok(true),
            Some(_) => Err(ApiError::bad_request(format!(
                "`{name}` must be true or false"
            ))),
        }
    }

    pub(super) fn quorum(&self) -> ApiResult<Quorum> {
        let params = QuorumParams {
            r: self.number("r", Quorum::RANGE)?,
            w: self.number("w", Quorum::RANGE)?,
        };
        Quorum::new(params.r, params.w)
    }
}
