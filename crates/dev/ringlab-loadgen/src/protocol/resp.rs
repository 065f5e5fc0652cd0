//! Valkey's `SET` and `GET` over RESP.

use std::io::Write;

use anyhow::{Result, ensure};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub(crate) struct Client {
    stream: BufReader<TcpStream>,
    buffer: Vec<u8>,
}

impl Client {
    pub(super) fn new(stream: TcpStream) -> Self {
        Self {
            stream: BufReader::new(stream),
            buffer: Vec::new(),
        }
    }

    pub(super) async fn put(&mut self, key: &str, value: &[u8]) -> Result<()> {
        self.call(&[b"SET", key.as_bytes(), value], "+OK\r\n").await
    }

    pub(super) async fn verify(&mut self, key: &str, value: &[u8]) -> Result<()> {
        self.call(&[b"GET", key.as_bytes()], &format!("${}\r\n", value.len()))
            .await?;
        self.buffer.resize(value.len() + "\r\n".len(), 0);
        self.stream.read_exact(&mut self.buffer).await?;
        ensure!(self.buffer.starts_with(value), "wrong value for {key}");
        Ok(())
    }

    /// Sends a command and checks the first line of the reply.
    async fn call(&mut self, command: &[&[u8]], expected: &str) -> Result<()> {
        self.buffer.clear();
        write!(self.buffer, "*{}\r\n", command.len())?;
        for argument in command {
            write!(self.buffer, "${}\r\n", argument.len())?;
            self.buffer.extend_from_slice(argument);
            self.buffer.extend_from_slice(b"\r\n");
        }
        self.stream.write_all(&self.buffer).await?;
        self.buffer.clear();
        self.stream.read_until(b'\n', &mut self.buffer).await?;
        ensure!(
            self.buffer == expected.as_bytes(),
            "reply {}",
            self.buffer.escape_ascii()
        );
        Ok(())
    }
}
