//! `ringlab export` and `ringlab import`. Both stream, so a backup may be larger than memory.

mod check;
mod destination;
mod export;
mod import;
mod reader;
mod repeats;
mod uploads;

pub(crate) use export::Export;
pub(crate) use import::Import;
