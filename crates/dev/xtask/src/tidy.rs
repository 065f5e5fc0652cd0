//! Repository-wide checks of layering, version pins and the set-up of tests.

mod dashboard;
mod layers;
mod manifests;
pub(crate) mod nameable;
mod paths;
mod pins;
mod repository;
mod version;
mod wasm_tests;

use std::fmt;
use std::path::Path;

use crate::process::Failure;
use repository::Repository;

/// A rule violation and its location.
#[derive(Debug, PartialEq)]
pub(crate) struct Violation {
    path: String,
    line: usize,
    message: String,
}

impl Violation {
    fn new(path: &str, line: usize, message: impl Into<String>) -> Violation {
        Violation {
            path: path.to_owned(),
            line,
            message: message.into(),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}: {}", self.path, self.line, self.message)
    }
}

const RULES: &[fn(&Repository) -> Vec<Violation>] = &[
    layers::check,
    dashboard::check,
    manifests::check,
    pins::check,
    version::check,
    wasm_tests::check,
];

/// Returns every violation in the repository at `root`.
pub(crate) fn check(root: &Path) -> Result<Vec<Violation>, Failure> {
    let repository = Repository::read(root)?;
    Ok(RULES.iter().flat_map(|rule| rule(&repository)).collect())
}

/// Returns the first place that does not have the workspace's version.
pub(crate) fn version_mismatch(root: &Path) -> Result<Option<Violation>, Failure> {
    Ok(version::check(&Repository::read(root)?).into_iter().next())
}
