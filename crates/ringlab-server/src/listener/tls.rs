//! Loads and reloads the server's TLS identity.

use std::fmt;
use std::sync::Arc;

use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{ServerConfig, crypto};

use crate::{Error, Tls};

/// A handle to the certificate that a server presents.
#[derive(Clone)]
pub struct Certificate {
    files: Tls,
    current: watch::Sender<TlsAcceptor>,
}

impl Certificate {
    pub(super) fn load(files: &Tls) -> Result<Self, Error> {
        Ok(Self {
            files: files.clone(),
            current: watch::Sender::new(acceptor(files)?),
        })
    }

    /// Reads the certificate and its key again, for new connections. Open ones are not affected.
    ///
    /// # Errors
    ///
    /// Fails if a file is unusable or the two do not match. The old certificate then stays in use.
    pub fn reload(&self) -> Result<(), Error> {
        self.current.send_replace(acceptor(&self.files)?);
        Ok(())
    }

    pub(super) fn acceptor(&self) -> TlsAcceptor {
        self.current.borrow().clone()
    }
}

impl fmt::Debug for Certificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Certificate").field(&self.files).finish()
    }
}

#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but is far quicker to build"
)]
fn acceptor(files: &Tls) -> Result<TlsAcceptor, Error> {
    let chain: Vec<_> = CertificateDer::pem_file_iter(&files.certificate)
        .and_then(Iterator::collect)
        .map_err(|error| Error::tls(&files.certificate, error))?;
    if chain.is_empty() {
        return Err(Error::tls(&files.certificate, "it holds no certificate"));
    }
    let key =
        PrivateKeyDer::from_pem_file(&files.key).map_err(|error| Error::tls(&files.key, error))?;
    let mut config = ServerConfig::builder_with_provider(crypto::ring::default_provider().into())
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
        .map_err(|error| Error::tls(&files.key, error))?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(config).into())
}
