//! Keeps the builder's paths out of a release. Panic messages would otherwise contain them.

use std::env;
use std::path::{self, PathBuf};

use crate::checkout::Checkout;
use crate::process::Failure;
use crate::tools;

/// Returns the rustc flags that rename each folder from which sources are compiled.
pub(crate) fn flags(checkout: &Checkout) -> Result<Vec<String>, Failure> {
    let mut folders = vec![
        (checkout.root().to_owned(), "."),
        (tools::sysroot(checkout)?, "rust"),
    ];
    folders.extend(cargo_home().map(|folder| (folder, "cargo")));
    // The last matching flag wins, and one folder may contain another.
    folders.sort();
    let flag = |(folder, name): (PathBuf, &str)| {
        format!("--remap-path-prefix={}={name}", folder.display())
    };
    Ok(folders.into_iter().map(flag).collect())
}

fn cargo_home() -> Option<PathBuf> {
    match env::var_os("CARGO_HOME") {
        Some(folder) => path::absolute(folder).ok(),
        None => Some(env::home_dir()?.join(".cargo")),
    }
}
