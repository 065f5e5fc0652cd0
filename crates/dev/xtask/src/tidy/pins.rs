//! Checks that versions pinned in several files agree.

use super::Violation;
use super::repository::Repository;
use crate::tools::WASM_BINDGEN;

/// The major version of wasm-opt, which Trunk and npm spell differently.
const WASM_OPT: &str = "134";

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    let pins = [
        ("Cargo.toml", format!("wasm-bindgen = \"={WASM_BINDGEN}\"")),
        (
            "Cargo.lock",
            format!("name = \"wasm-bindgen\"\nversion = \"{WASM_BINDGEN}\""),
        ),
        ("Trunk.toml", format!("wasm_bindgen = \"{WASM_BINDGEN}\"")),
        ("Trunk.toml", format!("wasm_opt = \"version_{WASM_OPT}\"")),
        (
            "crates/dev/xtask/tools/Cargo.toml",
            format!("\nversion = \"{WASM_BINDGEN}\""),
        ),
        (
            "crates/dev/xtask/tools/Cargo.toml",
            format!("wasm-bindgen-cli-support = {{ version = \"={WASM_BINDGEN}\""),
        ),
        ("package.json", format!("\"binaryen\": \"{WASM_OPT}.0.0\"")),
    ];
    pins.into_iter()
        .filter(|(path, text)| {
            !repository
                .files
                .iter()
                .any(|file| file.path == *path && file.text.contains(text))
        })
        .map(|(path, text)| Violation::new(path, 1, format!("expected to contain `{text}`")))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn detects_mismatch_in_each_file() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let read = || Repository::read(&root).expect("the repository can be read");
        assert_eq!(check(&read()), []);
        for (path, from, to) in [
            ("Cargo.toml", "\"=0.2.", "\"=0.3."),
            (
                "Cargo.lock",
                "\"wasm-bindgen\"\nversion = \"0.2",
                "\"wasm-bindgen\"\nversion = \"0.3",
            ),
            ("Trunk.toml", "0.2.", "0.3."),
            ("Trunk.toml", "version_", "version_1"),
            (
                "crates/dev/xtask/tools/Cargo.toml",
                "version = \"=",
                "version = \"^",
            ),
            ("package.json", "\"binaryen\": \"", "\"binaryen\": \"^"),
        ] {
            let mut repository = read();
            let file = repository
                .files
                .iter_mut()
                .find(|file| file.path == path)
                .expect("the file is there");
            file.text = file.text.replace(from, to);
            assert_eq!(check(&repository).len(), 1, "{path}: {from} -> {to}");
        }
    }
}
