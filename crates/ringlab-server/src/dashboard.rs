//! Serves the dashboard on its own, without a store.

pub(crate) mod files;

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::middleware;
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use self::files::{Files, NOT_INCLUDED};
use crate::gate::Gate;
use crate::http::conditions;
use crate::listener::Listener;
use crate::{Config, Error};

/// A server for the dashboard alone. It has no API and writes no files: the page simulates a
/// cluster in the browser.
pub struct Dashboard {
    listener: Listener,
}

impl Dashboard {
    /// Binds `address`, to serve the files of a built dashboard by their relative paths. Call this
    /// inside a Tokio runtime.
    ///
    /// # Errors
    ///
    /// Fails if there are no files or the address is unavailable.
    pub fn bind(
        address: SocketAddr,
        files: &BTreeMap<String, &'static [u8]>,
    ) -> Result<Self, Error> {
        if files.is_empty() {
            return Err(Error::Config(NOT_INCLUDED.into()));
        }
        let config = Config {
            listen: address,
            http_threads: Some(NonZeroUsize::MIN),
            ..Config::default()
        };
        let gate = Gate::new(&config);
        let revalidate = middleware::from_fn(async |request: Request, next: middleware::Next| {
            let conditions = conditions::of("/", &request);
            let response = next.run(request).await;
            match conditions {
                Some(conditions) => conditions::apply_to_read(&conditions, "/", response),
                None => response,
            }
        });
        let router = Router::new().fallback(get(file)).layer(revalidate);
        gate.open(router.with_state(Arc::new(Files::new(files))).into());
        let listener = Listener::bind(&config, gate)?;
        Ok(Self { listener })
    }

    /// Returns the bound address, with the actual port if port 0 was requested.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.listener.address()
    }

    /// Serves until `shutdown` completes, and then closes all connections.
    pub async fn run(mut self, shutdown: impl Future<Output = ()>) {
        self.listener.serve_while(shutdown).await;
    }
}

// Preserves the released bounds. No method can leave a `Dashboard` half changed: `run` consumes it.
impl UnwindSafe for Dashboard {}
impl RefUnwindSafe for Dashboard {}

impl fmt::Debug for Dashboard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Dashboard")
            .field(&self.local_addr())
            .finish()
    }
}

async fn file(State(files): State<Arc<Files>>, uri: Uri, request: HeaderMap) -> Response {
    let response = files
        .respond(uri.path().trim_start_matches('/'), &request)
        .await;
    let message = "no such file; the dashboard is at /, and only `ringlab serve` has an API\n";
    response.unwrap_or_else(|| (StatusCode::NOT_FOUND, message).into_response())
}
