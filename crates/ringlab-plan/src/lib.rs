#![doc = include_str!("../README.md")]

pub mod placement;
pub mod plan;

/// What only Ringlab's other crates need. It may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::placement::import::IMPORT_BYTES_MAX;
    pub use crate::placement::topology::hashed::whisper_metric;
    pub use crate::placement::topology::key_type::looks_typed;
    pub use crate::placement::topology::parse::LEAVE_OUT;
    pub use crate::placement::topology::server_line::without_comment;
    pub use crate::plan::capacity::set_machine_sizes;
    pub use crate::plan::document::table::{Style, row_renderer};
    pub use crate::plan::dump::Dump;
    pub use crate::plan::options::use_charts;

    /// Formats numbers and users' text as the reports do.
    pub mod format {
        pub use crate::plan::format::{
            bytes, capitalized, count, csv_field, duration, factor, key, percent, plural, quoted,
        };
    }
}
