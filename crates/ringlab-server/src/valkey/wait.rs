//! Waits for a write to reach replicas or disks.

use redis::{Cmd, Value, cmd};

use super::{Gateway, parse};
use crate::api_error::{ApiResult, Code};

/// How long Valkey waits for copies. It exceeds the period of `appendfsync everysec`.
const WAIT_MILLIS: u32 = 2500;

/// The copies, counting the primary's, that a write waits for.
#[derive(Clone, Copy)]
pub(super) struct Wait {
    copies: u32,
    fsync: bool,
}

impl Gateway {
    pub(super) fn wait_for(&self, key: &[u8], copies: u32) -> ApiResult<Option<Wait>> {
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

impl Wait {
    pub(super) fn command(self) -> Cmd {
        let mut command = cmd(if self.fsync { "WAITAOF" } else { "WAIT" });
        command.arg((self.fsync.then_some(1), self.copies - 1, WAIT_MILLIS));
        command
    }

    pub(super) fn check(self, reply: Option<Value>) -> ApiResult<()> {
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
