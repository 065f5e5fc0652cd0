//! A database as a [`kv::Store`]. The inherent methods do the work, and need no import.

use std::time::{Duration, SystemTime};

use ringlab_core::kv::{
    self, Bytes, Count, IncrementOptions, ListOptions, Page, ReadOptions, TouchOptions, Versions,
    WriteOptions, Written,
};

use super::Database;

impl kv::Store for Database {
    async fn get(&self, key: impl AsRef<[u8]> + Send) -> kv::Result<Option<Bytes>> {
        Self::get(self, key).await
    }

    async fn read_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        options: ReadOptions,
    ) -> kv::Result<Versions> {
        Self::read_with(self, key, options).await
    }

    async fn put_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        value: impl AsRef<[u8]> + Send,
        options: WriteOptions,
    ) -> kv::Result<Written> {
        Self::put_with(self, key, value, options).await
    }

    async fn delete_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        options: WriteOptions,
    ) -> kv::Result<Written> {
        Self::delete_with(self, key, options).await
    }

    async fn list(&self, prefix: impl AsRef<[u8]> + Send) -> kv::Result<Vec<Bytes>> {
        Self::list(self, prefix).await
    }

    async fn list_page(&self, options: ListOptions) -> kv::Result<Page> {
        Self::list_page(self, options).await
    }

    async fn increment_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        by: i64,
        options: IncrementOptions,
    ) -> kv::Result<Count> {
        Self::increment_with(self, key, by, options).await
    }

    async fn touch_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        ttl: Duration,
        options: TouchOptions,
    ) -> kv::Result<Option<SystemTime>> {
        Self::touch_with(self, key, ttl, options).await
    }

    async fn back_off(&self, limit: Duration) {
        let random = getrandom::u32().expect("the operating system provides random numbers");
        let pause = limit.mul_f64(f64::from(random) / 2_f64.powi(32));
        self.state.sleep(pause).await;
    }
}
