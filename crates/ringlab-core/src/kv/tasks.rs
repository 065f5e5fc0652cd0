//! Bounds and helpers for futures, which are `Send` natively and need not be on wasm32.

use std::pin::pin;
use std::sync::{Mutex, MutexGuard, PoisonError};

use futures_util::future::select;

pub(super) use self::target::{BoxFuture, BoxStream};
pub use self::target::{MaybeSend, MaybeSync};

#[cfg(not(target_arch = "wasm32"))]
mod target {
    pub(crate) use futures_util::future::BoxFuture;
    pub(crate) use futures_util::stream::BoxStream;

    /// `Send`, except on wasm32, where every type has this trait.
    pub trait MaybeSend: Send {}
    impl<T: Send + ?Sized> MaybeSend for T {}

    /// `Sync`, except on wasm32, where every type has this trait.
    pub trait MaybeSync: Sync {}
    impl<T: Sync + ?Sized> MaybeSync for T {}
}

#[cfg(target_arch = "wasm32")]
mod target {
    pub(crate) use futures_util::future::LocalBoxFuture as BoxFuture;
    pub(crate) use futures_util::stream::LocalBoxStream as BoxStream;

    /// `Send`, except on wasm32, where every type has this trait.
    pub trait MaybeSend {}
    impl<T: ?Sized> MaybeSend for T {}

    /// `Sync`, except on wasm32, where every type has this trait.
    pub trait MaybeSync {}
    impl<T: ?Sized> MaybeSync for T {}
}

/// Waits for whichever future ends first. If `one` is ready, `other` never starts.
pub(crate) async fn either(one: impl Future<Output = ()>, other: impl Future<Output = ()>) {
    select(pin!(one), pin!(other)).await;
}

/// Ignores poisoning, because a panic in the caller's code leaves nothing half changed.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
