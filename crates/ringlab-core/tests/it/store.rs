//! Tests of the store through `Node::step`, on a small cluster with an instant network.

mod admin;
mod batches;
mod cluster;
mod conditions;
mod direct;
mod expiry;
mod last_copy;
mod membership;
mod possible_loss;
mod refill;
mod repair;
mod requests;
mod rollback;
mod upkeep;
