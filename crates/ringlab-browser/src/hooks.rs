//! Yew hooks for any [`Store`], with typed values as JSON. A component that unmounts ends its watches.
//!
//! ```no_run
//! use ringlab_browser::SavedStore;
//! use ringlab_browser::hooks::{use_store, use_value};
//! use yew::prelude::*;
//!
//! #[component]
//! fn App() -> Html {
//!     match use_store((), async |()| SavedStore::connect("notes").await) {
//!         None => html! { "Loading" },
//!         Some(Err(error)) => html! { error.to_string() },
//!         Some(Ok(store)) => html! { <Like {store} /> },
//!     }
//! }
//!
//! #[derive(PartialEq, Properties)]
//! struct Props {
//!     store: SavedStore,
//! }
//!
//! #[component]
//! fn Like(Props { store }: &Props) -> Html {
//!     let liked = use_value::<bool>(store, "liked");
//!     let checked = liked.get() == Some(&true);
//!     html! { <input type="checkbox" {checked} onchange={move |_| liked.set(!checked)} /> }
//! }
//! ```

mod entries;
mod live;
mod value;

use std::cell::OnceCell;

use futures_util::future::{AbortHandle, abortable};
use ringlab_core::kv::{self, Store};
use yew::platform::spawn_local;
use yew::prelude::*;

pub use self::entries::{UseEntriesHandle, use_entries};
pub use self::value::{UseValueHandle, use_value};

/// Connects when the component mounts, and again whenever `deps` change. Returns `None` while it connects.
///
/// Pass the store on as a property or a context. To choose it at run time, return an [`AnyStore`](kv::AnyStore).
#[hook]
pub fn use_store<D, S, F>(deps: D, connect: F) -> Option<kv::Result<S>>
where
    D: Clone + PartialEq + 'static,
    S: Store,
    F: AsyncFnOnce(D) -> kv::Result<S> + 'static,
{
    let outcome = use_memo(deps.clone(), |_| OnceCell::new());
    let render = use_force_update();
    let current = outcome.get().cloned();
    use_effect_with(deps, move |deps| {
        let deps = deps.clone();
        let task = Task::spawn(async move {
            _ = outcome.set(connect(deps).await);
            render.force_update();
        });
        || drop(task)
    });
    current
}

/// A task that ends when this is dropped.
struct Task(AbortHandle);

impl Task {
    fn spawn(future: impl Future<Output = ()> + 'static) -> Self {
        let (future, handle) = abortable(future);
        spawn_local(async { _ = future.await });
        Self(handle)
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}
