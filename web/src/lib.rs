//! The Ringlab dashboard: a Yew application that displays and controls a simulated cluster.
//!
//! The simulation runs in a web worker. The main thread sends it commands and renders the snapshots
//! that it returns.
//!
//! `web/README.md` lists the modules from the top layer down. Each uses only those below it.

pub mod app;
pub mod charts;
mod course;
pub mod engine;
mod history;
pub mod hooks;
mod mechanisms;
mod picture;
mod request;
pub mod state;
#[cfg(test)]
mod tests;
pub mod ui;
pub mod views;

use ringlab_workers::{curriculum, format, linked, route, setup, spans, wire};
