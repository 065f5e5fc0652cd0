//! Checks that the tests of the portable libraries also run as WebAssembly. There, a plain `#[test]`
//! compiles and is silently left out.

use super::Violation;
use super::repository::{File, Repository};

const PORTABLE: [&str; 6] = [
    "crates/dev/ringlab-campaign/",
    "crates/dev/ringlab-contract/",
    "crates/ringlab-core/",
    "crates/ringlab-keyfile/",
    "crates/ringlab-plan/",
    "crates/ringlab-sim/",
];
const IMPORT: &str = "use wasm_bindgen_test::wasm_bindgen_test as test;";
const NATIVE_ONLY: &str = r#"not(target_arch = "wasm32")"#;

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    let is_portable = |file: &&File| PORTABLE.iter().any(|root| file.path.starts_with(root));
    let violation = |file: &File| {
        let line = file
            .text
            .lines()
            .position(|line| line.trim() == "#[test]")?;
        let is_left_out = !file.text.contains(IMPORT) && !is_native_only(repository, file);
        let message =
            format!("add `{IMPORT}` for wasm32, or declare the module `cfg({NATIVE_ONLY})`");
        is_left_out.then(|| Violation::new(&file.path, line + 1, message))
    };
    let files = repository.files.iter().filter(is_portable);
    files.filter_map(violation).collect()
}

/// Returns whether the module in `file`, or one that contains it, is not compiled for wasm32.
fn is_native_only(repository: &Repository, file: &File) -> bool {
    let excludes = |line: &str, start: &str| line.starts_with(start) && line.contains(NATIVE_ONLY);
    if file.text.lines().any(|line| excludes(line, "#![cfg(")) {
        return true;
    }
    let Some((directory, name)) = file.path.trim_end_matches(".rs").rsplit_once('/') else {
        return false;
    };
    let parents = [".rs", "/main.rs", "/lib.rs"].map(|suffix| format!("{directory}{suffix}"));
    let is_parent = |other: &&File| parents.contains(&other.path) && other.path != file.path;
    repository
        .files
        .iter()
        .find(is_parent)
        .is_some_and(|parent| {
            let declaration = format!("mod {name};");
            let upwards = parent.text.lines().rev();
            let above = upwards
                .skip_while(|line| !line.ends_with(&declaration))
                .skip(1);
            let mut attributes = above.take_while(|line| line.starts_with("#["));
            attributes.any(|line| excludes(line, "#[cfg(")) || is_native_only(repository, parent)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_needs_the_import_unless_a_module_around_it_is_native() {
        let native = format!("#[cfg({NATIVE_ONLY})]\n");
        for (root, import, expected) in [
            ("mod store;".to_owned(), "", 1),
            ("mod store;".to_owned(), IMPORT, 0),
            (format!("{native}#[expect(lint)]\nmod store;"), "", 0),
            (format!("{native}mod other;\nmod store;"), "", 1),
            (format!("#![cfg({NATIVE_ONLY})]\nmod store;"), "", 0),
        ] {
            let files = [
                ("main.rs", root.clone()),
                ("store.rs", "mod admin;".to_owned()),
                (
                    "store/admin.rs",
                    format!("{import}\n#[test]\nfn works() {{}}"),
                ),
            ];
            let files =
                files.map(|(path, text)| (format!("crates/ringlab-core/tests/it/{path}"), text));
            let found = check(&Repository::from_files(files));
            assert_eq!(found.len(), expected, "{root}");
        }
    }
}
