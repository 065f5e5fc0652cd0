//! Lists, hashes and searches the files of the working tree with Git.

use std::path::PathBuf;
use std::process::Command;

use crate::checkout::Checkout;
use crate::process::Failure;

/// Keeps a command line within every system's limit.
const PATHS_PER_COMMAND: usize = 200;

/// Returns the files that Git tracks or would add, relative to the root.
pub(crate) fn sources(checkout: &Checkout) -> Result<Vec<PathBuf>, Failure> {
    sources_in(checkout, &[])
}

/// Returns the [`sources`] that `pathspecs` select.
pub(crate) fn sources_in(checkout: &Checkout, pathspecs: &[&str]) -> Result<Vec<PathBuf>, Failure> {
    let mut git = checkout.command("git");
    git.args([
        "ls-files",
        "-z",
        "--cached",
        "--others",
        "--exclude-standard",
    ]);
    let listing = stdout(git.arg("--").args(pathspecs), &[0])?;
    let paths = listing.split_terminator('\0').map(PathBuf::from);
    // Git also lists a tracked file that has been deleted.
    let mut paths = Vec::from_iter(paths.filter(|path| checkout.root().join(path).is_file()));
    paths.sort();
    Ok(paths)
}

/// Pairs each path with the digest of its file. Git is much faster at this than xtask, which is
/// built without optimization.
pub(crate) fn digests(
    checkout: &Checkout,
    paths: Vec<PathBuf>,
) -> Result<Vec<(PathBuf, String)>, Failure> {
    let mut digests = Vec::new();
    for chunk in paths.chunks(PATHS_PER_COMMAND) {
        let mut git = checkout.command("git");
        git.args(["hash-object", "--no-filters", "--"]).args(chunk);
        digests.extend(stdout(&mut git, &[0])?.lines().map(String::from));
    }
    Ok(paths.into_iter().zip(digests).collect())
}

/// Returns every match of an extended regular expression in the files that `pathspecs` select.
pub(crate) fn matches(
    checkout: &Checkout,
    pattern: &str,
    pathspecs: &[&str],
) -> Result<Vec<String>, Failure> {
    let mut git = checkout.command("git");
    git.args(["grep", "--untracked", "-IhoE"])
        // The user's configuration may turn these on.
        .args(["--no-color", "--no-line-number", "--no-column"])
        .args([pattern, "--"])
        .args(pathspecs);
    // The status is 1 if nothing matches.
    let text = stdout(&mut git, &[0, 1])?;
    Ok(text.lines().map(String::from).collect())
}

fn stdout(git: &mut Command, expected_statuses: &[i32]) -> Result<String, Failure> {
    let failed = |cause: &str| {
        Failure::Missing(format!(
            "git failed: {}. A release needs Git, and a clone of the repository",
            cause.trim().trim_end_matches('.')
        ))
    };
    let output = git.output().map_err(|error| failed(&error.to_string()))?;
    match output.status.code() {
        Some(status) if expected_statuses.contains(&status) => {
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        }
        _ => Err(failed(&String::from_utf8_lossy(&output.stderr))),
    }
}
