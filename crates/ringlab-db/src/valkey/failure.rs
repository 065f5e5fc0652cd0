//! Valkey's errors, and what they mean for the gateway's client.

use redis::{Arg, Cmd, RedisError};

use crate::api_error::{ApiError, Code, Remedy};

/// The codes with which Valkey refuses a command before it has changed anything.
const REFUSAL_CODES: [&str; 17] = [
    "ASK",
    "BUSY",
    "CLUSTERDOWN",
    "CROSSSLOT",
    "EXECABORT",
    "LOADING",
    "MASTERDOWN",
    "MISCONF",
    "MOVED",
    "NOAUTH",
    "NOPERM",
    "NOREPLICAS",
    "NOSCRIPT",
    "OOM",
    "READONLY",
    "TRYAGAIN",
    "WRONGTYPE",
];
/// How the refusals with the general code `ERR` start. Proxies use that code for their own errors too.
const REFUSAL_TEXTS: [&str; 4] = [
    UNKNOWN_COMMAND,
    "Could not find scripting engine",
    "invalid expire time",
    "Protocol error: invalid bulk length",
];
const UNKNOWN_COMMAND: &str = "unknown command";
/// The commands that the scripts run through `invoke` in `prelude.lua`.
const SCRIPT_COMMANDS: [&str; 11] = [
    "EXISTS",
    "GET",
    "GETRANGE",
    "PEXPIRE",
    "PEXPIRETIME",
    "PTTL",
    "SET",
    "SETRANGE",
    "STRLEN",
    "TIME",
    "UNLINK",
];

/// An error, with the command that drew it. The same words can mean different things: an unknown
/// `EVAL` has stored nothing, but an unknown `WAIT` follows a write.
#[derive(Clone)]
pub(super) struct Failure {
    /// The command's name, or `None` if the error is not the reply to a known one.
    command: Option<String>,
    /// Whether a script has reported the error, which it does only if it has changed nothing.
    is_from_script: bool,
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
            .and_then(|detail| detail.strip_suffix(']')?.rsplit_once(" ["))
            .map(|(_, inner)| inner)
            .filter(|inner| SCRIPT_COMMANDS.contains(inner));
        Self {
            command: Some(inner.unwrap_or(&name).to_owned()),
            is_from_script: inner.is_some(),
            error,
        }
    }

    /// Returns whether the error proves that its command has changed nothing, and never will. A proxy
    /// may answer with any other error after it has passed the command on.
    pub(super) fn is_refusal(&self) -> bool {
        self.is_from_script
            || REFUSAL_CODES.iter().any(|code| self.has_code(code))
            || REFUSAL_TEXTS.iter().any(|text| self.is_general(text))
    }

    /// Returns whether a wait for copies has failed because its server is no longer the primary.
    pub(super) fn is_demotion(&self) -> bool {
        self.command.as_deref() == Some("WAIT")
            && (self.has_code("UNBLOCKED") || self.mentions("cannot be used with replica"))
    }

    pub(super) fn has_code(&self, code: &str) -> bool {
        self.error.code() == Some(code)
    }

    /// Returns whether the server runs no scripts for the gateway: an ACL forbids them, the
    /// commands are disabled, or there is no Lua engine.
    pub(super) fn lacks_scripts(&self) -> bool {
        self.lacks(["EVAL", "EVALSHA"]) && self.is_refusal()
    }

    /// Returns whether an ACL forbids the command, or it is disabled.
    pub(super) fn lacks_command(&self) -> bool {
        self.has_code("NOPERM") || self.is_unknown_command()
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

    /// Returns whether the error has the code `ERR`, followed by `text`.
    fn is_general(&self, text: &str) -> bool {
        self.has_code("ERR") && self.error.detail().is_some_and(|it| it.starts_with(text))
    }

    fn is_unknown_command(&self) -> bool {
        // A script gets "Unknown command called from script", with small variations.
        self.mentions(UNKNOWN_COMMAND) || self.mentions("command called from")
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
            is_from_script: false,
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
        Some("ERR") if failure.is_refusal() => {
            (Code::Internal, &format!("Valkey refused {command}"))
        }
        Some(_) if failure.is_demotion() => (
            Code::Unavailable,
            "a failover or a lost connection interrupted the wait for copies; repeat the write if \
             storing it twice is harmless",
        ),
        Some(_) if !failure.is_refusal() => (
            Code::Unavailable,
            &format!("{command} got an unexpected error; see the logs of Valkey and of any proxy"),
        ),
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
