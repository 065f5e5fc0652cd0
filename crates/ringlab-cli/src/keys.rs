//! `ringlab get`, `put`, `delete` and `list`.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal, Read, Write};
use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use clap::Args;
use ringlab::store::model::pair::VALUE_BYTES_MAX;
use ringlab_client::ApiError;
use ringlab_client::http::{Client, Method, Request, Response, StatusCode, encode, read_json};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::ClientCommand;
use crate::output::{KEY_NOT_FOUND, Output, SIBLINGS, escape};

const CONTEXT: &str = "ringlab-context";

#[derive(Args)]
struct Target {
    /// The key, not percent-encoded
    key: OsString,
    /// Replicas that must answer a read [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
}

impl Target {
    fn request<'a>(&self, client: &'a Client, method: Method) -> Result<Request<'a>> {
        ensure!(!self.key.is_empty(), "the key must not be empty");
        let path = format!("/v1/keys/{}", encode(&self.key));
        Ok(client.request(method, &path).query("r", self.r))
    }
}

#[derive(Args)]
struct WriteOptions {
    /// Replicas that must store the write [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
    /// Replace only the values that `get --json` returned with this context
    #[arg(long, allow_hyphen_values = true)]
    context: Option<String>,
}

impl WriteOptions {
    fn send(self, request: Request<'_>, output: Output) -> Result<()> {
        let response = request
            .query("w", self.w)
            .header(CONTEXT, self.context)
            .send()?;
        output.print(&json!({ "context": header(&response, CONTEXT) }), &[])
    }
}

#[derive(Args)]
pub(crate) struct Get {
    #[command(flatten)]
    target: Target,
}

impl ClientCommand for Get {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let mut response = self.target.request(client, Method::GET)?.send_unchecked()?;
        let Some(context) = header(&response, CONTEXT) else {
            bail!(ApiError::from(response));
        };
        let key = self.target.key;
        match response.status() {
            StatusCode::OK => {
                let value = read_value(response.body_mut().as_reader())?;
                if !output.json {
                    return Ok(print_value(&value)?);
                }
                let sibling = json!({
                    "content_type": header(&response, "content-type"),
                    "value": BASE64_STANDARD.encode(value),
                });
                output.print(&json!({ "context": context, "siblings": [sibling] }), &[])
            }
            StatusCode::NOT_FOUND => {
                output.print(&json!({ "context": context, "siblings": [] }), &[])?;
                bail!(ApiError::new(
                    KEY_NOT_FOUND,
                    format!("key {key:?} not found")
                ))
            }
            StatusCode::MULTIPLE_CHOICES => {
                output.print(&read_json::<Value>(response)?, &[])?;
                let remedy = "read them with --json, then put the merged value";
                bail!(ApiError::new(
                    SIBLINGS,
                    format!("key {key:?} has concurrent values; {remedy}")
                ))
            }
            _ => bail!(ApiError::from(response)),
        }
    }
}

#[derive(Args)]
pub(crate) struct Put {
    #[command(flatten)]
    target: Target,
    /// The value [default: read from stdin]
    #[arg(allow_negative_numbers = true)]
    value: Option<OsString>,
    /// Read the value from a file
    #[arg(short, long, conflicts_with = "value")]
    file: Option<PathBuf>,
    /// Content type [default: text/plain for an argument, else application/octet-stream]
    #[arg(short = 't', long, value_name = "TYPE")]
    content_type: Option<String>,
    #[command(flatten)]
    options: WriteOptions,
}

impl ClientCommand for Put {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let request = self.target.request(client, Method::PUT)?;
        let content_type = self.content_type.as_deref().unwrap_or(match &self.value {
            Some(value) if value.to_str().is_some() => "text/plain; charset=utf-8",
            _ => "application/octet-stream",
        });
        let value = match (self.value, self.file) {
            (Some(value), _) => value.into_encoded_bytes(),
            (None, Some(path)) => File::open(&path)
                .and_then(read_value)
                .with_context(|| format!("cannot read {}", path.display()))?,
            (None, None) if io::stdin().is_terminal() => {
                bail!("no value; pass it as an argument, with --file or through a pipe")
            }
            (None, None) => read_value(io::stdin()).context("cannot read stdin")?,
        };
        self.options.send(request.body(content_type, value), output)
    }
}

#[derive(Args)]
pub(crate) struct Delete {
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    options: WriteOptions,
}

impl ClientCommand for Delete {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        self.options
            .send(self.target.request(client, Method::DELETE)?, output)
    }
}

#[derive(Args)]
pub(crate) struct List {
    /// List only keys that start with this
    prefix: Option<OsString>,
    /// Replicas to read each key from [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
}

#[derive(Deserialize)]
struct Page {
    keys: Vec<String>,
    cursor: Option<String>,
}

impl ClientCommand for List {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let mut cursor = None;
        loop {
            let page: Page = client
                .request(Method::GET, "/v1/keys")
                .query("prefix", self.prefix.as_ref().map(encode))
                .query("r", self.r)
                .query("cursor", cursor)
                .fetch()?;
            for key in page.keys {
                output.print(&json!({ "key": key }), &[key])?;
            }
            cursor = page.cursor.map(encode);
            if cursor.is_none() {
                return Ok(());
            }
        }
    }
}

fn header(response: &Response, name: &str) -> Option<String> {
    let value = response.headers().get(name)?;
    Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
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

/// Writes the exact bytes to a file or pipe, and escaped lines to a terminal.
fn print_value(value: &[u8]) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    if !stdout.is_terminal() {
        stdout.write_all(value)?;
    } else if let Ok(text) = str::from_utf8(value) {
        for line in text.lines() {
            writeln!(stdout, "{}", escape(line))?;
        }
    } else {
        writeln!(stdout, "{}", value.escape_ascii())?;
    }
    stdout.flush()
}
