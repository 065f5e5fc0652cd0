//! The Cluster view.

pub mod faults;
pub mod nodes;
pub mod request;
pub mod settings;
pub mod verdict;

#[cfg(test)]
mod tests;
