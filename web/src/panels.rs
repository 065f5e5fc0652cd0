//! The dashboard's panels.
//!
//! Each panel's module holds its component. Its `text` submodule holds the user-facing strings, and
//! its `model` submodule, if any, holds view logic that is tested without a browser. Panels receive
//! data as properties, and act through [`use_engine`](crate::hooks::use_engine) and
//! [`use_dispatch`](crate::hooks::use_dispatch).

pub mod comparison;
pub mod faults;
pub mod header;
pub mod inspect;
pub mod keys;
pub mod nodes;
pub mod request;
pub mod ring;
pub mod settings;
pub mod shortcuts;
pub mod stopped;
pub mod topology;
pub mod verdict;

#[cfg(test)]
mod tests;
