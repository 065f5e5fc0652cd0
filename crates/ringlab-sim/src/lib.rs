//! Tests an application on a simulated Ringlab cluster, natively or as WebAssembly.
//!
//! [`simulate`] runs an async test once for each seed, on the store's real code with a simulated network,
//! disks and clocks. It needs no runtime. A failure gives its seed, and a link that replays it in the dashboard.
//!
//! ```
//! use ringlab_sim::kv::{self, Store};
//! use ringlab_sim::{Options, simulate};
//!
//! /// The application's code, which also runs on a `Database`.
//! async fn add_item(store: impl Store, item: &str) -> kv::Result<()> {
//!     let append = |cart: Option<kv::Bytes>| Some([&cart.unwrap_or_default(), item.as_bytes()].concat());
//!     store.update("cart", append).await?;
//!     Ok(())
//! }
//!
//! simulate(Options::new().seeds(10), async |sim| {
//!     let tea = sim.spawn(add_item(sim.connect("phone"), "tea,"));
//!     add_item(sim.connect("laptop"), "jam,").await?;
//!     tea.await?;
//!     let cart = sim.connect("shop").get("cart").await?.unwrap_or_default();
//!     assert!(cart == "tea,jam," || cart == "jam,tea,");
//!     Ok(())
//! });
//! ```
//!
//! The [`Options`] say which faults strike at random, and the [`Simulation`] lets a test choose its own. They
//! can strike the store, and also the application: see [`Client::spawn`].

#![cfg_attr(
    not(feature = "internal"),
    allow(
        dead_code,
        unreachable_pub,
        unused_imports,
        clippy::enum_variant_names,
        clippy::wrong_self_convention,
        reason = "only the module `internal` exports the dashboard's part of the simulator"
    )
)]

mod world;
mod server;
mod spec;
mod dataset;
mod engine;
mod lab;
mod simulate;
#[cfg(feature = "internal")]
mod scenario;
#[cfg(feature = "internal")]
#[doc(hidden)]
pub mod internal;

#[doc(no_inline)]
pub use ringlab_core::kv;

pub use self::lab::test_run::FaultKind;
pub use self::simulate::{
    Client, Failure, FailureKind, Options, Simulation, Task, TaskOutput, TimedOut, simulate,
    try_simulate,
};
