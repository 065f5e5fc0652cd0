//! Hashes what a step's result depends on: the code and the pages that it reads, the
//! published files that it tests, the toolchain and the variables that configure tests.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{env, fmt};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::steps::{Artefact, Sources, Step, TEST_CODE};
use crate::{dist, files, git};

/// Pages that the compiler or a build reads, and which therefore count as code.
const COMPILED_PAGES: [&str; 5] = [
    "crates/ringlab-browser/README.md",
    "crates/ringlab-core/README.md",
    "crates/ringlab-plan/README.md",
    "crates/ringlab-sim/data/README.md",
    "crates/ringlab/README.md",
];

/// The hashes of one step's inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Hashes {
    pub(super) sources: u64,
    artefact: u64,
}

impl fmt::Display for Hashes {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}", hash((self.sources, self.artefact)))
    }
}

/// The state of the sources at one moment.
pub(super) struct Inputs<'a> {
    checkout: &'a Checkout,
    /// The hash of everything that all steps depend on.
    shared: u64,
    /// The digest of each file of [`TEST_CODE`].
    tests: BTreeMap<PathBuf, String>,
    /// The digest of each file of the manual.
    manual: BTreeMap<PathBuf, String>,
}

impl<'a> Inputs<'a> {
    pub(super) fn read(checkout: &'a Checkout) -> Result<Self, Failure> {
        let (manual, code): (BTreeMap<_, _>, BTreeMap<_, _>) =
            git::digests(checkout, git::sources(checkout)?)?
                .into_iter()
                .partition(|(path, _)| is_manual(path));
        let test_code = BTreeSet::from_iter(git::sources_in(checkout, TEST_CODE)?);
        let (tests, code): (BTreeMap<_, _>, BTreeMap<_, _>) = code
            .into_iter()
            .partition(|(path, _)| test_code.contains(path));
        static VERSIONS: OnceLock<[Option<String>; 2]> = OnceLock::new();
        let version = |program| process::stdout(checkout.command(program).arg("--version"));
        let versions = VERSIONS.get_or_init(|| ["rustc", "node"].map(version));
        let variables = BTreeMap::from_iter(env::vars_os().filter(|(name, _)| {
            let name = name.to_string_lossy();
            name.starts_with("RINGLAB_") || name.ends_with("RUSTFLAGS")
        }));
        Ok(Inputs {
            checkout,
            shared: hash((code, versions, variables)),
            tests,
            manual,
        })
    }

    pub(super) fn of(&self, step: &Step) -> Result<Hashes, Failure> {
        Ok(Hashes {
            sources: hash((self.shared, self.selected(step.sources)?)),
            artefact: hash(self.artefact(step.artefact)?),
        })
    }

    /// Returns the digests of the tests and the pages among `sources`.
    fn selected(&self, sources: Sources) -> Result<Vec<(&PathBuf, &String)>, Failure> {
        Ok(match sources {
            Sources::Shared => Vec::new(),
            Sources::Tests(pathspecs) => {
                let paths = git::sources_in(self.checkout, pathspecs)?;
                let tests = self.tests.iter().filter(|(path, _)| paths.contains(path));
                tests.chain(self.pages_named_in(pathspecs)?).collect()
            }
            Sources::AllCode => self.tests.iter().collect(),
            Sources::Everything => self.tests.iter().chain(&self.manual).collect(),
        })
    }

    fn pages_named_in(&self, pathspecs: &[&str]) -> Result<Vec<(&PathBuf, &String)>, Failure> {
        // The closing quote leaves out comments. A path may be relative to any folder, so it is
        // matched without its leading `../`, and stands for each page that ends with it.
        let pattern = r#"[A-Za-z0-9_-][A-Za-z0-9_/-]*\.md["']"#;
        let strings = git::matches(self.checkout, pattern, pathspecs)?;
        let is_named = |page: &Path| {
            let mut paths = strings.iter().map(|it| it.trim_end_matches(['"', '\'']));
            paths.any(|path| page.ends_with(path))
        };
        let pages = self.manual.iter();
        Ok(pages.filter(|(page, _)| is_named(page)).collect())
    }

    /// Returns the digests of the artefact's files, or none if it has not been built.
    fn artefact(&self, artefact: Option<Artefact>) -> Result<Vec<(PathBuf, String)>, Failure> {
        let path = match artefact {
            None => return Ok(Vec::new()),
            Some(Artefact::Binary) => {
                dist::Archive::locate(self.checkout, Profile::Release)?.binary()
            }
            Some(Artefact::AllFiles) => dist::output(self.checkout, Profile::Release),
        };
        git::digests(self.checkout, files::walk(&path)?)
    }
}

fn is_manual(path: &Path) -> bool {
    // Tests and the binary's training run on the examples.
    let is_in_docs = path.starts_with("docs") && !path.starts_with("docs/examples");
    let is_markdown = path.extension().is_some_and(|extension| extension == "md");
    let is_compiled = COMPILED_PAGES.iter().any(|page| path == Path::new(page));
    is_in_docs || (is_markdown && !is_compiled)
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}
