//! `/v1/batch`: many operations in one request, each with its own outcome.

use std::sync::{Mutex, MutexGuard, PoisonError};

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use futures_util::future::{join, join_all};
use ringlab_client::{Batch, BatchResults, OperationKind, OperationResult};
use ringlab_core::internal::api::{Arguments, Operation, Quorum, Reply, Written};
use ringlab_core::internal::batch::{BYTES_MAX, OPERATIONS_MAX, ResponseSize};
use ringlab_core::internal::protocol::RequestKind;
use ringlab_db::internal::backend::{Scheduler, Shard, run_by_shard};
use serde::Deserialize;
use serde::de::IgnoredAny;
use tokio::time::Instant;
use utoipa_axum::routes;

use super::body::{Reservation, User};
use super::encoding::{decode_value, encode_result, from_json, to_json, unescape};
use super::keys::json_response;
use super::query::{Query, QuorumParams};
use super::{App, AppState, Routes};
use crate::http_error::{ApiResult, Code, HttpResult};

/// The memory reserved for each result, apart from its values.
const RESULT_BYTES: usize = 512;
// The client's crate publishes the limits, and does not depend on the core.
const _: () = assert!(Batch::OPERATIONS_MAX == OPERATIONS_MAX && Batch::BYTES_MAX == BYTES_MAX);

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(run_batch))
}

/// A batch in progress.
struct Run<'a> {
    app: &'a App,
    scheduler: &'a Scheduler,
    /// The size of the request, and of the results without their values.
    base_bytes: usize,
    memory: Mutex<Memory>,
}

struct Memory {
    reservation: Reservation,
    values: ResponseSize,
}

/// Get, put and delete up to 1,000 keys
///
/// A batch is not atomic: each operation has its own result, and a failed one does not stop the
/// others. Operations on one key run in order. If a get does not fit in the response, it and the
/// later operations on its key have status 413, and do not run. With any status but 200, none has run.
#[utoipa::path(
    post, path = "/v1/batch", tag = "keys", params(QuorumParams), request_body = Batch,
    responses((status = 200, description = "The result of each operation", body = BatchResults)),
)]
async fn run_batch(State(app): AppState, request: Request) -> HttpResult<Response> {
    let (request, body) = request.into_parts();
    let quorum = Query::parse(&request.uri, &["r", "w"])?.quorum()?;
    let user = User::of(&request);
    let (body, mut reservation) = app.buffers.read_reserved(user, body, BYTES_MAX).await?;
    let operations = parse(&body)?.operations;
    let base_bytes = body.len() + operations.len() * RESULT_BYTES;
    drop(body);
    let kinds: Vec<_> = operations.iter().map(|operation| operation.op).collect();
    let has_writes = kinds.iter().any(|&kind| kind != OperationKind::Get);
    if has_writes {
        user.permission.check_write()?;
    }
    // Once an operation has run, nothing may fail the request as a whole.
    app.buffers.grow(&mut reservation, base_bytes)?;
    let run = Run {
        app: &app,
        scheduler: if user.permission.is_read_only() {
            &app.limits.read_token.scheduler
        } else if has_writes {
            &app.scheduler
        } else {
            app.read_scheduler.as_ref().unwrap_or(&app.scheduler)
        },
        base_bytes,
        memory: Mutex::new(Memory {
            reservation,
            values: ResponseSize::default(),
        }),
    };
    let operations = operations.into_iter().map(|json| decode(json, quorum));
    let results = run.execute_all(&Vec::from_iter(operations)).await;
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

    let outline: Outline = from_json(body, "batch")?;
    if outline.operations.len() > OPERATIONS_MAX {
        return Err(Code::TooLarge.error(format!(
            "the batch has {} operations; split it into batches of at most {}",
            outline.operations.len(),
            OPERATIONS_MAX
        )));
    }
    from_json(body, "batch")
}

fn decode(json: ringlab_client::Operation, quorum: Quorum) -> ApiResult<Operation> {
    let kind = match json.op {
        OperationKind::Get => RequestKind::Get,
        OperationKind::Put => RequestKind::Put,
        OperationKind::Delete => RequestKind::Delete,
    };
    let mut arguments = Arguments::new(kind, unescape(&json.key)?, quorum);
    arguments.value = json.value.as_deref().map(decode_value).transpose()?;
    arguments.content_type = json.content_type;
    arguments.ttl = json.ttl;
    arguments.expires_at_ms = json.expires_at_ms;
    arguments.context = json.context;
    arguments.if_match = json.if_match;
    arguments.if_none_match = json.if_none_match;
    arguments.validate()
}

impl Run<'_> {
    async fn execute_all(&self, operations: &[ApiResult<Operation>]) -> Vec<OperationResult> {
        let valid: Vec<&Operation> = operations.iter().flatten().collect();
        let keys: Vec<&[u8]> = valid.iter().map(|operation| operation.key()).collect();
        let deadline = Instant::now() + self.app.batch_time_max;
        let executing = run_by_shard(&*self.app.backend, &keys, |shard, indexes| {
            let part = indexes.into_iter().map(|index| valid[index]).collect();
            self.execute_on_shard(shard, part, deadline)
        });
        let mut executed = executing.await.into_iter();
        let results = operations.iter().filter_map(|operation| match operation {
            Ok(_) => executed.next(),
            Err(error) => Some(Err(error.clone())),
        });
        results
            .map(|result| result.unwrap_or_else(|error| encode_result(Err(error))))
            .collect()
    }

    async fn execute_on_shard(
        &self,
        shard: Shard,
        operations: Vec<&Operation>,
        deadline: Instant,
    ) -> Vec<ApiResult<OperationResult>> {
        let _share = match self.app.limits.admit_to_shard(shard, self.base_bytes) {
            Ok(share) => share,
            Err(error) => return operations.iter().map(|_| Err(error.clone())).collect(),
        };
        let keys: Vec<&[u8]> = operations.iter().map(|operation| operation.key()).collect();
        let per_slot = self.app.backend.operations_per_slot(&operations);
        let execute = |indexes: Vec<usize>| {
            self.execute_group(indexes.into_iter().map(|index| operations[index]).collect())
        };
        let scheduler = self.scheduler;
        scheduler
            .run(shard, &keys, per_slot, Some(deadline), execute)
            .await
    }

    /// Runs operations on distinct keys concurrently, and returns their results in order.
    async fn execute_group(&self, group: Vec<&Operation>) -> Vec<ApiResult<OperationResult>> {
        let (mut writes, mut write_indexes, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for (index, operation) in group.into_iter().enumerate() {
            let admission = self.memory().values.admit(operation);
            match (operation, admission) {
                (Operation::Write(write), Ok(())) => {
                    writes.push(write);
                    write_indexes.push(index);
                }
                (_, admission) => {
                    others.push(async move { (index, self.execute(operation, admission).await) })
                }
            }
        }
        let (written, mut results) =
            join(self.app.backend.write_all(writes), join_all(others)).await;
        let encode = |written: Written| encode_result(Ok(written.into()));
        let written = written.into_iter().map(|result| result.map(encode));
        results.extend(write_indexes.into_iter().zip(written));
        results.sort_by_key(|(index, _)| *index);
        results.into_iter().map(|(_, result)| result).collect()
    }

    async fn execute(
        &self,
        operation: &Operation,
        admission: ApiResult<()>,
    ) -> ApiResult<OperationResult> {
        admission?;
        let reply = self.app.backend.execute(operation).await?;
        self.reserve(operation.key(), &reply)?;
        Ok(encode_result(Ok(reply)))
    }

    /// Makes room in the response for the values of `reply`.
    fn reserve(&self, key: &[u8], reply: &Reply) -> ApiResult<()> {
        let Memory {
            reservation,
            values,
        } = &mut *self.memory();
        values.add(key, &reply.objects, |bytes| {
            self.app.buffers.grow(reservation, self.base_bytes + bytes)
        })
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
