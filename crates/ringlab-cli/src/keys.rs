//! `ringlab get`, `put`, `delete`, `list` and `batch`, and the options that they share.

mod get;
mod write;
mod list;
mod batch;

use std::ffi::OsStr;

use anyhow::Result;
use clap::Args;
use ringlab_client::http::{Client, Quorum, decode_key};

pub(crate) use self::batch::RunBatch;
pub(crate) use self::get::Get;
pub(crate) use self::list::List;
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
        let bytes = argument.as_encoded_bytes();
        if self.encoded {
            return Ok(decode_key(bytes)?);
        }
        Ok(bytes.to_vec())
    }

    /// Returns advice if `key` seems to come from `list`: it is missing, but exists once decoded.
    fn encoding_hint(&self, client: &Client, key: &[u8]) -> Option<String> {
        let decoded = decode_key(key).ok()?;
        // The hint is optional, so a read that fails must not fail the command.
        let exists = |key: &[u8]| {
            let read = client.get(key, Quorum::new(self.r, None));
            read.ok().map(|read| !read.values.is_empty())
        };
        (!self.encoded && decoded != key && exists(&decoded)? && !exists(key)?).then(|| {
            format!(
                "`list` prints keys percent-encoded; if you meant {}, add --encoded",
                quote(&decoded)
            )
        })
    }
}

/// Formats a key for a message.
fn quote(key: &[u8]) -> String {
    match str::from_utf8(key) {
        Ok(text) => format!("{text:?}"),
        Err(_) => format!("\"{}\"", key.escape_ascii()),
    }
}
