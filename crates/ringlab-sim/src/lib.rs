//! A deterministic simulator for Ringlab clusters.
//!
//! The same seed and commands produce the same history on every platform. [`world`] runs real nodes
//! on a simulated network, disks and clocks, and [`dataset`] loads or generates their keys. Two
//! drivers build on them:
//!
//! - [`engine`] takes interactive commands from the dashboard and the npm package, starting from a
//!   cluster [`spec`]. [`lab`] adds background traffic, metrics and a timeline to it, and runs
//!   applications' tests.
//! - [`scenario`] runs text scripts and compares their output.

pub mod world;
pub mod spec;
pub mod dataset;
pub mod engine;
pub mod lab;
pub mod scenario;
