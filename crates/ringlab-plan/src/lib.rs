#![doc = include_str!("../README.md")]
#![doc(test(attr(deny(deprecated))))]

pub mod placement;
pub mod plan;
mod compat;
