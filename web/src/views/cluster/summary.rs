//! Puts the cluster's health, its balance and its latest change into words.

pub(crate) mod balance;
pub(crate) mod change;
pub(crate) mod health;
#[cfg(test)]
pub(super) mod tests;
