//! The Ringlab dashboard: a Yew application that displays and controls a simulated cluster.
//!
//! The simulation runs in a web worker. The main thread sends it commands and renders the snapshots
//! that it returns.
//!
//! `web/README.md` lists the modules from the top layer down. Each uses only those below it.

pub mod app;
pub mod charts;
mod course;
mod curriculum;
pub mod engine;
pub mod format;
mod history;
pub mod hooks;
pub mod linked;
mod mechanisms;
mod picture;
mod request;
pub mod route;
mod setup;
pub mod spans;
pub mod state;
pub mod ui;
pub mod views;
pub mod wire;
pub mod worker;
