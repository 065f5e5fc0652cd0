//! The contract on the stores that also run as WebAssembly, and what `Store` does under faults.
#![cfg(test)]

mod cases;
mod faults;
mod stores;
