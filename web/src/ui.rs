//! The controls, colours, formatting and view state that the views share.

pub(crate) mod click;
pub mod dom;
pub mod download;
pub(crate) mod download_notice;
pub mod field;
pub(crate) mod headline;
pub mod linked;
pub mod numbers;
pub mod palette;
pub mod route;
pub(crate) mod session;
pub mod settings;
pub mod state;
pub mod swatch;
pub mod text;
pub mod text_field;
pub mod widgets;
