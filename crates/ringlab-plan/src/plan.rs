//! Answers "what happens if I change my cluster?" for any [`Topology`](crate::placement::Topology).
//!
//! [`plan`], [`balance`], [`failures`] and [`compare`] each return an [`Analysis`], which takes a
//! stream of keys in bounded memory. Every result is plain data, and renders as text, CSV or
//! Markdown through [`Report`].
//!
//! ```
//! # use ringlab_plan as ringlab;
//! use ringlab::placement::registry::Descriptor;
//! use ringlab::placement::topology::{Edit, Node, Topology};
//! use ringlab::plan::{self, Change, Options};
//!
//! let topology = Topology::new(Descriptor::RING, vec![Node::new("a"), Node::new("b")])?;
//! let change = Change::Edits(vec![Edit::Add(Node::new("c"))]);
//! let mut analysis = plan::plan(&topology, &change, &Options::default())?;
//! for user in 0..1_000 {
//!     analysis.push(format!("user:{user}").as_bytes(), 1, Some(200))?;
//! }
//! let plan = analysis.finish()?;
//! assert!(plan.transfers.iter().all(|transfer| transfer.to == "c"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod options;
mod terms;
mod headline;
mod dump;
mod analysis;
mod clients;
mod health;
mod change;
mod shares;
mod diff;
mod tally;
mod majority;
mod slots;
mod locate;
mod movement;
mod migration;
mod balance;
mod failures;
mod compare;
mod document;
pub mod format;

#[cfg(test)]
mod tests;

pub use self::analysis::{Analysis, HotKey, Input, Step};
pub use self::balance::{Balance, WeightChange, balance};
pub use self::change::Change;
pub use self::compare::{Comparison, Contender, CurvePoint, KeyTrace, compare};
pub use self::document::{Cell, Document, Report, Style, Table};
pub use self::dump::{Dump, PartitionCheck};
pub use self::failures::{Failures, Heir, Outage, failures};
pub use self::locate::{Location, Locations, Locator, locate};
pub use self::migration::{KeyMove, Migration, MoveFormat};
pub use self::movement::{BrokerLoad, Plan, plan};
pub use self::options::{Measure, Options, PlanError};
pub use self::slots::SlotMove;
pub use self::tally::{NodeLoad, Transfer};
pub use self::terms::Terms;
