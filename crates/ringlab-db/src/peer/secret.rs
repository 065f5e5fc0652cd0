//! The cluster secret: the cluster's id and the private key of its certificate authority.
//!
//! Each process issues itself a certificate at startup, and trusts no other authority. So there is
//! one file to distribute and nothing to renew, and whoever has that file is trusted completely.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use ringlab_core::store::model::version::ClusterId;
use ringlab_wire::protocol_names;
use tokio_rustls::rustls::pki_types::{PrivateKeyDer, UnixTime};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::time_provider::TimeProvider;
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig, crypto};

use super::tls::{Credentials, DOMAIN};
use crate::Error;

const PREFIX: &str = "ringlab-secret-v1:";
const FILE_BYTES_MAX: u64 = 1024;

pub(crate) struct Secret {
    pub(crate) cluster: ClusterId,
    authority: KeyPair,
}

/// The time at which certificates are checked. They are not meant to expire, so a machine with a
/// wrong clock has no reason to reject them.
#[derive(Debug)]
struct FixedTime;

impl TimeProvider for FixedTime {
    fn current_time(&self) -> Option<UnixTime> {
        Some(UnixTime::since_unix_epoch(Duration::from_secs(1 << 30)))
    }
}

impl Secret {
    pub(crate) fn generate(cluster: ClusterId) -> Self {
        Self {
            cluster,
            authority: generate_key(),
        }
    }

    /// Returns `None` if there is no such file.
    pub(crate) fn read(path: &Path) -> Result<Option<Self>, Error> {
        let mut bytes = Vec::new();
        match File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|error| Error::data(path, error))?,
        };
        #[cfg(unix)]
        if path
            .metadata()
            .is_ok_and(|file| std::os::unix::fs::MetadataExt::mode(&file) & 0o004 != 0)
        {
            tracing::warn!(
                ?path,
                "every user can read the cluster secret; run chmod 600 on it"
            );
        }
        let text = String::from_utf8_lossy(&bytes);
        // In UTF-16 of either byte order, a zero stands between any two ASCII characters.
        let is_utf_16 = !text.contains(PREFIX) && text.replace('\0', "").contains(PREFIX);
        let problem = if is_utf_16 {
            "it was saved as UTF-16; save it as UTF-8, or copy the original file again"
        } else {
            "it is not a cluster secret; copy the file that `ringlab init` or the first node \
             created or, if every copy is lost, move it away"
        };
        let secret = Self::parse(&text);
        secret.map(Some).ok_or_else(|| Error::data(path, problem))
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        let line = text.trim_start_matches('\u{feff}').trim();
        let (cluster, key) = line.strip_prefix(PREFIX)?.split_once(':')?;
        Some(Self {
            cluster: ClusterId(u64::from_str_radix(cluster, 16).ok()?),
            authority: URL_SAFE_NO_PAD.decode(key).ok()?.try_into().ok()?,
        })
    }

    /// Creates the file atomically and durably, readable only by its owner.
    pub(crate) fn create(&self, path: &Path) -> Result<(), Error> {
        self.write(path).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => Error::data(
                path,
                "it exists, and a cluster may depend on it; use it, or choose another path",
            ),
            io::ErrorKind::NotFound => Error::data(path, "its directory is missing; create it"),
            _ => Error::data(path, error),
        })
    }

    fn write(&self, path: &Path) -> io::Result<()> {
        let mut directory = std::path::absolute(path)?;
        directory.pop();
        let mut file = tempfile::NamedTempFile::new_in(&directory)?;
        let key = URL_SAFE_NO_PAD.encode(self.authority.serialize_der());
        writeln!(file, "{PREFIX}{:016x}:{key}", self.cluster.0)?;
        file.as_file().sync_all()?;
        file.persist_noclobber(path)?;
        File::open(directory)?.sync_all()
    }

    pub(super) fn credentials(&self) -> Credentials {
        self.issue()
            .expect("the key is valid and all other parameters are fixed")
    }

    #[allow(
        deprecated,
        reason = "ring has no post-quantum key exchange, but is far quicker to build"
    )]
    fn issue(&self) -> Result<Credentials, Box<dyn std::error::Error>> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params
            .distinguished_name
            .push(DnType::CommonName, "Ringlab cluster");
        let authority = CertifiedIssuer::self_signed(params, &self.authority)?;
        let mut roots = RootCertStore::empty();
        roots.add(authority.der().clone())?;

        let key = generate_key();
        let mut params = CertificateParams::new([format!("*.{DOMAIN}")])?;
        // Older releases go by their clock, which may have been reset.
        params.not_before = rcgen::date_time_ymd(1970, 1, 1);
        let certificate = params.signed_by(&key, &authority)?;
        let chain = vec![certificate.der().clone()];
        let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());

        let (roots, provider) = (Arc::new(roots), Arc::new(crypto::ring::default_provider()));
        let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone());
        let mut server = ServerConfig::builder_with_details(provider.clone(), Arc::new(FixedTime))
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(verifier.build()?)
            .with_single_cert(chain.clone(), key.clone_key())?;
        server.send_tls13_tickets = 0;
        let mut client = ClientConfig::builder_with_details(provider, Arc::new(FixedTime))
            .with_protocol_versions(&[&TLS13])?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)?;
        server.alpn_protocols = protocol_names();
        client.alpn_protocols.clone_from(&server.alpn_protocols);
        Ok(Credentials {
            server: Arc::new(server),
            connector: Arc::new(client).into(),
        })
    }
}

fn generate_key() -> KeyPair {
    KeyPair::generate_for(&rcgen::PKCS_ED25519)
        .expect("the operating system provides random numbers")
}
