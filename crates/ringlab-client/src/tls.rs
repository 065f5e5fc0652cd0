//! TLS that trusts the public authorities, or the certificates in a file, both as authorities and as the
//! server's own.
//!
//! `openssl req -x509` marks its certificate as an authority and gives it no alternative name, so
//! rustls by itself would refuse it from a server.

use std::error::Error;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use ringlab_core::kv::{self, Code};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
};

pub(crate) fn config(ca_certificate: Option<&Path>) -> kv::Result<ClientConfig> {
    #[allow(deprecated, reason = "the server uses ring, so it is already linked")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions");
    let Some(path) = ca_certificate else {
        let roots = RootCertStore::from_iter(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
        return Ok(builder.with_root_certificates(roots).with_no_client_auth());
    };
    let verifier = Verifier::read(path, provider).map_err(|error| {
        kv::Error::new(
            Code::BadRequest,
            format!("the CA certificate {}: {error}", path.display()),
        )
    })?;
    let builder = builder
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    Ok(builder.with_no_client_auth())
}

#[derive(Debug)]
struct Verifier {
    pinned: Vec<CertificateDer<'static>>,
    chains: Arc<WebPkiServerVerifier>,
}

impl Verifier {
    fn read(path: &Path, provider: Arc<CryptoProvider>) -> Result<Self, Box<dyn Error>> {
        let pinned: Vec<_> =
            CertificateDer::pem_slice_iter(&fs::read(path)?).collect::<Result<_, _>>()?;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(pinned.iter().cloned());
        if roots.is_empty() {
            return Err("the file has no PEM certificate".into());
        }
        let chains = WebPkiServerVerifier::builder_with_provider(roots.into(), provider).build()?;
        Ok(Self { pinned, chains })
    }
}

impl ServerCertVerifier for Verifier {
    /// A pinned certificate identifies the server by its key, so it needs no issuer. It must still
    /// be within its period of validity, which webpki checks first.
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let result = self
            .chains
            .verify_server_cert(end_entity, intermediates, name, ocsp, now);
        match result {
            Err(rustls::Error::InvalidCertificate(
                CertificateError::Expired
                | CertificateError::ExpiredContext { .. }
                | CertificateError::NotValidYet
                | CertificateError::NotValidYetContext { .. },
            )) => result,
            _ if self.pinned.iter().any(|pin| pin == end_entity) => {
                verify_name_if_any(end_entity, name).map(|()| ServerCertVerified::assertion())
            }
            _ => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chains
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chains
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}

/// Checks `name` against the certificate's alternative names, unless it has none.
fn verify_name_if_any(
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
) -> Result<(), rustls::Error> {
    match verify_server_name(&ParsedCertificate::try_from(certificate)?, name) {
        Err(rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext {
            presented,
            ..
        })) if presented.is_empty() => Ok(()),
        result => result,
    }
}
