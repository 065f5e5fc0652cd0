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

pub(crate) mod options;
mod terms;
mod headline;
pub(crate) mod dump;
mod analysis;
mod clients;
mod health;
mod change;
mod shares;
pub(crate) mod capacity;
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
pub(crate) mod document;
pub(crate) mod format;

#[cfg(test)]
mod tests;

pub use self::analysis::{Analysis, HotKey, KeySummary, Step};
pub use self::balance::{Balance, WeightChange, balance};
pub use self::capacity::Machines;
pub use self::change::Change;
pub use self::compare::{Comparison, Contender, CurvePoint, KeyTrace, compare};
pub use self::document::{Cell, Document, Report, Table};
use self::dump::Dump;
pub use self::dump::PartitionCheck;
pub use self::failures::{Failures, Heir, Outage, failures};
pub use self::locate::{Location, Locations, Locator, locate};
pub use self::migration::{Migration, MoveFormat, MovedKey};
pub use self::movement::{BrokerLoad, Plan, plan};
pub use self::options::{Measure, Options, PlanError};
pub use self::slots::SlotMove;
pub use self::tally::{NodeLoad, NodeTransfer};
pub use self::terms::Terms;
