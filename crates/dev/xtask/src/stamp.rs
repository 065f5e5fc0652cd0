//! Skips a build if neither its inputs nor its outputs have changed since it last ran.
//! A stamp file stores their hash between runs.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::Failure;
use crate::{files, git};

/// Runs `build`, unless the file `stamp` shows that it made the present `outputs` from the present
/// `inputs`. Both can be files or directories, and are compared by content.
pub(crate) fn build_if_changed(
    checkout: &Checkout,
    stamp: &Path,
    inputs: &[PathBuf],
    outputs: &[PathBuf],
    build: impl FnOnce() -> Result<(), Failure>,
) -> Result<(), Failure> {
    let of_inputs = hash(checkout, inputs)?;
    let digest = || hash(checkout, outputs).map(|hash| format!("{of_inputs:016x} {hash:016x}"));
    if stamp.exists() && files::read(stamp)? == digest()? {
        return Ok(());
    }
    build()?;
    files::write(stamp, &digest()?)
}

fn hash(checkout: &Checkout, paths: &[PathBuf]) -> Result<u64, Failure> {
    let mut found = Vec::new();
    for path in paths {
        found.extend(files::walk(&checkout.root().join(path))?);
    }
    let mut hasher = DefaultHasher::new();
    git::digests(checkout, found)?.hash(&mut hasher);
    Ok(hasher.finish())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn builds_again_only_after_an_input_or_the_output_has_changed() {
        let root = std::env::temp_dir().join(format!("xtask-stamp-{}", std::process::id()));
        let builds = || {
            let mut has_built = false;
            let [stamp, input, output] = ["stamp", "in", "out"].map(|name| root.join(name));
            let outputs = [output.clone()];
            build_if_changed(&Checkout::at(&root), &stamp, &[input], &outputs, || {
                has_built = true;
                files::write(&output.join("page"), "built")
            })
            .unwrap();
            has_built
        };
        for (file, text) in [
            ("in/a", "1"),
            ("in/a", "2"),
            ("in/b/c", ""),
            ("out/page", ""),
        ] {
            files::write(&root.join(file), text).unwrap();
            assert_eq!([builds(), builds()], [true, false], "{file}");
        }
        fs::remove_dir_all(root.join("out")).unwrap();
        assert!(builds());
        fs::remove_dir_all(&root).unwrap();
    }
}
