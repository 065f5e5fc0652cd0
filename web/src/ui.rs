//! Widgets and colours. Nothing here knows the engine or the state of the page.

pub(crate) mod clipboard;
pub mod dom;
pub mod download;
pub(crate) mod headline;
pub mod palette;
pub(crate) mod prose;
pub(crate) mod session;
pub mod settings;
pub(crate) mod size;
pub mod tags;
pub mod text_field;
pub mod widgets;
