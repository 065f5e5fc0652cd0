//! Membership changes and the data transfers they require.

pub(crate) mod leader;
pub mod transfer;
