//! Runs the Lua scripts and the other commands of a write.

use std::sync::atomic::Ordering;

use redis::{Pipeline, Value, pipe};

use super::failure::Failure;
use super::routing::{Access, Request};
use super::{Gateway, stamp};
use crate::api_error::{ApiError, ApiResult, Code};

pub(super) const NEEDS_SCRIPTS: &str = "conditional writes, counters, touch and imports of missing \
    keys need Lua scripts; check that Valkey has them, and allows the gateway's user EVAL and EVALSHA";

pub(super) struct Script {
    text: String,
    sha1: String,
}

/// The commands of one write to one key.
pub(super) struct Session<'a> {
    gateway: &'a Gateway,
    pub(super) request: Request<'a>,
}

/// The answer to a write that the primary did not refuse.
pub(super) struct Replies {
    /// The reply to the last command.
    pub(super) last: Option<Value>,
    /// Whether enough nodes have confirmed the write.
    pub(super) confirmation: ApiResult<()>,
}

impl Script {
    pub(super) fn new(body: &str) -> Self {
        let text = [include_str!("prelude.lua"), body].concat();
        let sha1 = stamp::sha1_hex(text.as_bytes());
        Self { text, sha1 }
    }
}

impl<'a> Session<'a> {
    /// `w` is the request's own number of copies.
    pub(super) async fn for_write(
        gateway: &'a Gateway,
        key: &'a [u8],
        w: Option<u32>,
    ) -> ApiResult<Self> {
        let request = Request::for_write(gateway, key, w).await?;
        Ok(Self { gateway, request })
    }

    /// Fails if the primary would refuse a write outside a script, but not inside one. This sends a
    /// write with an invalid option, which changes nothing. The server counts its replicas before it
    /// parses options.
    pub(super) async fn check_min_replicas(
        &mut self,
        works_when_full: bool,
    ) -> Result<(), Failure> {
        if !self.gateway.topology().scripts_ignore_min_replicas() {
            return Ok(());
        }
        let key = self.request.key;
        let set = || pipe().set(key, "").arg("PROBE").clone();
        let mut result = self.request.execute(set, Access::PausableRead).await;
        // A full server refuses `SET` before it counts replicas, but it takes deletes and touches.
        let is_full = result
            .as_ref()
            .is_err_and(|failure| failure.has_code("OOM"));
        if is_full && works_when_full {
            let getex = || pipe().cmd("GETEX").arg((key, "PROBE")).clone();
            result = self.request.execute(getex, Access::PausableRead).await;
        }
        match result {
            Err(failure) if !failure.has_code("ERR") => Err(failure),
            _ => Ok(()),
        }
    }

    /// Runs a script by its digest if the node probably has it, and otherwise sends its text. It calls
    /// `add_arguments` once for each attempt.
    pub(super) async fn evaluate(
        &mut self,
        script: &Script,
        mut add_arguments: impl FnMut(&mut Pipeline),
    ) -> Result<Replies, Failure> {
        let (key, has_run_script) = (self.request.key, &self.gateway.has_run_script);
        let mut commands = |command: &str, script: &str| {
            let mut commands = pipe();
            add_arguments(commands.cmd(command).arg((script, 1, key)));
            commands
        };
        let mut result = None;
        // A server with scripts disabled quotes the first arguments in its error. Those of EVALSHA
        // include the key and the value, and an error that is not UTF-8 breaks the connection.
        if has_run_script.load(Ordering::Relaxed) {
            match self.send(|| commands("EVALSHA", &script.sha1)).await {
                Err(failure) if failure.has_code("NOSCRIPT") || failure.lacks_scripts() => {}
                other => result = Some(other),
            }
        }
        let result = match result {
            Some(result) => result,
            None => self.send(|| commands("EVAL", &script.text)).await,
        };
        has_run_script.store(result.is_ok(), Ordering::Relaxed);
        let lacks_scripts = result.as_ref().is_err_and(Failure::lacks_scripts);
        self.gateway
            .lacks_scripts
            .store(lacks_scripts, Ordering::Relaxed);
        result
    }

    pub(super) async fn send(
        &mut self,
        commands: impl FnMut() -> Pipeline,
    ) -> Result<Replies, Failure> {
        let mut replies = self.request.execute(commands, Access::Write).await?;
        let progress = self.request.progress.take();
        let confirmation = progress.map_or(Ok(()), |progress| progress.check());
        Ok(Replies {
            last: replies.pop(),
            confirmation,
        })
    }
}

/// Returns the error for a request that has no fallback on a server without scripts.
pub(super) fn needs_scripts(failure: &Failure) -> ApiError {
    Code::Unsupported.error(format!("{NEEDS_SCRIPTS} ({})", failure.error))
}
