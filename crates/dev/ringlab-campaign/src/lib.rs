//! Randomized fault injection with invariant checking.
//!
//! A seed generates a [`script`] of [`workload`] operations, [`fault`]s and operator actions, and a
//! [`trial`] extends it. The [`run`] module executes that while the [`checker`]s compare the cluster
//! with an [`oracle`], and [`shrink`] minimizes a failure. Independently, [`history_checker`]
//! verifies the [`operation_history`] that clients observed. [`injected_bug`] tests that the
//! checkers can fail.

pub mod script;
pub mod trial;
pub mod fault;
pub mod workload;
pub mod run;
pub mod checker;
pub mod oracle;
pub mod settings_bounds;
pub mod operation_history;
pub mod history_checker;
pub mod injected_bug;
pub mod shrink;
