//! The advice in errors that depends on how the store is used: a header in HTTP is a method in Rust and
//! a property in JavaScript. Advice that reads the same everywhere is part of the error's message.

use crate::ring::NodeId;
use crate::store::protocol::RequestKind;

/// An interface to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Surface {
    /// The server's routes and flags.
    Http,
    /// `Cluster` and `Database`.
    Rust,
    /// The npm package's `Store`.
    JavaScript,
}

/// What a caller can do about an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Remedy {
    /// Look at the state of the nodes.
    SeeStatus,
    /// Restore a node's damaged data, or give it up.
    AcceptLoss(NodeId),
    /// Keep the directory of a node that is replaced, to salvage its data.
    KeepForSalvage,
    /// Repeat a request with the quorums that the available replicas can give.
    LowerQuorum {
        /// The request.
        kind: RequestKind,
        /// The R to use, if it was too high.
        r: Option<u32>,
        /// The W to use, if it was too high.
        w: Option<u32>,
    },
    /// Use quorums that can check a condition.
    OverlapQuorums,
    /// Read the key, to learn its value and entity tag.
    ReadAgain,
    /// Give an entity tag as it was issued, in the condition that has this HTTP header.
    QuoteEtag(&'static str),
    /// Write with a condition instead of a context.
    UseCondition,
    /// Give a lifetime of at most this many seconds.
    LimitTtl(u32),
    /// Give a deadline that is not so far away.
    LimitDeadline,
    /// Give no deadline.
    OmitDeadline,
    /// Give either a lifetime or a deadline.
    ChooseOneExpiry,
    /// List fewer keys, or in no particular order.
    NarrowListing,
    /// Allow more watches.
    RaiseWatchLimit,
    /// Build a cluster with a node that stores keys.
    AddStorageNode,
    /// Use the simulator, which takes more nodes.
    UseSimulator,
    /// Start a cluster's clock at a time that it can represent.
    LimitStartTime,
    /// Repeat a delete with a W of 1, so that it does not copy the value first.
    DeleteWithoutCopy {
        /// Whether the delete has a condition, which it must then do without.
        is_conditional: bool,
    },
}

impl Surface {
    /// Appends `remedies` to an error's message.
    pub(crate) fn advise(self, message: &str, remedies: &[Remedy]) -> String {
        let append = |text, remedy: &Remedy| format!("{text}; {}", remedy.describe(self));
        remedies.iter().fold(message.to_owned(), append)
    }
}

impl Remedy {
    /// Words the remedy as a clause that can follow the error's cause.
    pub(crate) fn describe(self, surface: Surface) -> String {
        use Surface::{Http, JavaScript, Rust};
        let term = |http, rust, javascript| -> &str {
            match surface {
                Http => http,
                Rust => rust,
                JavaScript => javascript,
            }
        };
        let etag = term("ETag", "`etag`", "`etag`");
        let deadline = term("`expires_at_ms`", "`expires_at`", "`expiresAt`");
        match (self, surface) {
            (Self::SeeStatus, Http) => "see /v1/admin/status".into(),
            (Self::SeeStatus, Rust) => "see `Database::status`".into(),
            (Self::SeeStatus, JavaScript) => "check which nodes are running".into(),
            (Self::AcceptLoss(NodeId(id)), Http | JavaScript) => format!(
                "restore the node's directory, or accept that some writes may be missing with `ringlab node accept-loss {id}`"
            ),
            (Self::AcceptLoss(NodeId(id)), Rust) => format!(
                "restore the node's directory, or accept that some writes may be missing by serving the closed directory \
                 with `ringlab serve`, and running `ringlab node accept-loss {id}`"
            ),
            (Self::KeepForSalvage, Http | JavaScript) => {
                "keep its directory for `ringlab export --salvage`".into()
            }
            (Self::KeepForSalvage, Rust) => {
                "keep its directory for `offline::export` (with `salvage`)".into()
            }
            (Self::LowerQuorum { kind, r, w }, _) => lower_quorum(kind, r, w, surface),
            (Self::DeleteWithoutCopy { is_conditional }, _) => format!(
                "delete the key with {}{}, which makes no copy",
                term(
                    "w=1 (`ringlab delete -w 1`)",
                    "`.w(1)` among the options of `delete_with`",
                    "the option { w: 1 }"
                ),
                if is_conditional {
                    " and no condition"
                } else {
                    ""
                }
            ),
            (Self::OverlapQuorums, _) => format!(
                "set strictness=strict, and raise r or w in the settings or the {}",
                term("request", "write's options", "write's options")
            ),
            (Self::ReadAgain, _) => format!("read it for its current value and {etag}"),
            (Self::QuoteEtag(header), Http) => format!(
                "{header} must be * or a list of entity tags, so send the ETag of a read with its \
                 double quotes"
            ),
            (Self::QuoteEtag(header), Rust | JavaScript) => format!(
                "give {} the `etag` of a read or a write, with its double quotes",
                term(header, "`Condition::Matches`", "it")
            ),
            (Self::UseCondition, _) => format!(
                "{} instead, or omit {} to overwrite the key",
                term("send If-Match", "set a `condition`", "pass `ifMatch`"),
                term("Ringlab-Context", "the `context`", "`context`")
            ),
            (Self::LimitTtl(max), Http | JavaScript) => {
                format!("`ttl` must be a whole number from 1 to {max}")
            }
            (Self::LimitTtl(max), Rust) => {
                format!("`ttl` must be above zero and at most {max} seconds")
            }
            (Self::LimitDeadline, Http) => format!("{deadline} must be in milliseconds since 1970"),
            (Self::LimitDeadline, Rust | JavaScript) => {
                format!("choose an earlier time for {deadline}, or omit it")
            }
            (Self::OmitDeadline, _) => format!("omit {deadline}"),
            (Self::ChooseOneExpiry, _) => format!("give `ttl` or {deadline}, but not both"),
            (Self::NarrowListing, Http | JavaScript) => {
                "use a longer prefix or closer bounds, or list by prefix alone".into()
            }
            (Self::NarrowListing, Rust) => {
                "use a longer prefix or closer bounds, or call `list` instead of `list_page`".into()
            }
            (Self::RaiseWatchLimit, _) => format!(
                "try again later, or {}",
                term(
                    "raise --max-watches",
                    "raise `Config::watches_max`",
                    "end some"
                )
            ),
            (Self::AddStorageNode, _) => format!(
                "{} with a weight above 0",
                term("add one", "give the builder one", "list one in `nodes`")
            ),
            (Self::UseSimulator, Http | Rust) => "for more, use the crate ringlab-sim".into(),
            (Self::UseSimulator, JavaScript) => "for more, use ringlab/cluster".into(),
            (Self::LimitStartTime, _) => format!(
                "{} must be in the years 1970 to 9963",
                term("it", "`start_time`", "`startTime`")
            ),
        }
    }
}

fn lower_quorum(kind: RequestKind, r: Option<u32>, w: Option<u32>, surface: Surface) -> String {
    let mut options = Vec::new();
    for (name, size) in [("r", r), ("w", w)] {
        options.extend(size.map(|size| match surface {
            Surface::Http => format!("{name}={size}"),
            Surface::Rust => format!(".{name}({size})"),
            Surface::JavaScript => format!("{name}: {size}"),
        }));
    }
    let action = match surface {
        Surface::Http => format!("add {} to the query", options.join("&")),
        Surface::Rust => {
            let method = match kind {
                RequestKind::Get => "read_with",
                RequestKind::Put => "put_with",
                RequestKind::Delete => "delete_with",
            };
            format!(
                "call `{method}` with `{}` among its options",
                options.concat()
            )
        }
        Surface::JavaScript => {
            let plural = if options.len() > 1 { "s" } else { "" };
            format!("pass the option{plural} {{ {} }}", options.join(", "))
        }
    };
    let reason = if kind != RequestKind::Get && w.is_none() {
        ", since a write without a context reads the key first"
    } else {
        ""
    };
    format!("or, to make do with fewer replicas, {action}{reason}")
}
