//! Geometry, hit testing, animation and painting for the ring canvas.

pub mod hit;
pub mod layout;
pub mod animation;
pub mod paint;
