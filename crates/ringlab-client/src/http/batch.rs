//! Builds and sends batches.

use base64::prelude::{BASE64_STANDARD, Engine};

use super::{Client, Method, Quorum, WriteOptions, encode_key, failure, read_json};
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
    /// Sends a batch in one request, and returns a result for each operation, in order.
    ///
    /// A batch is not atomic: each result has its own [`error`](OperationResult::error).
    ///
    /// # Errors
    ///
    /// Fails if the server does not answer, or refuses the whole batch, for example because it
    /// exceeds [`Batch::OPERATIONS_MAX`] or [`Batch::BYTES_MAX`].
    pub fn batch(&self, batch: &Batch, quorum: Quorum) -> Result<Vec<OperationResult>, ApiError> {
        let operations = &batch.operations;
        let writes = operations.iter().any(|one| one.op != OperationKind::Get);
        let request = self.request(Method::POST, "/v1/batch").quorum(quorum);
        let response = request.json(batch).send().map_err(|error| ApiError {
            may_be_stored: writes && error.may_be_stored,
            ..error
        })?;
        let results = read_json(response).and_then(|BatchResults { results }| {
            if results.len() == operations.len() {
                return Ok(results);
            }
            let problem = "the response does not have one result per operation";
            Err(failure(problem, "check that --url is a Ringlab server"))
        });
        results.map_err(|error| ApiError {
            may_be_stored: writes,
            ..error
        })
    }
}
