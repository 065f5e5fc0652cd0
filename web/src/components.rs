//! One part of the page a file. Data comes down as properties; what a person wants goes to the
//! engine or to the view through the two handles of [`crate::hooks`].

pub mod add_node;
pub mod comparison;
pub mod faults;
pub mod field;
pub mod generator;
pub mod header;
pub mod inspect;
pub mod keys;
pub mod node_row;
pub mod nodes;
mod once;
pub mod replace;
pub mod request;
pub mod ring;
pub mod settings;
pub mod settings_table;
pub mod shortcuts;
pub mod siblings;
pub mod stopped;
pub mod swatch;
pub mod text_field;
pub mod topology;
pub mod trace;
pub mod transfer;
pub mod verdict;
