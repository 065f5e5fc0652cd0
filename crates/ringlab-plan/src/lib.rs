#![doc = include_str!("../README.md")]

pub mod placement;
pub mod plan;
