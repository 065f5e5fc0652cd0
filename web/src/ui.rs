//! The controls, colours, formatting and view state that the panels share.

pub(crate) mod click;
pub mod field;
pub mod numbers;
pub mod palette;
pub mod state;
pub mod swatch;
pub mod text;
pub mod text_field;
