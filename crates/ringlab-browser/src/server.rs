//! A server, reached with `fetch`.

use std::fmt;
use std::time::Duration;

use ringlab_core::kv;

use crate::handle::{Handle, impl_store};
use crate::{convert, js};

/// The store of `ringlab serve`, or of the Valkey gateway.
///
/// A server on another origin needs `--cors-origin`. Clones are equal, and their watches share a long poll.
///
/// ```no_run
/// use ringlab_browser::ServerStore;
/// use ringlab_browser::kv::{self, Store};
///
/// # async fn example() -> kv::Result<()> {
/// let store = ServerStore::connect("http://127.0.0.1:3000")?;
/// store.increment("visits", 1).await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, PartialEq)]
pub struct ServerStore(Handle);

impl_store!(ServerStore);

/// The options of [`ServerStore::connect_with`].
#[derive(Clone, Default)]
#[must_use]
pub struct ServerOptions {
    token: Option<String>,
    timeout: Option<Duration>,
    retries: Option<u32>,
}

impl ServerStore {
    /// Creates a handle of the server at a URL. It sends nothing until the first call.
    ///
    /// # Errors
    ///
    /// Fails unless the address is an `http` or `https` URL.
    pub fn connect(address: impl Into<String>) -> kv::Result<Self> {
        Self::connect_with([address], ServerOptions::new())
    }

    /// Like [`Self::connect`], with options. Several addresses must belong to one cluster. The handle uses
    /// the first until it fails, and then the next.
    ///
    /// # Errors
    ///
    /// Fails if there is no address, or if an address or an option is invalid.
    pub fn connect_with(
        addresses: impl IntoIterator<Item: Into<String>>,
        options: ServerOptions,
    ) -> kv::Result<Self> {
        let connection = js::connect_to_server(
            addresses.into_iter().map(Into::into).collect(),
            options.token.as_deref(),
            options.timeout.map(convert::timeout_ms),
            options.retries,
        );
        Ok(Self(Handle::new(connection.map_err(convert::error)?)))
    }
}

impl ServerOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sends the server's bearer token.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(token.into());
        self
    }

    /// Limits each request, including its wait behind other calls. The default is 10 seconds.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Sets how many more times to try each address after a transient failure, where that is safe. The
    /// default is 3.
    pub const fn retries(mut self, retries: u32) -> Self {
        self.retries = Some(retries);
        self
    }
}

/// Leaves out the token.
impl fmt::Debug for ServerOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServerOptions")
            .field("timeout", &self.timeout)
            .field("retries", &self.retries)
            .finish_non_exhaustive()
    }
}
