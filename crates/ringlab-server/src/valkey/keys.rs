//! Reads and writes keys as Valkey strings.

use futures_util::future::BoxFuture;
use redis::{FromRedisValue, Pipeline, RedisError, Value, pipe};
use ringlab::store::model::pair::VALUE_BYTES_MAX;

use super::Gateway;
use super::connections::Access;
use crate::api_error::{ApiResult, Code};
use crate::backend::{Backend, KeySizes, Object, Page, Quorum, Scan, Versions, Write, envelope};

/// The context of every read. A client that relies on siblings sends it back and gets an error,
/// instead of silently overwriting a concurrent write.
const CONTEXT: &str = "unsupported";
/// How long Valkey waits for copies. It exceeds the period of `appendfsync everysec`.
const WAIT_MILLIS: u32 = 2500;

impl Backend for Gateway {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            check_read_quorum(quorum)?;
            Ok(Versions {
                objects: self.get(key).await?.into_iter().collect(),
                context: CONTEXT.to_owned(),
            })
        })
    }

    fn write<'a>(&'a self, write: Write<'a>) -> BoxFuture<'a, ApiResult<Option<String>>> {
        Box::pin(async move {
            check_read_quorum(write.quorum)?;
            if write.context.is_some() {
                return Err(Code::Unsupported.error(
                    "the Valkey backend keeps no siblings, so it cannot honour a causal context; \
                     omit Ringlab-Context to overwrite the key",
                ));
            }
            let copies = write.quorum.w.unwrap_or(self.options.w);
            match write.object {
                Some(object) => self.put(write.key, object, copies).await?,
                None => self.delete(write.key, copies).await?,
            }
            Ok(None)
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
        // Other clients can store up to 512 MB, so fetch at most one byte more than the limit.
        let mut stored = self
            .fetch(key, pipe().getrange(key, 0, VALUE_BYTES_MAX as isize))
            .await?;
        // GETRANGE does not distinguish an empty value from a missing one.
        if stored.as_ref().is_some_and(Vec::is_empty) {
            stored = self.fetch(key, pipe().cmd("GET").arg(key)).await?;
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

    async fn fetch(&self, key: &[u8], command: &Pipeline) -> ApiResult<Option<Vec<u8>>> {
        parse(
            self.connections
                .execute(key, command, Access::Read)
                .await?
                .pop(),
        )
    }

    async fn put(&self, key: &[u8], object: &Object, copies: u32) -> ApiResult<()> {
        let value = envelope::encode(object)?;
        let mut commands = pipe();
        // With GET, a key that holds a list or hash is refused instead of destroyed.
        commands.cmd("SET").arg(key).arg(value.bytes()).arg("GET");
        self.store(key, commands, copies).await
    }

    async fn delete(&self, key: &[u8], copies: u32) -> ApiResult<()> {
        let mut commands = pipe();
        if self.must_wait(copies) {
            // Deleting a missing key replicates nothing. Without a write to wait for, repeating a
            // failed delete would succeed while the replicas still hold the value.
            commands
                .cmd("MULTI")
                .set_nx(key, "")
                .get_del(key)
                .cmd("EXEC");
        } else {
            commands.get_del(key);
        }
        self.store(key, commands, copies).await
    }

    fn must_wait(&self, copies: u32) -> bool {
        copies > 1 || self.options.fsync
    }

    /// Runs a write and waits until `copies` nodes have it, counting the primary.
    async fn store(&self, key: &[u8], mut commands: Pipeline, copies: u32) -> ApiResult<()> {
        if !self.must_wait(copies) {
            return self
                .connections
                .execute(key, &commands, Access::Write)
                .await
                .map(drop);
        }
        self.check_replicas(key, copies)?;
        if self.options.fsync {
            commands.cmd("WAITAOF").arg(1);
        } else {
            commands.cmd("WAIT");
        }
        commands.arg(copies - 1).arg(WAIT_MILLIS);
        let reply = self
            .connections
            .execute(key, &commands, Access::WriteAndWait)
            .await?
            .pop();
        let counts: ApiResult<(u32, u32)> = if self.options.fsync {
            parse(reply)
        } else {
            parse(reply).map(|replicas| (1, replicas))
        };
        let message = match counts.map_err(|error| error.uncertain_if(true))? {
            (0, _) => "the primary did not sync the write; check its appendfsync setting".into(),
            (_, replicas) if replicas + 1 < copies => {
                format!(
                    "{} of the {copies} required nodes confirmed the write",
                    replicas + 1
                )
            }
            _ => return Ok(()),
        };
        Err(Code::QuorumUnreachable.error(message).uncertain_if(true))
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
