//! Skips a build if neither its inputs nor its output have changed since it last ran.
//! A stamp file stores their hash between runs.

use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};

use crate::files;
use crate::process::Failure;

/// Runs `build`, unless the file `stamp` shows that it made the present `output` from the present
/// `inputs`. Both can be files or directories, and are compared by content.
pub(crate) fn build_if_changed(
    stamp: &Path,
    inputs: &[PathBuf],
    output: &Path,
    build: impl FnOnce() -> Result<(), Failure>,
) -> Result<(), Failure> {
    let mut of_inputs = DefaultHasher::new();
    for input in inputs {
        hash(input, &mut of_inputs)?;
    }
    let digest = || {
        let mut hasher = of_inputs.clone();
        hash(output, &mut hasher).map(|()| format!("{:016x}", hasher.finish()))
    };
    if stamp.exists() && output.exists() && files::read(stamp)? == digest()? {
        return Ok(());
    }
    build()?;
    files::write(stamp, &digest()?)
}

fn hash(path: &Path, hasher: &mut DefaultHasher) -> Result<(), Failure> {
    path.hash(hasher);
    if path.is_dir() {
        for child in files::list(path)? {
            hash(&child, hasher)?;
        }
    } else {
        fs::read(path).map_err(files::failed(path))?.hash(hasher);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn builds_again_only_after_an_input_or_the_output_has_changed() {
        let root = std::env::temp_dir().join(format!("xtask-stamp-{}", std::process::id()));
        let builds = || {
            let mut has_built = false;
            let [stamp, input, output] = ["stamp", "in", "out"].map(|name| root.join(name));
            build_if_changed(&stamp, &[input], &output, || {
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
