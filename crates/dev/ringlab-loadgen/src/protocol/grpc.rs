//! etcd's `KV.Put` and `KV.Range` over gRPC. `Range` is linearizable by default.

use anyhow::{Result, ensure};
use bytes::{BufMut, Bytes};
use h2::client::SendRequest;
use tokio::net::TcpStream;

pub(crate) struct Client(SendRequest<Bytes>);

impl Client {
    pub(super) async fn new(stream: TcpStream) -> Result<Self> {
        let (sender, connection) = h2::client::handshake(stream).await?;
        tokio::spawn(connection);
        Ok(Self(sender))
    }

    pub(super) async fn put(&mut self, key: &str, value: &[u8]) -> Result<()> {
        self.call("Put", &[key.as_bytes(), value]).await.map(drop)
    }

    pub(super) async fn verify(&mut self, key: &str, value: &[u8]) -> Result<()> {
        let reply = self.call("Range", &[key.as_bytes()]).await?;
        ensure!(
            reply.windows(value.len()).any(|bytes| bytes == value),
            "wrong value for {key}"
        );
        Ok(())
    }

    async fn call(&mut self, method: &str, fields: &[&[u8]]) -> Result<Vec<u8>> {
        let request = http::Request::post(format!("http://localhost/etcdserverpb.KV/{method}"))
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(())?;
        std::future::poll_fn(|context| self.0.poll_ready(context)).await?;
        let (response, mut stream) = self.0.send_request(request, false)?;
        stream.send_data(encode(fields), true)?;
        let (head, mut body) = response.await?.into_parts();
        let mut reply = Vec::new();
        while let Some(chunk) = body.data().await.transpose()? {
            body.flow_control().release_capacity(chunk.len())?;
            reply.extend_from_slice(&chunk);
        }
        // A call that fails immediately has its status in the headers.
        let trailers = body.trailers().await?.unwrap_or(head.headers);
        ensure!(
            trailers
                .get("grpc-status")
                .is_some_and(|status| status == "0"),
            "{trailers:?}"
        );
        Ok(reply)
    }
}

/// Frames a protobuf message of `bytes` fields numbered from 1.
fn encode(fields: &[&[u8]]) -> Bytes {
    const UNCOMPRESSED: u8 = 0;
    const LENGTH_DELIMITED: u8 = 2;
    let mut frame = vec![UNCOMPRESSED];
    frame.put_u32(fields.iter().map(|field| 2 + field.len() as u32).sum());
    for (number, field) in (1..).zip(fields) {
        assert!(field.len() < 128, "the length must fit a one-byte varint");
        frame.put_slice(&[(number << 3) | LENGTH_DELIMITED, field.len() as u8]);
        frame.put_slice(field);
    }
    frame.into()
}
