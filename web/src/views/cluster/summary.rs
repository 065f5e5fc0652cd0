//! Puts the cluster's health, its balance and its latest change into words.

pub(super) mod balance;
pub(super) mod change;
pub(super) mod health;
#[cfg(test)]
pub(super) mod tests;
