//! Ringlab's key API over HTTP/1.1 with keep-alive, and one-off administrative requests.

use std::io::Write;
use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::load::Pair;

pub(crate) struct Client {
    stream: TcpStream,
    buffer: Vec<u8>,
}

impl Client {
    pub(super) fn new(stream: TcpStream) -> Self {
        Self {
            stream,
            buffer: Vec::with_capacity(4096),
        }
    }

    pub(super) async fn put(&mut self, key: &str, value: &[u8]) -> Result<()> {
        self.call("PUT /v1/keys/", key, value).await.map(drop)
    }

    pub(super) async fn put_all(&mut self, pairs: &[Pair]) -> Result<()> {
        let operations = pairs.iter().map(|(key, value)| {
            let value = BASE64_STANDARD.encode(value);
            format!(r#"{{"op":"put","key":"{key}","value":"{value}"}}"#)
        });
        let operations = operations.collect::<Vec<_>>().join(",");
        let body = format!(r#"{{"operations":[{operations}]}}"#);
        let results = str::from_utf8(self.call("POST /v1/batch", "", body.as_bytes()).await?)?;
        let stored = results.matches(r#""status":204"#).count();
        ensure!(stored == pairs.len(), "a batch stored only {stored} keys");
        Ok(())
    }

    pub(super) async fn verify(&mut self, key: &str, value: &[u8]) -> Result<()> {
        ensure!(
            self.call("GET /v1/keys/", key, &[]).await? == value,
            "wrong value for {key}"
        );
        Ok(())
    }

    /// `route` is the method and the path up to the key.
    async fn call(&mut self, route: &str, key: &str, body: &[u8]) -> Result<&[u8]> {
        self.buffer.clear();
        write!(
            self.buffer,
            "{route}{key} HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n",
            body.len()
        )?;
        self.buffer.extend_from_slice(body);
        self.stream.write_all(&self.buffer).await?;
        self.buffer.clear();
        loop {
            ensure!(
                self.stream.read_buf(&mut self.buffer).await? > 0,
                "connection closed"
            );
            if let Some(start) = body_offset(&self.buffer)? {
                return Ok(&self.buffer[start..]);
            }
        }
    }
}

/// Sends one request on a new connection. HTTP/1.0 rules out a chunked response.
pub(crate) async fn fetch(
    address: SocketAddr,
    method: &str,
    path: &str,
    json: &str,
) -> Result<String> {
    let request = format!(
        "{method} {path} HTTP/1.0\r\nhost: {address}\r\ncontent-type: application/json\r\n\
         content-length: {}\r\n\r\n{json}",
        json.len()
    );
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    stream.read_to_string(&mut response).await?;
    let start = body_offset(response.as_bytes()).with_context(|| format!("{method} {path}"))?;
    Ok(response.split_off(start.context("truncated response")?))
}

/// Returns where the body starts once the response is complete. Fails unless the status is 2xx.
fn body_offset(bytes: &[u8]) -> Result<Option<usize>> {
    let mut headers = [httparse::EMPTY_HEADER; 24];
    let mut response = httparse::Response::new(&mut headers);
    let httparse::Status::Complete(start) = response.parse(bytes)? else {
        return Ok(None);
    };
    let body = &bytes[start..];
    for header in response.headers.iter() {
        if header.name.eq_ignore_ascii_case("content-length")
            && body.len() < str::from_utf8(header.value)?.parse()?
        {
            return Ok(None);
        }
    }
    let status = response.code.unwrap_or_default();
    ensure!(
        status / 100 == 2,
        "status {status}: {}",
        String::from_utf8_lossy(body)
    );
    Ok(Some(start))
}
