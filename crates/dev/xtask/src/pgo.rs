//! Profile-guided optimization (PGO): builds an instrumented executable, runs it to record a
//! profile, and builds it again with that profile.

use std::fs;
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{files, output, tools};

/// The variable that tells an instrumented executable where to write its profile when it exits.
pub(crate) const PROFILE_VARIABLE: &str = "LLVM_PROFILE_FILE";

/// One of the two builds. Both need the same Cargo profile and features, because those determine
/// the symbol names by which rustc looks functions up in the recorded profile.
pub(crate) struct Pass {
    pub(crate) is_instrumented: bool,
    /// The flag to add to rustc's.
    pub(crate) flag: String,
    /// Cargo's target directory. Each pass has its own, so that neither invalidates the other.
    pub(crate) target: PathBuf,
}

/// Builds the executable `name` with PGO, and returns its path.
///
/// `compile` runs one pass and returns the executable's path. `train` receives the instrumented
/// executable and the value for [`PROFILE_VARIABLE`]. It is skipped while the code is unchanged.
pub(crate) fn build(
    checkout: &Checkout,
    name: &str,
    compile: impl Fn(Pass) -> Result<PathBuf, Failure>,
    train: impl FnOnce(&Path, &Path) -> Result<(), Failure>,
) -> Result<PathBuf, Failure> {
    let profdata = tools::profdata(checkout)?;
    let folder = checkout.path("target/trained").join(name);
    output::print(format_args!("Building {name} with instrumentation."));
    let instrumented = compile(Pass {
        is_instrumented: true,
        flag: "-Cprofile-generate".into(),
        target: folder.join("instrumented"),
    })?;
    let profile = folder.join("merged.profdata");
    if !is_newer(&profile, &instrumented) {
        let runs = folder.join("runs");
        // Profiles from earlier builds do not match this one.
        files::recreate(&runs)?;
        train(&instrumented, &runs.join("%p.profraw"))?;
        let mut merge = checkout.command(profdata);
        process::run(merge.args(["merge", "--output"]).arg(&profile).arg(runs))?;
    }
    output::print(format_args!("Building {name} with its profile."));
    compile(Pass {
        is_instrumented: false,
        flag: format!("-Cprofile-use={}", profile.display()),
        target: folder.join("optimized"),
    })
}

/// Returns `true` if both files exist and `file` was modified after `other`.
fn is_newer(file: &Path, other: &Path) -> bool {
    let modified = |path: &Path| {
        fs::metadata(path)
            .and_then(|metadata| metadata.modified())
            .ok()
    };
    modified(file).is_some_and(|at| modified(other).is_some_and(|other| at > other))
}
