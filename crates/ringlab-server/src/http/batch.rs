//! `/v1/batch`: many operations in one request, each with its own outcome.

mod command;

use std::sync::{Mutex, MutexGuard, PoisonError};

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use ringlab_client::{Batch, BatchResults, OperationKind, OperationResult};
use serde::Deserialize;
use serde::de::IgnoredAny;
use tokio::time::Instant;
use utoipa_axum::routes;

use self::command::Command;
use super::access::Permission;
use super::body::Reservation;
use super::conditions::quote;
use super::encoding::{encode_sibling, encoded_bytes, to_json};
use super::keys::json_response;
use super::query::Query;
use super::{App, AppState, Routes};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::Quorum;

/// The memory reserved for each result, apart from its values.
const RESULT_BYTES: usize = 512;

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(run_batch))
}

/// A batch in progress.
struct Run<'a> {
    app: &'a App,
    quorum: Quorum,
    memory: Mutex<Memory>,
}

struct Memory {
    reservation: Reservation,
    /// The size of the request, and of the results without their values.
    base_bytes: usize,
    /// The size of the values in the results so far.
    value_bytes: usize,
    /// Set once a value did not fit, so that the remaining gets read nothing.
    is_full: bool,
}

/// Get, put and delete up to 1,000 keys
///
/// A batch is not atomic: each operation has its own result, and a failed one does not stop the
/// others. Operations on one key run in order. With any status but 200, none has run.
#[utoipa::path(
    post, path = "/v1/batch", tag = "keys", params(Quorum), request_body = Batch,
    responses((status = 200, description = "The result of each operation", body = BatchResults)),
)]
async fn run_batch(State(app): AppState, request: Request) -> ApiResult<Response> {
    let (request, body) = request.into_parts();
    let quorum = Query::parse(&request.uri, &["r", "w"])?.quorum()?;
    let (body, mut reservation) = app.buffers.read_reserved(body, Batch::BYTES_MAX).await?;
    let operations = parse(&body)?.operations;
    let base_bytes = body.len() + operations.len() * RESULT_BYTES;
    drop(body);
    let kinds: Vec<_> = operations.iter().map(|operation| operation.op).collect();
    if kinds.iter().any(|&kind| kind != OperationKind::Get) {
        let permission = request.extensions.get::<Permission>();
        permission.unwrap_or(&Permission::Full).check_write()?;
    }
    // Once an operation has run, nothing may fail the request as a whole.
    app.buffers.grow(&mut reservation, base_bytes)?;
    let run = Run {
        app: &app,
        quorum,
        memory: Mutex::new(Memory {
            reservation,
            base_bytes,
            value_bytes: 0,
            is_full: false,
        }),
    };
    let commands: Vec<_> = operations.into_iter().map(Command::parse).collect();
    let results = run.execute_all(&commands).await;
    for (kind, result) in kinds.into_iter().zip(&results) {
        app.metrics.record_operation(kind, result.status);
    }
    let reservation = std::mem::take(&mut run.memory().reservation);
    let body = reservation.attach(to_json(&BatchResults { results }));
    Ok(json_response(StatusCode::OK, body))
}

fn parse(body: &[u8]) -> ApiResult<Batch> {
    /// Counts the operations without allocating, because each takes far more memory than text.
    #[derive(Deserialize)]
    #[serde(expecting = "an object with `operations`")]
    struct Outline {
        operations: Vec<IgnoredAny>,
    }

    let invalid = |error| ApiError::bad_request(format!("the body is not a valid batch: {error}"));
    let outline: Outline = serde_json::from_slice(body).map_err(invalid)?;
    if outline.operations.len() > Batch::OPERATIONS_MAX {
        return Err(Code::TooLarge.error(format!(
            "the batch has {} operations; split it into batches of at most {}",
            outline.operations.len(),
            Batch::OPERATIONS_MAX
        )));
    }
    serde_json::from_slice(body).map_err(invalid)
}

impl Run<'_> {
    async fn execute_all(&self, commands: &[ApiResult<Command>]) -> Vec<OperationResult> {
        let valid: Vec<&Command> = commands.iter().flatten().collect();
        let keys: Vec<&[u8]> = valid.iter().map(|command| &command.key[..]).collect();
        let deadline = Instant::now() + self.app.batch_time_max;
        let scheduler = &self.app.scheduler;
        let executing = scheduler.run(&keys, Some(deadline), |index| self.execute(valid[index]));
        let mut executed = executing.await.into_iter();
        let results = commands.iter().filter_map(|command| match command {
            Ok(_) => executed.next(),
            Err(error) => Some(Err(error.clone())),
        });
        results
            .map(|result| result.unwrap_or_else(failure))
            .collect()
    }

    async fn execute(&self, command: &Command) -> ApiResult<OperationResult> {
        let Some(write) = command.write(self.quorum) else {
            return self.get(&command.key).await;
        };
        let written = self.app.backend.write(write).await?;
        Ok(OperationResult {
            status: StatusCode::NO_CONTENT.as_u16(),
            context: written.context,
            etag: written.etag.as_deref().map(quote),
            ..OperationResult::default()
        })
    }

    async fn get(&self, key: &[u8]) -> ApiResult<OperationResult> {
        if self.memory().is_full {
            return Err(response_is_full());
        }
        let versions = self.app.backend.read(key, self.quorum).await?;
        self.reserve(encoded_bytes(&versions.objects))?;
        let status = match versions.objects.len() {
            0 => StatusCode::NOT_FOUND,
            1 => StatusCode::OK,
            _ => StatusCode::MULTIPLE_CHOICES,
        };
        Ok(OperationResult {
            status: status.as_u16(),
            context: Some(versions.context),
            etag: versions.etag.as_deref().map(quote),
            siblings: versions.objects.iter().map(encode_sibling).collect(),
            error: None,
        })
    }

    /// Makes room in the response for one key's values. The first key's may have any size, so that
    /// a client that repeats the refused gets always makes progress.
    fn reserve(&self, bytes: usize) -> ApiResult<()> {
        let mut memory = self.memory();
        let value_bytes = memory.value_bytes + bytes;
        if value_bytes > Batch::BYTES_MAX && memory.value_bytes > 0 {
            memory.is_full = true;
            return Err(response_is_full());
        }
        let total = memory.base_bytes + value_bytes;
        self.app.buffers.grow(&mut memory.reservation, total)?;
        memory.value_bytes = value_bytes;
        Ok(())
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn response_is_full() -> ApiError {
    Code::TooLarge.error(format!(
        "the values of this batch exceed the {} bytes of one response; get this key in another batch",
        Batch::BYTES_MAX
    ))
}

fn failure(error: ApiError) -> OperationResult {
    OperationResult {
        status: error.code.status().as_u16(),
        error: Some(error.into()),
        ..OperationResult::default()
    }
}
