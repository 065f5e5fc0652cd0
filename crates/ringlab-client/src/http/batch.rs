//! Builds and sends batches.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};

use super::{
    Client, Method, Quorum, StatusCode, WriteOptions, decode_key, encode_key, failure, read_json,
};
use crate::{ApiError, Batch, BatchResults, Operation, OperationKind, OperationResult};

impl Operation {
    /// Reads a key.
    pub fn get(key: impl AsRef<[u8]>) -> Self {
        Self {
            key: encode_key(key.as_ref()),
            ..Self::default()
        }
    }

    /// Stores a value.
    pub fn put(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Self {
        Self {
            op: OperationKind::Put,
            value: Some(BASE64_STANDARD.encode(value)),
            ..Self::get(key)
        }
    }

    /// Deletes a key.
    pub fn delete(key: impl AsRef<[u8]>) -> Self {
        Self {
            op: OperationKind::Delete,
            ..Self::get(key)
        }
    }

    /// Applies the options of a write, except its quorum, which belongs to the whole batch.
    #[must_use]
    pub fn with(self, options: &WriteOptions) -> Self {
        Self {
            content_type: self.value.as_ref().and(options.content_type.clone()),
            ttl: options.ttl,
            context: options.context.clone(),
            if_match: options.if_match(),
            if_none_match: options.if_none_match(),
            ..self
        }
    }
}

impl Client {
    /// Runs a batch, and returns a result for each operation, in order. What the server defers because
    /// its response is full is sent again.
    ///
    /// A batch is not atomic: each result has its own [`error`](OperationResult::error).
    ///
    /// # Errors
    ///
    /// Fails if the server does not answer, or refuses the whole batch, for example because it
    /// exceeds [`Batch::OPERATIONS_MAX`] or [`Batch::BYTES_MAX`].
    pub fn batch(&self, batch: &Batch, quorum: Quorum) -> Result<Vec<OperationResult>, ApiError> {
        if let [only] = &batch.operations[..]
            && let Some(result) = self.put_if_large(only, quorum)?
        {
            return Ok(vec![result]);
        }
        let mut results = self.post_batch(batch, quorum)?;
        let mut sent = results.len();
        loop {
            let indexes = deferred(&batch.operations, &results);
            if indexes.is_empty() || indexes.len() >= sent {
                return Ok(results);
            }
            sent = indexes.len();
            let operations = indexes
                .iter()
                .map(|&i| batch.operations[i].clone())
                .collect();
            let repeated = self.post_batch(&Batch { operations }, quorum);
            for (position, index) in indexes.into_iter().enumerate() {
                // Failing the call would hide the results that have already arrived.
                results[index] = match &repeated {
                    Ok(repeated) => repeated[position].clone(),
                    Err(error) => failed(StatusCode::SERVICE_UNAVAILABLE, error.clone()),
                };
            }
        }
    }

    /// Sends a put by itself if only its base64 would take it over a proxy's limit.
    fn put_if_large(
        &self,
        put: &Operation,
        quorum: Quorum,
    ) -> Result<Option<OperationResult>, ApiError> {
        let value = put
            .value
            .as_ref()
            .filter(|value| put.op == OperationKind::Put && value.len() > Batch::PROXY_BYTES_MAX);
        let body = value.and_then(|value| BASE64_STANDARD.decode(value).ok());
        let (Some(body), Ok(key)) = (body, decode_key(put.key.as_bytes())) else {
            return Ok(None);
        };
        let put = Operation {
            key: encode_key(&key),
            ..put.clone()
        };
        match self.post_write(&put, &body, quorum) {
            Ok(written) => Ok(written.map(|written| OperationResult {
                status: StatusCode::NO_CONTENT.as_u16(),
                context: written.context,
                etag: written.etag,
                ..OperationResult::default()
            })),
            Err(error) if error.code == ApiError::PRECONDITION_FAILED => {
                Ok(Some(failed(StatusCode::PRECONDITION_FAILED, error)))
            }
            Err(error) if error.may_be_stored => Err(error),
            // The put had no effect, so a batch can try it, and gives the failure its status.
            Err(_) => Ok(None),
        }
    }

    /// Sends a batch in one request.
    pub(super) fn post_batch(
        &self,
        batch: &Batch,
        quorum: Quorum,
    ) -> Result<Vec<OperationResult>, ApiError> {
        let operations = &batch.operations;
        let writes = operations.iter().any(|one| one.op != OperationKind::Get);
        let mut request = self.request(Method::POST, "/v1/batch").quorum(quorum);
        if !writes {
            request = request.read_only();
        }
        let response = request.json(batch).send().map_err(|error| ApiError {
            may_be_stored: writes && error.may_be_stored,
            ..error
        })?;
        let results = read_json(response).and_then(|BatchResults { results }| {
            if results.len() == operations.len() {
                return Ok(results);
            }
            let problem = "the response does not have one result per operation";
            Err(failure(
                problem,
                "check that the URL is that of a Ringlab server",
            ))
        });
        results.map_err(|error| ApiError {
            may_be_stored: writes,
            ..error
        })
    }
}

/// Returns the indexes of the gets that did not fit in a response, and of the later operations on
/// their keys. A key is left out if one of those may have run, so that no write is repeated.
fn deferred(operations: &[Operation], results: &[OperationResult]) -> Vec<usize> {
    let mut by_key = BTreeMap::<_, Vec<usize>>::new();
    for (index, (operation, result)) in operations.iter().zip(results).enumerate() {
        let indexes = by_key
            .entry(decode_key(operation.key.as_bytes()).ok())
            .or_default();
        let is_deferred_get = operation.op == OperationKind::Get
            && result.status == StatusCode::PAYLOAD_TOO_LARGE.as_u16();
        if result
            .error
            .as_ref()
            .is_none_or(|error| error.may_be_stored)
        {
            indexes.clear();
        } else if is_deferred_get || !indexes.is_empty() {
            indexes.push(index);
        }
    }
    let mut indexes: Vec<usize> = by_key.into_values().flatten().collect();
    indexes.sort_unstable();
    indexes
}

fn failed(status: StatusCode, error: ApiError) -> OperationResult {
    OperationResult {
        status: status.as_u16(),
        error: Some(error),
        ..OperationResult::default()
    }
}
