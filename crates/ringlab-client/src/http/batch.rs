//! Sends a batch as its JSON document has it.

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_core::kv::{Code, Outcome};

use super::{Client, Method, Quorum, StatusCode, decode_key, unreadable};
use crate::exchange::{self, encode_key};
use crate::{ApiError, Batch, BatchResults, Operation, OperationKind, OperationResult};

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
        let Some(exchange) = exchange::write(&put, body.into(), quorum) else {
            return Ok(None);
        };
        match self.exchange(&exchange).and_then(Outcome::into_written) {
            Ok(written) => Ok(Some(OperationResult {
                status: StatusCode::NO_CONTENT.as_u16(),
                context: written.context,
                etag: written.etag,
                ..OperationResult::default()
            })),
            Err(error) if error.code() == Code::PreconditionFailed => {
                Ok(Some(failed(StatusCode::PRECONDITION_FAILED, error.into())))
            }
            Err(error) if error.may_be_stored() => Err(error.into()),
            // The put had no effect, so a batch can try it, and gives the failure its status.
            Err(_) => Ok(None),
        }
    }

    /// Sends a batch in one request.
    fn post_batch(&self, batch: &Batch, quorum: Quorum) -> Result<Vec<OperationResult>, ApiError> {
        let writes = batch
            .operations
            .iter()
            .any(|one| one.op != OperationKind::Get);
        let mut request = self
            .request(Method::POST, "/v1/batch")
            .query("r", quorum.r)
            .query("w", quorum.w);
        request.is_write = writes;
        let BatchResults { results } = request.json(batch).fetch()?;
        if results.len() != batch.operations.len() {
            return Err(ApiError {
                may_be_stored: writes,
                ..unreadable("it does not have one result per operation")
            });
        }
        Ok(results)
    }
}

/// Returns the indexes of the gets that did not fit in a response, and of the later operations on
/// their keys.
fn deferred(operations: &[Operation], results: &[OperationResult]) -> Vec<usize> {
    exchange::repeatable(
        &Vec::from_iter(0..operations.len()),
        |index| decode_key(operations[index].key.as_bytes()).ok(),
        |index| {
            results[index]
                .error
                .as_ref()
                .is_some_and(|error| !error.may_be_stored)
        },
        |index| {
            operations[index].op == OperationKind::Get
                && results[index].status == StatusCode::PAYLOAD_TOO_LARGE
        },
    )
}

fn failed(status: StatusCode, error: ApiError) -> OperationResult {
    OperationResult {
        status: status.as_u16(),
        error: Some(error),
        ..OperationResult::default()
    }
}
