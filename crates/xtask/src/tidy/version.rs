//! Checks the copies of the workspace's version that Cargo and npm cannot derive from it.

use super::Violation;
use super::repository::Repository;
use crate::VERSION;

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    let expected = format!("\"{VERSION}\"");
    let mut violations = Vec::new();
    for file in &repository.files {
        for (index, line) in file.text.lines().enumerate() {
            if has_copy(&file.path, line) && !line.contains(&expected) {
                let message = format!("change this version to the workspace's, {expected}");
                violations.push(Violation::new(&file.path, index + 1, message));
            }
        }
    }
    violations
}

fn has_copy(path: &str, line: &str) -> bool {
    match path {
        // A published crate must name the versions of the crates it depends on.
        "Cargo.toml" => line.starts_with("ringlab") && line.contains("version ="),
        // npm reads this manifest before it builds the package from a git URL.
        "package.json" => line.starts_with("  \"version\":"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_stale_copies() {
        let stale = |version: &str| {
            let cargo =
                format!("crc = {{ version = \"3\" }}\nringlab = {{ version = \"{version}\" }}");
            let npm = format!("  \"version\": \"{version}\",");
            let repository = Repository::from_files([("Cargo.toml", cargo), ("package.json", npm)]);
            let violations = check(&repository).into_iter();
            violations
                .map(|violation| violation.line)
                .collect::<Vec<_>>()
        };
        assert_eq!(stale("0.0.1"), [2, 1]);
        assert_eq!(stale(VERSION), []);
    }
}
