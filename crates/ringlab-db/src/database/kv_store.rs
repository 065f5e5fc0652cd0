//! A database as a [`kv::Store`]. The inherent methods need no import.

use std::time::{Duration, SystemTime};

use ringlab_core::kv::{self, Bytes, ListOptions, Operation, Outcome, Page, Session, Versions};

use super::Database;

impl kv::Store for Database {
    async fn execute(&self, operation: Operation) -> kv::Result<Outcome> {
        self.run(operation).await
    }

    async fn list_page(&self, options: ListOptions) -> kv::Result<Page> {
        Self::list_page(self, options).await
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> kv::Result<Option<Versions>> {
        self.watch_after(key, after)?.next().await.map(Some)
    }

    fn now(&self) -> SystemTime {
        SystemTime::now()
    }

    /// Ends early if the database is closed.
    async fn sleep(&self, duration: Duration) {
        self.state.sleep(duration).await;
    }

    fn session(&self) -> &Session {
        &self.session
    }

    async fn get(&self, key: impl AsRef<[u8]> + kv::MaybeSend) -> kv::Result<Option<Bytes>> {
        Self::get(self, key).await
    }

    async fn list(&self, prefix: impl AsRef<[u8]> + kv::MaybeSend) -> kv::Result<Vec<Bytes>> {
        Self::list(self, prefix).await
    }

    async fn execute_all(&self, operations: Vec<Operation>) -> Vec<kv::Result<Outcome>> {
        self.run_batch(operations).await
    }
}
