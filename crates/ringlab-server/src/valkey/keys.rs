//! Reads and writes keys as Valkey strings.

use futures_util::future::BoxFuture;
use redis::{Cmd, FromRedisValue, Pipeline, RedisError, Value, cmd, pipe};
use ringlab::store::model::pair::VALUE_BYTES_MAX;

use super::Gateway;
use super::routing::{Access, Request};
use crate::api_error::{ApiResult, Code};
use crate::backend::{
    Backend, KeySizes, Object, Page, Quorum, Scan, Versions, Write, Written, envelope,
};

/// The context of every read. A client that relies on siblings sends it back and gets an error,
/// instead of silently overwriting a concurrent write.
const CONTEXT: &str = "unsupported";
/// How long Valkey waits for copies. It exceeds the period of `appendfsync everysec`.
const WAIT_MILLIS: u32 = 2500;
/// Deletes a key with a write that replicates even if the key is missing. A full server refuses the
/// same in a transaction, but lets a script that has begun with a delete finish.
const DELETE_SCRIPT: &str = "redis.call('GETDEL', KEYS[1]) redis.call('SET', KEYS[1], '') \
                             return redis.call('GETDEL', KEYS[1])";

/// The copies, counting the primary's, that a write waits for.
#[derive(Clone, Copy)]
struct Wait {
    copies: u32,
    fsync: bool,
}

impl Backend for Gateway {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            check_read_quorum(quorum)?;
            Ok(Versions {
                objects: self.get(key).await?.into_iter().collect(),
                context: CONTEXT.to_owned(),
                etag: None,
            })
        })
    }

    fn write<'a>(&'a self, write: Write<'a>) -> BoxFuture<'a, ApiResult<Written>> {
        Box::pin(async move {
            let has_deadline = write
                .object
                .is_some_and(|object| object.expires_at.is_some());
            if has_deadline || write.ttl.is_some() || write.condition.is_some() {
                return Err(Code::Unsupported.error("this store has no expiry or conditions"));
            }
            check_read_quorum(write.quorum)?;
            if write.context.is_some() {
                return Err(Code::Unsupported.error(
                    "the Valkey backend keeps no siblings, so it cannot honour a causal context; \
                     omit Ringlab-Context to overwrite the key",
                ));
            }
            let copies = write.quorum.w.unwrap_or(self.options.w);
            let wait = self.wait_for(write.key, copies)?;
            let mut request = Request::new(self, write.key);
            let result = match write.object {
                Some(object) => put(&mut request, object, wait).await,
                None => delete(&mut request, wait).await,
            };
            result.map_err(|error| error.uncertain_if(request.may_have_written))?;
            Ok(Written::default())
        })
    }

    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>> {
        Box::pin(async move {
            check_read_quorum(scan.quorum)?;
            self.scan_page(scan).await
        })
    }

    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>> {
        Box::pin(self.sample_keys(limit))
    }

    fn keeps_siblings(&self) -> bool {
        false
    }

    fn estimated_keys(&self) -> u64 {
        self.topology().keys()
    }

    fn check_ready(&self) -> ApiResult<()> {
        let topology = self.topology();
        if topology.ready
            && topology
                .primaries()
                .all(|node| node.replicas + 1 >= self.options.w)
        {
            return Ok(());
        }
        Err(Code::Unavailable.error("some slots lack a primary or replicas; see /v1/admin/status"))
    }
}

impl Gateway {
    pub(super) async fn get(&self, key: &[u8]) -> ApiResult<Option<Object>> {
        let mut request = Request::new(self, key);
        // Other clients can store up to 512 MB, so fetch at most one byte more than the limit.
        let mut stored = fetch(
            &mut request,
            pipe().getrange(key, 0, VALUE_BYTES_MAX as isize),
        )
        .await?;
        // GETRANGE does not distinguish an empty value from a missing one.
        if stored.as_ref().is_some_and(Vec::is_empty) {
            stored = fetch(&mut request, pipe().cmd("GET").arg(key)).await?;
        }
        match stored {
            Some(bytes) if bytes.len() > VALUE_BYTES_MAX => Err(Code::Conflict.error(format!(
                "the stored value exceeds {VALUE_BYTES_MAX} bytes; read it with a Valkey client"
            ))),
            stored => stored
                .map(|bytes| envelope::decode(bytes.into()))
                .transpose(),
        }
    }

    fn wait_for(&self, key: &[u8], copies: u32) -> ApiResult<Option<Wait>> {
        let fsync = self.options.fsync;
        if copies == 1 && !fsync {
            return Ok(None);
        }
        self.check_replicas(key, copies)?;
        Ok(Some(Wait { copies, fsync }))
    }

    /// Refuses a write that cannot succeed, before it is stored or ties up a connection.
    fn check_replicas(&self, key: &[u8], copies: u32) -> ApiResult<()> {
        match self.topology().primary_of(key) {
            Some(node) if node.is_up() && node.replicas + 1 < copies => {
                Err(Code::QuorumUnreachable.error(format!(
                    "w is {copies}, but {} and its connected replicas number {}; lower w or add a \
                     replica",
                    node.address,
                    node.replicas + 1
                )))
            }
            _ => Ok(()),
        }
    }
}

async fn fetch(request: &mut Request<'_>, command: &Pipeline) -> ApiResult<Option<Vec<u8>>> {
    parse(request.execute(command, Access::Read).await?.pop())
}

/// Returns whether the key holds a string that is not empty, and fails if it holds another type.
///
/// The commands that check the type as they write also return the old value, so they are used only
/// when this finds none.
async fn has_content(request: &mut Request<'_>) -> ApiResult<bool> {
    let key = request.key;
    let first_byte = fetch(request, pipe().getrange(key, 0, 0)).await?;
    Ok(first_byte.is_some_and(|bytes| !bytes.is_empty()))
}

async fn put(request: &mut Request<'_>, object: &Object, wait: Option<Wait>) -> ApiResult<()> {
    let value = envelope::encode(object)?;
    let mut command = pipe();
    command.cmd("SET").arg(request.key).arg(value.bytes());
    if !has_content(request).await? {
        command.arg("GET");
    }
    store(request, &command, wait).await.map(drop)
}

async fn delete(request: &mut Request<'_>, wait: Option<Wait>) -> ApiResult<()> {
    let key = request.key;
    if has_content(request).await?
        && store(request, pipe().unlink(key), wait).await? == Some(Value::Int(1))
    {
        return Ok(());
    }
    if wait.is_none() {
        return store(request, pipe().get_del(key), wait).await.map(drop);
    }
    // Deleting a missing key replicates nothing. Without a write to wait for, repeating a failed
    // delete would succeed while the replicas still hold the value.
    let mut transaction = pipe();
    transaction
        .cmd("MULTI")
        .set_nx(key, "")
        .get_del(key)
        .cmd("EXEC");
    match store(request, &transaction, wait).await {
        Err(error) if error.code == Code::DiskFull => {
            store(
                request,
                pipe().cmd("EVAL").arg((DELETE_SCRIPT, 1, key)),
                wait,
            )
            .await
        }
        result => result,
    }
    .map(drop)
}

/// Runs a write and waits for its copies. Returns the write's last reply.
async fn store(
    request: &mut Request<'_>,
    commands: &Pipeline,
    wait: Option<Wait>,
) -> ApiResult<Option<Value>> {
    let Some(wait) = wait else {
        return Ok(request.execute(commands, Access::Write).await?.pop());
    };
    let mut replies = request
        .execute(commands, Access::WriteAndWait(&wait.command()))
        .await?;
    wait.check(replies.pop())?;
    Ok(replies.pop())
}

impl Wait {
    fn command(self) -> Cmd {
        let mut command = cmd(if self.fsync { "WAITAOF" } else { "WAIT" });
        command.arg((self.fsync.then_some(1), self.copies - 1, WAIT_MILLIS));
        command
    }

    fn check(self, reply: Option<Value>) -> ApiResult<()> {
        let Self { copies, fsync } = self;
        let counts: (u32, u32) = if fsync {
            parse(reply)?
        } else {
            (1, parse(reply)?)
        };
        let message = match counts {
            (0, _) => "the primary did not sync the write; check its appendfsync setting".into(),
            (_, replicas) if replicas + 1 < copies => {
                format!(
                    "{} of the {copies} required nodes confirmed the write",
                    replicas + 1
                )
            }
            _ => return Ok(()),
        };
        Err(Code::QuorumUnreachable.error(message))
    }
}

fn check_read_quorum(quorum: Quorum) -> ApiResult<()> {
    match quorum.r {
        None | Some(1) => Ok(()),
        Some(_) => {
            Err(Code::Unsupported.error("the Valkey backend reads only the primary; omit r"))
        }
    }
}

fn parse<T: FromRedisValue>(reply: Option<Value>) -> ApiResult<T> {
    Ok(T::from_redis_value(reply.unwrap_or(Value::Nil)).map_err(RedisError::from)?)
}
