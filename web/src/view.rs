//! What components show, made from snapshots: pure, so that it is tested without a browser.

pub mod comparison;
pub mod faults;
pub mod numbers;
pub mod rows;
pub mod settings;
pub mod topology;
pub mod trace;
pub mod verdict;
