//! Randomized fault injection with invariant checking.

pub mod script;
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
