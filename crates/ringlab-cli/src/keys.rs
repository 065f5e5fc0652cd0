//! The commands that read and write keys, and what they share.

mod get;
mod write;
mod increment;
mod touch;
mod list;
mod watch;
mod batch;

use std::ffi::OsStr;

use anyhow::Result;
use clap::Args;
use ringlab_client::Sibling;
use ringlab_client::http::{Client, decode_key};
use ringlab_client::kv::{self, ReadOptions, Versions};
use serde_json::{Value, json};

pub(crate) use self::batch::{RunBatch, in_batches};
pub(crate) use self::get::Get;
pub(crate) use self::increment::Increment;
pub(crate) use self::list::List;
pub(crate) use self::touch::Touch;
pub(crate) use self::watch::Watch;
pub(crate) use self::write::{Delete, Put};

/// How to interpret and read the key in a command's arguments.
#[derive(Args)]
struct KeyOptions {
    /// The key is percent-encoded, as `list` prints it
    #[arg(short, long)]
    encoded: bool,
    /// Replicas that must answer a read [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
}

impl KeyOptions {
    fn parse(&self, argument: &OsStr) -> Result<Vec<u8>> {
        parse_key(argument, self.encoded)
    }

    fn read(&self, client: &Client, key: &[u8]) -> kv::Result<Versions> {
        client.read_with(key, ReadOptions::new().with(self.r, ReadOptions::r))
    }

    /// Returns advice if `key` seems to come from `list`: it is missing, but exists once decoded.
    fn encoding_hint(&self, client: &Client, key: &[u8]) -> Option<String> {
        let decoded = decode_key(key).ok()?;
        // The hint is optional, so a read that fails must not fail the command.
        let exists = |key: &[u8]| {
            self.read(client, key)
                .ok()
                .map(|read| !read.values.is_empty())
        };
        (!self.encoded && decoded != key && exists(&decoded)? && !exists(key)?).then(|| {
            format!(
                "`list` prints keys percent-encoded; if you meant {}, add --encoded",
                quote(&decoded)
            )
        })
    }
}

/// Applies a flag, if it was given, to the options of a call.
trait With: Sized {
    fn with<T>(self, flag: Option<T>, set: impl FnOnce(Self, T) -> Self) -> Self {
        match flag {
            Some(value) => set(self, value),
            None => self,
        }
    }
}

impl<Options> With for Options {}

fn parse_key(argument: &OsStr, is_encoded: bool) -> Result<Vec<u8>> {
    let bytes = argument.as_encoded_bytes();
    if is_encoded {
        return Ok(decode_key(bytes)?);
    }
    Ok(bytes.to_vec())
}

/// Returns what `--json` prints for a key's values.
fn to_json(read: &Versions) -> Value {
    let siblings: Vec<_> = read.values.iter().map(Sibling::from).collect();
    let mut document = json!({ "context": read.context, "siblings": siblings });
    if let Some(etag) = &read.etag {
        document["etag"] = etag.as_str().into();
    }
    document
}

/// Formats a key's values for one line: each quoted, with tabs between them.
fn quote_values(read: &Versions) -> String {
    let values = read.values.iter().map(|value| quote(&value.bytes));
    values.collect::<Vec<_>>().join("\t")
}

/// Formats a key or a value for a message.
fn quote(key: &[u8]) -> String {
    match str::from_utf8(key) {
        Ok(text) => format!("{text:?}"),
        Err(_) => format!("\"{}\"", key.escape_ascii()),
    }
}
