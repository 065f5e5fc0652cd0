//! The rules of the course: its addresses, the runs that its steps start with, and its challenges.
//!
//! The worker needs these to open and mark a run. The text and the components are in `course`.

pub mod address;
pub mod attempt;
pub mod chapters;
pub mod judge;
