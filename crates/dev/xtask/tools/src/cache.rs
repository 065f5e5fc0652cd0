//! Keeps the latest output for each set of options, in the folder `bindings` beside the module.
//!
//! Trunk runs wasm-bindgen on all four modules after every edit, although most edits change at most
//! one of them.

use std::fs::{self, File};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::io;
use std::path::Path;

/// Copies the output for `module` and `options` into `folder`. If none is kept for exactly these
/// bytes, first calls `run` with a module and the folder to write to.
pub(crate) fn generate<E: From<io::Error>>(
    module: &Path,
    options: impl Hash,
    folder: &Path,
    run: impl FnOnce(&Path, &Path) -> Result<(), E>,
) -> Result<(), E> {
    let key = BuildHasherDefault::<DefaultHasher>::new().hash_one(options);
    let entry = module.with_file_name(format!("bindings/{key:016x}"));
    let bytes = fs::read(module)?;
    fs::create_dir_all(&entry)?;
    // `cargo xtask serve` and the tests may run at the same time.
    let lock = File::create(entry.join("lock"))?;
    lock.lock()?;
    let [input, pending, output] =
        ["input.wasm", "pending.wasm", "output"].map(|name| entry.join(name));
    // Comparing is exact, and faster than hashing when this program is built without optimization.
    if !fs::read(&input).is_ok_and(|kept| kept == bytes) {
        // The input is absent until the output is whole, so an interrupted run leaves nothing to reuse.
        ignore_missing(fs::remove_file(&input))?;
        ignore_missing(fs::remove_dir_all(&output))?;
        // Cargo may replace the module meanwhile, so the output is made from a copy.
        fs::write(&pending, &bytes)?;
        run(&pending, &output)?;
        fs::rename(&pending, &input)?;
    }
    Ok(copy_contents(&output, folder)?)
}

fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

fn copy_contents(source: &Path, destination: &Path) -> io::Result<()> {
    fs::create_dir_all(destination)?;
    for entry in fs::read_dir(source)? {
        let entry = entry?;
        let copy = destination.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_contents(&entry.path(), &copy)?;
        } else {
            fs::copy(entry.path(), copy)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_is_reused_only_for_the_same_bytes_and_options() {
        let root = std::env::temp_dir().join(format!("bindings-{}", std::process::id()));
        fs::create_dir_all(&root).unwrap();
        let module = root.join("page.wasm");
        // Returns whether the tool ran, unless it failed. It fails halfway on the module "bad".
        let process = |bytes: &str, option: &str| {
            fs::write(&module, bytes).unwrap();
            let mut has_run = false;
            let result = generate(&module, option, &root.join("out"), |module, folder| {
                has_run = true;
                let text = fs::read_to_string(module)?;
                fs::create_dir_all(folder)?;
                fs::write(folder.join("page.js"), format!("{text} {option}"))?;
                match text.as_str() {
                    "bad" => Err(io::Error::other("the module is invalid")),
                    _ => Ok(()),
                }
            });
            result.ok()?;
            let output = fs::read_to_string(root.join("out/page.js")).unwrap();
            assert_eq!(output, format!("{bytes} {option}"));
            Some(has_run)
        };
        assert_eq!(process("one", "a"), Some(true));
        assert_eq!(process("one", "b"), Some(true));
        assert_eq!(process("one", "a"), Some(false));
        assert_eq!(process("two", "a"), Some(true));
        assert_eq!(process("bad", "a"), None);
        assert_eq!(process("bad", "a"), None);
        assert_eq!(process("two", "a"), Some(true));
        fs::remove_dir_all(&root).unwrap();
    }
}
