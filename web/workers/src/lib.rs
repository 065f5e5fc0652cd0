//! The dashboard's two web workers, and the modules that they share with the page.
//!
//! They are a crate of their own so that an edit of a view cannot change them. `web/README.md` lists
//! the modules from the top layer down.

#![allow(
    missing_docs,
    clippy::missing_errors_doc,
    reason = "only the page uses this crate"
)]

pub mod curriculum;
pub mod format;
pub mod linked;
pub mod route;
pub mod setup;
pub mod spans;
pub mod wire;
pub mod worker;
