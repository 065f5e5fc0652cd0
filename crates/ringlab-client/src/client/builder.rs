//! The options of a [`Client`].

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use hyper::Uri;
use hyper::header::HeaderValue;
use ringlab_core::kv::{Code, Error, Result};

use super::Client;
use super::sender::Sender;
use super::slots::Slots;
use super::transport::Transport;
use crate::tls;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// The options of a [`Client`].
///
/// ```no_run
/// let client = ringlab_client::Client::builder(["https://db1:3000", "https://db2:3000"])
///     .token(std::env::var("RINGLAB_TOKEN")?)
///     .ca_certificate("cert.pem")
///     .build()?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone)]
#[must_use]
pub struct ClientBuilder {
    urls: Vec<String>,
    token: Option<String>,
    ca_certificate: Option<PathBuf>,
    timeout: Duration,
    retries: u32,
    concurrency: u16,
}

impl ClientBuilder {
    pub(super) const fn new(urls: Vec<String>) -> Self {
        Self {
            urls,
            token: None,
            ca_certificate: None,
            timeout: DEFAULT_TIMEOUT,
            retries: 3,
            concurrency: 96,
        }
    }

    /// Sends this bearer token.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(token.into());
        self
    }

    /// Trusts this PEM file instead of the public authorities. It holds either authorities, or the
    /// server's own certificate.
    pub fn ca_certificate(mut self, path: impl Into<PathBuf>) -> Self {
        self.ca_certificate = Some(path.into());
        self
    }

    /// Limits the time of each attempt. The first includes any wait behind the client's other calls.
    ///
    /// The default is 20 seconds, which is longer than a server or a gateway holds a write.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Sets how many more rounds of all addresses may follow the first. The default is 3.
    pub const fn retries(mut self, retries: u32) -> Self {
        self.retries = retries;
        self
    }

    /// Limits the calls in progress, each of which takes a connection. Watches do not count. The
    /// default is 96.
    ///
    /// Writes may use three quarters of the limit, so that they never keep a read waiting. Likewise one key,
    /// the batches and the listings each leave a quarter to the other calls of their kind.
    pub const fn concurrency(mut self, concurrency: u16) -> Self {
        self.concurrency = concurrency;
        self
    }

    /// Creates the client, without connecting.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::BadRequest`] if an option is invalid, or the file of certificates is unusable.
    pub fn build(self) -> Result<Client> {
        if self.urls.is_empty() {
            return Err(invalid("the client has no URL; give it at least one"));
        }
        if self.timeout.is_zero() || self.concurrency == 0 {
            return Err(invalid(
                "the timeout and the concurrency must be above zero",
            ));
        }
        let urls = self
            .urls
            .iter()
            .map(|url| parse_url(url))
            .collect::<Result<_>>()?;
        let authorization = self.token.as_deref().map(authorization).transpose()?;
        let tls = tls::config(self.ca_certificate.as_deref())?;
        let transport = Transport::new(urls, authorization, tls);
        let slots = Slots::new(self.concurrency.into());
        Ok(Client::with_sender(Sender::new(
            transport,
            slots,
            self.timeout,
            self.retries,
        )))
    }
}

impl fmt::Debug for ClientBuilder {
    /// Leaves out the token, and the URLs, which have not been checked for a password yet.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientBuilder").finish_non_exhaustive()
    }
}

/// Returns the URL without a trailing slash.
fn parse_url(text: &str) -> Result<String> {
    let authority = text
        .split("//")
        .last()
        .and_then(|rest| rest.split('/').next());
    if authority.is_some_and(|authority| authority.contains('@')) {
        return Err(invalid(
            "a URL must have no user or password; pass a token instead",
        ));
    }
    let is_base = |url: Uri| {
        let has_valid_port =
            url.port().is_some() || url.authority().map(|it| it.as_str()) == url.host();
        matches!(url.scheme_str(), Some("http" | "https"))
            && url.host() != Some("")
            && has_valid_port
    };
    if text.contains(['?', '#']) || !text.parse().is_ok_and(is_base) {
        return Err(invalid(&format!(
            "expected a URL such as http://127.0.0.1:3000, but got {text:?}"
        )));
    }
    Ok(text.trim_end_matches('/').to_owned())
}

fn authorization(token: &str) -> Result<HeaderValue> {
    let is_plain = !token.is_empty() && token.is_ascii() && token.trim_ascii() == token;
    let header = HeaderValue::try_from(format!("Bearer {token}"))
        .ok()
        .filter(|_| is_plain);
    let mut header = header.ok_or_else(|| {
        invalid("the token must be printable ASCII, and not empty; remove any line break or space around it")
    })?;
    header.set_sensitive(true);
    Ok(header)
}

fn invalid(message: &str) -> Error {
    Error::new(Code::BadRequest, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_timeout_exceeds_the_longest_wait_of_a_gateway() {
        let cases: serde_json::Value = serde_json::from_str(ringlab_contract::CASES).unwrap();
        let longest = cases["limits"]["longest_wait_ms"].as_u64().unwrap();
        assert!(DEFAULT_TIMEOUT > Duration::from_millis(longest));
    }
}
