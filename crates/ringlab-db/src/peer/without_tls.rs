//! Stands in for the cluster secret and TLS if the feature `peers` is off. No secret can be read or
//! created, so the network never starts.

use std::io::{self, ErrorKind};
use std::path::Path;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::ClusterId;
use tokio::net::TcpStream;

use crate::Error;

pub(super) type Stream = TcpStream;

pub(crate) struct Secret {
    pub(crate) cluster: ClusterId,
}

pub(super) struct Credentials;

impl Secret {
    pub(crate) const fn generate(cluster: ClusterId) -> Self {
        Self { cluster }
    }

    pub(crate) fn read(_path: &Path) -> Result<Option<Self>, Error> {
        Err(missing_feature())
    }

    pub(crate) fn create(&self, _path: &Path) -> Result<(), Error> {
        Err(missing_feature())
    }

    pub(super) const fn credentials(&self) -> Credentials {
        Credentials
    }
}

impl Credentials {
    pub(super) async fn connect(
        &self,
        _socket: TcpStream,
        _from: Option<NodeId>,
        _extra_protocol: Option<Vec<u8>>,
    ) -> io::Result<Stream> {
        Err(ErrorKind::Unsupported.into())
    }

    pub(super) async fn accept(
        &self,
        _socket: TcpStream,
        _on_stranger: impl FnOnce(NodeId),
    ) -> io::Result<(Stream, Vec<Vec<u8>>)> {
        Err(ErrorKind::Unsupported.into())
    }
}

pub(super) fn prepare(_stream: &Stream) -> io::Result<u8> {
    Err(ErrorKind::Unsupported.into())
}

fn missing_feature() -> Error {
    Error::missing_feature("peers", "clusters of processes")
}
