//! Checks the copies of the workspace's version that Cargo and npm cannot derive from it.

use super::Violation;
use super::repository::Repository;
use crate::VERSION;

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    let mut violations = Vec::new();
    for file in &repository.files {
        for (index, line) in file.text.lines().enumerate() {
            if let Some(expected) = expected_copy(&file.path, line)
                && !line.contains(&expected)
            {
                let message = format!("change this version to the workspace's, {expected}");
                violations.push(Violation::new(&file.path, index + 1, message));
            }
        }
    }
    violations
}

fn expected_copy(path: &str, line: &str) -> Option<String> {
    match path {
        // A published crate must name the exact versions of the crates it depends on.
        "Cargo.toml" if line.starts_with("ringlab") && line.contains("version =") => {
            Some(format!("\"={VERSION}\""))
        }
        // npm reads this manifest before it builds the package from a git URL.
        "package.json" if line.starts_with("  \"version\":") => Some(format!("\"{VERSION}\"")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_stale_copies() {
        let stale = |operator: &str, version: &str| {
            let cargo = format!(
                "crc = {{ version = \"3\" }}\nringlab = {{ version = \"{operator}{version}\" }}"
            );
            let npm = format!("  \"version\": \"{version}\",");
            let repository = Repository::from_files([("Cargo.toml", cargo), ("package.json", npm)]);
            let violations = check(&repository).into_iter();
            violations
                .map(|violation| violation.line)
                .collect::<Vec<_>>()
        };
        assert_eq!(stale("=", "0.0.1"), [2, 1]);
        assert_eq!(stale("", VERSION), [2]);
        assert_eq!(stale("=", VERSION), []);
    }
}
