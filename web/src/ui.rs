//! Widgets, colours and formatting. Nothing here knows the engine or the state of the page.

pub(crate) mod click;
pub(crate) mod clipboard;
pub mod dom;
pub mod download;
pub(crate) mod headline;
pub mod numbers;
pub mod palette;
pub(crate) mod prose;
pub(crate) mod session;
pub mod settings;
pub mod tags;
pub mod text;
pub mod text_field;
pub mod widgets;
