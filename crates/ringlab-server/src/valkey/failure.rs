//! Valkey's errors, and what they mean for the gateway's client.

use redis::{Arg, Cmd, RedisError};

use crate::api_error::{ApiError, Code, Remedy};

/// An error, with the command that drew it. The same words can mean different things: an unknown
/// `EVAL` has stored nothing, but an unknown `WAIT` follows a write.
pub(super) struct Failure {
    /// The command's name, or `None` if the error is not the reply to a known one.
    command: Option<String>,
    pub(super) error: RedisError,
}

impl Failure {
    /// Attributes `error` to `command`, or to the command inside it that a script names.
    pub(super) fn new(command: &Cmd, error: RedisError) -> Self {
        let name = match command.args_iter().next() {
            Some(Arg::Simple(name)) => String::from_utf8_lossy(name),
            _ => return error.into(),
        };
        let inner = error
            .detail()
            .filter(|_| name.starts_with("EVAL"))
            .and_then(|detail| detail.strip_suffix(']')?.rsplit_once(" ["));
        let command = Some(inner.map_or(&*name, |(_, inner)| inner).to_owned());
        Self { command, error }
    }

    pub(super) fn has_code(&self, code: &str) -> bool {
        self.error.code() == Some(code)
    }

    /// Returns whether the server runs no scripts for the gateway: an ACL forbids them, the
    /// commands are disabled, or there is no Lua engine.
    pub(super) fn lacks_scripts(&self) -> bool {
        // Lua's own errors start with the position in the script, so it did run.
        self.lacks(["EVAL", "EVALSHA"]) && !self.error.to_string().contains("user_script:")
    }

    /// Returns whether an ACL forbids transactions, or the commands are disabled.
    pub(super) fn lacks_transactions(&self) -> bool {
        self.lacks(["MULTI"])
            || (self.command.as_deref() == Some("EXEC") && self.mentions("NOPERM"))
    }

    /// Returns whether one of `commands` was refused as such, and not because of its key.
    fn lacks<const N: usize>(&self, commands: [&str; N]) -> bool {
        let command = self.command.as_deref().unwrap_or_default();
        commands.contains(&command)
            && (self.has_code("ERR") || (self.has_code("NOPERM") && self.mentions("command")))
    }

    fn is_unknown_command(&self) -> bool {
        // A script gets "Unknown command called from script", with small variations.
        self.mentions("unknown command") || self.mentions("command called from")
    }

    fn mentions(&self, words: &str) -> bool {
        let detail = self.error.detail().unwrap_or_default();
        detail.contains(words)
    }
}

impl From<RedisError> for Failure {
    fn from(error: RedisError) -> Self {
        Self {
            command: None,
            error,
        }
    }
}

/// Translates a failure of Valkey for the gateway's client.
pub(super) fn api_error(failure: impl Into<Failure>) -> ApiError {
    let failure = failure.into();
    let command = failure.command.as_deref().unwrap_or("the command");
    let (code, explanation): (Code, &str) = match failure.error.code() {
        Some("WRONGTYPE") => (
            Code::Conflict,
            "the key is not a string in Valkey; use another key or a Valkey client",
        ),
        Some("OOM") => (
            Code::DiskFull,
            "Valkey is full; delete keys or raise maxmemory",
        ),
        Some("MISCONF") => (Code::DiskFull, "Valkey cannot save; check its disk"),
        Some("NOREPLICAS") => (
            Code::QuorumUnreachable,
            "too few replicas are connected; start them, or lower min-replicas-to-write",
        ),
        // A forbidden `EXEC` gives this code after its own.
        Some(code) if code == "NOPERM" || failure.mentions("NOPERM") => (
            Code::Forbidden,
            &format!("the gateway's Valkey user may not run {command} here; extend its ACL"),
        ),
        Some("ERR") if failure.is_unknown_command() => (
            Code::Unsupported,
            &format!("this needs {command}, which Valkey has disabled; enable it"),
        ),
        Some("ERR") => (Code::Internal, &format!("Valkey refused {command}")),
        _ => {
            let (code, state) = if failure.error.is_timeout() {
                (Code::Timeout, "did not answer in time")
            } else {
                (Code::Unavailable, "is unavailable")
            };
            let error = code.error(format!("Valkey {state} ({})", failure.error));
            return error.advise(Remedy::SeeStatus);
        }
    };
    code.error(format!("{explanation} ({})", failure.error))
}
