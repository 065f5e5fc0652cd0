//! What only Ringlab's other crates need. It may change in any release.

pub use crate::detect::HEAD_BYTES;
pub use crate::error::BAD_ROWS_KEPT_MAX;
pub use crate::gzip::GZIP_SLICE_BYTES;
