//! Tells a client that has crashed from a later one of the same name.

use std::collections::BTreeMap;
use std::sync::Arc;

/// The life of a client's name, from its first connection or a crash to the next crash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Process {
    pub(super) name: Arc<str>,
    earlier_crashes: u32,
}

/// The number of crashes of each name that has had any.
#[derive(Debug, Default)]
pub(super) struct Processes(BTreeMap<String, u32>);

impl Processes {
    pub(super) fn current(&self, name: &str) -> Process {
        Process {
            name: name.into(),
            earlier_crashes: self.crashes(name),
        }
    }

    pub(super) fn has_crashed(&self, process: &Process) -> bool {
        process.earlier_crashes < self.crashes(&process.name)
    }

    pub(super) fn crash(&mut self, name: &str) {
        *self.0.entry(name.to_owned()).or_default() += 1;
    }

    fn crashes(&self, name: &str) -> u32 {
        self.0.get(name).copied().unwrap_or(0)
    }
}
