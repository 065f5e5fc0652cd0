//! Checks the dependencies between crates.

use super::Violation;
use super::repository::{File, Repository};

/// Each workspace crate, with the workspace crates it may depend on. The prefix `ringlab-` is omitted.
const INTERNAL: &[(&str, &[&str])] = &[
    ("core", &[]),
    ("plan", &["core"]),
    ("ringlab", &["core", "plan"]),
    ("keyfile", &["core", "plan"]),
    ("sim", &["core", "keyfile"]),
    ("campaign", &["core", "sim"]),
    ("disk", &["core"]),
    ("wire", &["core"]),
    ("db", &["client", "core", "disk", "wire"]),
    ("server", &["client", "core", "db", "wire"]),
    ("client", &["core"]),
    ("cli", &["client", "core", "keyfile", "plan", "server"]),
    ("loadgen", &["client"]),
    ("store-bindings", &["core"]),
    ("browser", &["core", "store-bindings"]),
    ("browser-bench", &["browser"]),
    ("wasm", &["core", "plan", "sim", "store-bindings"]),
    ("web", &["client", "core", "plan", "sim", "workers"]),
    ("workers", &["core", "plan", "sim"]),
    ("bench", &["ringlab", "disk", "sim"]),
    ("fuzz", &["core", "plan", "sim", "wire"]),
    ("compat", &["core", "disk"]),
    ("contract", &["core"]),
    ("testkit", &[]),
    ("yew-app", &["browser"]),
    ("tools", &[]),
    ("wasm-bindgen-test-runner", &[]),
    ("xtask", &[]),
];

/// Platform-specific dependencies, with the crates that may use them.
const PLATFORM: &[(&[&str], &[&str])] = &[
    (
        &["wasm-bindgen"],
        &[
            "ringlab-sim",
            "ringlab-browser",
            "ringlab-browser-bench",
            "ringlab-store-bindings",
            "ringlab-wasm",
            "ringlab-web",
            "ringlab-workers",
            "ringlab-yew-app",
        ],
    ),
    (
        &["js-sys"],
        &[
            "ringlab-core",
            "ringlab-browser",
            "ringlab-browser-bench",
            "ringlab-store-bindings",
            "ringlab-wasm",
            "ringlab-web",
            "ringlab-workers",
            "ringlab-yew-app",
        ],
    ),
    (
        &[
            "wasm-bindgen-futures",
            "web-sys",
            "serde-wasm-bindgen",
            "gloo",
        ],
        &[
            "ringlab-browser",
            "ringlab-browser-bench",
            "ringlab-store-bindings",
            "ringlab-wasm",
            "ringlab-web",
            "ringlab-workers",
            "ringlab-yew-app",
        ],
    ),
    (&["utoipa"], &["ringlab-client", "ringlab-server"]),
    (
        &["yew"],
        &[
            "ringlab-browser",
            "ringlab-browser-bench",
            "ringlab-web",
            "ringlab-yew-app",
        ],
    ),
    (&["axum", "utoipa-axum"], &["ringlab-server"]),
    (
        &["hyper"],
        &["ringlab-client", "ringlab-server", "ringlab-loadgen"],
    ),
    (
        &["tokio"],
        &[
            "ringlab-db",
            "ringlab-server",
            "ringlab-cli",
            "ringlab-client",
            "ringlab-loadgen",
        ],
    ),
];

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    repository
        .files
        .iter()
        .filter(|document| document.path.ends_with("/Cargo.toml"))
        .flat_map(check_manifest)
        .collect()
}

fn check_manifest(manifest: &File) -> Vec<Violation> {
    let mut results = Vec::new();
    let name = package(&manifest.text);
    let Some((_, allowed)) = INTERNAL
        .iter()
        .find(|(internal, _)| *internal == short(name))
    else {
        let message = format!("add crate `{name}` to tidy/manifests.rs");
        return vec![Violation::new(&manifest.path, 1, message)];
    };
    for (line, dependency) in dependencies(&manifest.text) {
        let internal = dependency.starts_with("ringlab");
        let wrong_platform = PLATFORM
            .iter()
            .any(|(restricted, users)| restricted.contains(&dependency) && !users.contains(&name));
        if (internal && !allowed.contains(&short(dependency))) || wrong_platform {
            let message = format!("`{name}` may not depend on `{dependency}`");
            results.push(Violation::new(&manifest.path, line, message));
        }
    }
    results
}

fn short(name: &str) -> &str {
    name.trim_start_matches("ringlab-")
}

fn package(text: &str) -> &str {
    text.lines()
        .find_map(|line| line.strip_prefix("name = \"")?.strip_suffix('"'))
        .unwrap_or_default()
}

/// Lists a manifest's non-dev dependencies with their line numbers. Assumes one dependency per line
/// under a section header.
fn dependencies(text: &str) -> Vec<(usize, &str)> {
    let (mut results, mut inside) = (Vec::new(), false);
    for (index, line) in text.lines().enumerate() {
        if let Some(header) = line.strip_prefix('[') {
            let header = header.trim_end_matches(']');
            inside = header.ends_with("dependencies") && !header.ends_with("dev-dependencies");
        } else if inside && !line.starts_with([' ', '#']) {
            let name = line.split(['=', '.', ' ']).next().unwrap_or_default();
            if !name.is_empty() {
                results.push((index + 1, name));
            }
        }
    }
    results
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(name: &str, rest: &str) -> Vec<usize> {
        let text = format!("[package]\nname = \"{name}\"\n{rest}");
        let results = check(&Repository::from_files([("crates/a/Cargo.toml", text)]));
        results
            .into_iter()
            .map(|violation| violation.line)
            .collect()
    }

    #[test]
    fn rejects_unlisted_internal_dependency() {
        assert_eq!(
            lines("ringlab", "[dependencies]\nringlab-sim.workspace = true"),
            [4]
        );
        assert_eq!(
            lines("ringlab-sim", "[dependencies]\nringlab-web = \"1\""),
            [4]
        );
        assert_eq!(
            lines(
                "ringlab-sim",
                "[dependencies]\nringlab-core.workspace = true"
            ),
            []
        );
    }

    #[test]
    fn restricts_platform_dependencies() {
        let web = "[target.'cfg(unix)'.dependencies]\nserde = \"1\"\nweb-sys = { version = \"1\" }";
        assert_eq!(lines("ringlab", web), [5]);
        assert_eq!(lines("ringlab-web", web), []);
        assert_eq!(lines("ringlab-web", "[dependencies]\ntokio = \"1\""), [4]);
    }

    #[test]
    fn ignores_dev_dependencies() {
        let test = "[dev-dependencies]\njs-sys = \"1\"\n[lints]\nweb-sys = true";
        assert_eq!(lines("ringlab", test), []);
    }

    #[test]
    fn rejects_unlisted_crate() {
        assert_eq!(lines("ringlab-more", ""), [1]);
    }
}
