//! Writes numbers, keys and lists as plain text, for both the page and the workers.

pub mod key_names;
pub mod numbers;
pub mod text;
