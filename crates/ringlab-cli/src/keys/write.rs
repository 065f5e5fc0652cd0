//! `ringlab put` and `delete`.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal, Read, Write};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::{ArgGroup, Args};
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Quorum};
use ringlab_client::kv::{self, Condition, ListOptions, WriteOptions, Written};
use ringlab_client::{ApiError, Operation};
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use serde_json::json;

use super::batch::in_batches;
use super::{KeyOptions, With, quote};
use crate::ClientCommand;
use crate::output::{Output, key_count};

/// The options of both commands.
#[derive(Args)]
struct Shared {
    #[command(flatten)]
    key_options: KeyOptions,
    /// Replicas that must store the write [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
    /// Replace only the values that `get --json` returned with this context
    #[arg(long, allow_hyphen_values = true)]
    context: Option<String>,
    /// Write only if the key still has this ETag from `get --json`, or with `*`, any value
    #[arg(long, value_name = "ETAG", conflicts_with = "context")]
    if_match: Option<String>,
}

impl Shared {
    fn options(&self) -> WriteOptions {
        let condition = self.if_match.as_deref().map(|etag| match etag {
            "*" => Condition::Exists,
            // A shell removes the quotes from an ETag that is pasted into it.
            _ => Condition::Matches(format!("\"{}\"", etag.trim_matches('"'))),
        });
        WriteOptions::new()
            .with(condition, WriteOptions::condition)
            .with(self.context.clone(), WriteOptions::context)
            .with(self.key_options.r, WriteOptions::r)
            .with(self.w, WriteOptions::w)
    }

    /// Runs a write of `key`, and prints its result.
    fn run(
        &self,
        client: &Client,
        output: Output,
        key: &[u8],
        write: impl FnOnce() -> kv::Result<Written>,
    ) -> Result<()> {
        // With --json, stderr carries only errors.
        if !output.json
            && let Some(hint) = self.key_options.encoding_hint(client, key)
        {
            let key = quote(key);
            writeln!(io::stderr(), "note: key {key} did not exist; {hint}").ok();
        }
        let written = write()?;
        let mut document = json!({ "context": written.context });
        if let Some(etag) = written.etag {
            document["etag"] = etag.into();
        }
        output.print(&document, &[])
    }
}

#[derive(Args)]
pub(crate) struct Put {
    /// The key
    key: OsString,
    /// The value, or - to read it from stdin [default: -]
    #[arg(allow_negative_numbers = true)]
    value: Option<OsString>,
    /// Read the value from a file, or from stdin with -
    #[arg(short, long, conflicts_with = "value")]
    file: Option<PathBuf>,
    /// Content type [default: text/plain for an argument, else application/octet-stream]
    #[arg(short = 't', long, value_name = "TYPE")]
    content_type: Option<String>,
    /// Let the value expire after this long [default: never]
    #[arg(long, value_name = "SECONDS")]
    ttl: Option<u64>,
    /// Write only if the key has no value
    #[arg(long, conflicts_with_all = ["context", "if_match"])]
    if_absent: bool,
    #[command(flatten)]
    shared: Shared,
}

impl ClientCommand for Put {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let key = self.shared.key_options.parse(&self.key)?;
        let argument = self.value.filter(|value| value != "-");
        let is_text = argument
            .as_ref()
            .is_some_and(|value| value.to_str().is_some());
        let default_type = is_text.then(|| "text/plain; charset=utf-8".to_owned());
        let options = self
            .shared
            .options()
            .with(self.ttl.map(Duration::from_secs), WriteOptions::ttl)
            .with(
                self.if_absent.then_some(Condition::Absent),
                WriteOptions::condition,
            )
            .with(
                self.content_type.or(default_type),
                WriteOptions::content_type,
            );
        let value = match (argument, self.file.filter(|path| path != "-")) {
            (Some(value), _) => value.into_encoded_bytes(),
            (None, Some(path)) => File::open(&path)
                .and_then(read_value)
                .with_context(|| format!("cannot read {}", path.display()))?,
            (None, None) if io::stdin().is_terminal() => {
                bail!(
                    "no value; pass it with --file, through a pipe, or as an argument other than -"
                )
            }
            (None, None) => read_value(io::stdin()).context("cannot read stdin")?,
        };
        let put = || client.put_with(&key, value, options);
        self.shared.run(client, output, &key, put)
    }
}

#[derive(Args)]
#[command(group = ArgGroup::new("keys").required(true).args(["key", "prefix", "all"]))]
pub(crate) struct Delete {
    /// The key
    key: Option<OsString>,
    /// Delete every key that starts with this
    #[arg(long, conflicts_with_all = ["context", "if_match"])]
    prefix: Option<OsString>,
    /// Delete every key in the store
    #[arg(long, conflicts_with_all = ["context", "if_match"])]
    all: bool,
    #[command(flatten)]
    shared: Shared,
}

impl ClientCommand for Delete {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let (key_options, options) = (&self.shared.key_options, self.shared.options());
        if let Some(key) = &self.key {
            let key = key_options.parse(key)?;
            let delete = || client.delete_with(&key, options);
            return self.shared.run(client, output, &key, delete);
        }
        let prefix = key_options.parse(&self.prefix.unwrap_or_default())?;
        // An unset shell variable must not empty the store.
        ensure!(
            self.all || !prefix.is_empty(),
            "an empty prefix matches every key; to delete them all, pass --all instead"
        );
        let bar = output.progress();
        let quorum = Quorum::new(key_options.r, self.shared.w);
        let result = delete_by_prefix(client, &prefix, quorum, &bar);
        let keys = bar.position();
        bar.finish_and_clear();
        result.with_context(|| format!("stopped with {} confirmed as deleted", key_count(keys)))?;
        let lines = [format!("deleted {}", key_count(keys))];
        output.print(&json!({ "keys": keys }), &lines)
    }
}

/// Counts the deleted keys on `bar`, and stops after the first batch with a failure.
fn delete_by_prefix(
    client: &Client,
    prefix: &[u8],
    quorum: Quorum,
    bar: &ProgressBar,
) -> Result<()> {
    let keys = client.list(
        ListOptions::new()
            .prefix(prefix)
            .with(quorum.r, ListOptions::r),
    );
    in_batches(keys.map(|key| Ok(Operation::delete(key?))), |batch| {
        let results = client.batch(&batch, quorum)?;
        let outcomes = batch.operations.iter().zip(results);
        let failures: Vec<_> = outcomes
            .filter_map(|(operation, result)| Some((&operation.key, result.error?)))
            .collect();
        bar.inc((batch.operations.len() - failures.len()) as u64);
        let Some((key, first)) = failures.first() else {
            return Ok(());
        };
        bail!(ApiError {
            code: first.code.clone(),
            message: format!("cannot delete {key}: {first}"),
            may_be_stored: failures.iter().any(|(_, error)| error.may_be_stored),
        })
    })
}

/// Reads a value, stopping as soon as it is larger than any server accepts.
fn read_value(source: impl Read) -> io::Result<Vec<u8>> {
    let mut value = Vec::new();
    source
        .take(VALUE_BYTES_MAX as u64 + 1)
        .read_to_end(&mut value)?;
    if value.len() > VALUE_BYTES_MAX {
        let message = format!("the value exceeds {VALUE_BYTES_MAX} bytes; split it across keys");
        return Err(io::Error::other(message));
    }
    Ok(value)
}
