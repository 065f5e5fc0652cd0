//! The ring and its inspector.

pub mod inspect;
pub mod ring;
