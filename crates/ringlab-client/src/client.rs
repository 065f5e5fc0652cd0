//! The async client, which implements [`Store`].

mod attempts;
mod batch;
mod builder;
mod sender;
mod slots;
mod transport;
mod watcher;

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use ringlab_core::kv::{
    Bytes, ListOptions, Operation, Outcome, Page, Result, Session, Store, Versions,
};

pub use self::builder::ClientBuilder;
use self::sender::Sender;
use self::slots::Lane;
use self::watcher::Watcher;
use crate::exchange::{self, Shape};

/// The most keys that a server puts on a page.
const PAGE_KEYS_MAX: u32 = 10_000;

/// An async client of a server, a cluster of processes or a gateway. Its methods are those of [`Store`].
///
/// It runs on Tokio, with I/O and time enabled. Clones share their connections.
///
/// ```no_run
/// use ringlab_client::Client;
/// use ringlab_client::kv::Store;
///
/// # async fn example() -> ringlab_client::kv::Result<()> {
/// let client = Client::new("http://127.0.0.1:3000")?;
/// client.put("user:42", "ada").await?;
///
/// let mut states = client.watch("user:42");
/// while let Some(state) = states.next().await {
///     println!("{:?}", state?.value()?);
/// }
/// # Ok(())
/// # }
/// ```
///
/// # Failures
///
/// After a [transient](crate::kv::Error::is_transient) failure, the client repeats a read, and a write
/// that certainly had no effect. It tries each address in turn, pauses, and then starts another
/// [round](ClientBuilder::retries). The pause includes the server's `Retry-After`, but if that exceeds
/// 30 seconds, the call fails instead. Later calls begin at the address that last worked.
///
/// A write that [may be stored](crate::kv::Error::may_be_stored) is never repeated. A write whose future
/// you drop may be stored too.
///
/// # Watches
///
/// Up to 1,000 watches share one long poll, and so one connection. A live list reads its range once a
/// second, and after each of the client's own writes to it.
#[derive(Clone)]
pub struct Client {
    sender: Arc<Sender>,
    watcher: Arc<Watcher>,
    session: Session,
}

impl Client {
    /// Creates a client of the server at `url` with the default options, without connecting.
    ///
    /// # Errors
    ///
    /// Fails if `url` is not one such as `http://127.0.0.1:3000`.
    pub fn new(url: impl Into<String>) -> Result<Self> {
        Self::builder([url]).build()
    }

    /// Starts a client with other options. All `urls` must lead to the same store.
    pub fn builder(urls: impl IntoIterator<Item: Into<String>>) -> ClientBuilder {
        ClientBuilder::new(urls.into_iter().map(Into::into).collect())
    }

    fn with_sender(sender: Sender) -> Self {
        let sender = Arc::new(sender);
        Self {
            watcher: Arc::new(Watcher::new(sender.clone())),
            sender,
            session: Session::new(),
        }
    }

    async fn page(&self, options: &ListOptions, shape: Shape) -> Result<Page> {
        // A range has the limit of a key.
        let bounds = [
            Some(options.get_prefix()),
            options.get_start(),
            options.get_end(),
        ];
        for bound in bounds
            .into_iter()
            .flatten()
            .filter(|bound| !bound.is_empty())
        {
            Operation::get(bound).check()?;
        }
        self.sender
            .call(Lane::LISTINGS, &exchange::page(options, shape))
            .await
    }
}

impl Store for Client {
    async fn execute(&self, operation: Operation) -> Result<Outcome> {
        let exchange = exchange::operation(&operation);
        self.sender.call(Lane::of(&[operation]), &exchange).await
    }

    async fn execute_all(&self, operations: Vec<Operation>) -> Vec<Result<Outcome>> {
        let mut results = Vec::with_capacity(operations.len());
        for part in exchange::split(&operations) {
            results.extend(batch::run(&self.sender, part).await);
        }
        results
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        let shape = Shape {
            is_ordered: true,
            has_values: true,
        };
        self.page(&options, shape).await
    }

    /// Asks for neither values nor order, so it works on a gateway with any number of keys.
    async fn list(&self, prefix: impl AsRef<[u8]> + Send) -> Result<Vec<Bytes>> {
        let mut options = ListOptions::new().prefix(prefix).limit(PAGE_KEYS_MAX);
        let mut keys = Vec::new();
        loop {
            let page = self.page(&options, Shape::default()).await?;
            keys.extend(page.entries.into_iter().map(|entry| entry.key));
            let Some(cursor) = page.cursor else { break };
            options = options.cursor(cursor);
        }
        keys.sort_unstable();
        keys.dedup();
        Ok(keys)
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        self.watcher.changed(exchange::watched(key, after)).await
    }

    fn now(&self) -> SystemTime {
        SystemTime::now()
    }

    async fn sleep(&self, duration: Duration) {
        tokio::time::sleep(duration).await;
    }

    async fn back_off(&self, limit: Duration) {
        self.sleep(attempts::jitter(limit)).await;
    }

    fn session(&self) -> &Session {
        &self.session
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let urls = self.sender.transport.urls();
        f.debug_struct("Client")
            .field("urls", &urls)
            .finish_non_exhaustive()
    }
}
