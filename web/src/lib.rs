//! The Ringlab dashboard: a Yew application that displays and controls a simulated cluster.
//!
//! The simulation runs in a web worker. The main thread sends it commands and renders the snapshots
//! that it returns.
//!
//! - [`app`] is the root component, which lays out the [`views`]. Plan, Compare and Live are a second
//!   application, which is downloaded when one of them is first opened.
//! - `picture` draws the ring, its keys and its nodes, and `request` plays a request on it.
//! - `history` works out the result of each action, and draws it and the earlier ones.
//! - `mechanisms` draws Merkle trees, gossip, version vectors and the load of each node.
//! - `course` holds the chapters, their challenges and the Learn view.
//! - [`ui`] holds plain widgets and formatting, [`state`] the selection and the open panels, and
//!   [`hooks`] the browser integration.
//! - [`engine`] polls the worker and stores its latest state.
//! - [`wire`] defines the messages between the two threads.
//! - [`worker`] runs the simulation, loads keys and does each view's long work. It starts a second
//!   worker for the planner.

pub mod app;
pub mod charts;
mod course;
pub mod engine;
mod history;
pub mod hooks;
mod mechanisms;
mod picture;
mod request;
mod setup;
pub mod state;
pub mod ui;
pub mod views;
pub mod wire;
pub mod worker;
