//! The page: it shows what a worker's engine says and sends it what the person wants.
//!
//! In reading order:

pub mod app;
pub mod canvas;
pub mod components;
pub mod engine;
pub mod held;
pub mod hooks;
pub mod pace;
pub mod palette;
pub mod state;
pub mod text;
pub mod view;
pub mod wire;
pub mod worker;
