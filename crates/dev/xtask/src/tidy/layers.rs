//! Checks that the modules of the core, the planner, the simulator, the database, the server and the
//! dashboard depend on each other in one direction.

use super::Violation;
use super::paths::{is_within, references};
use super::repository::{File, Repository};

/// The layers of each crate, lowest first. A layer may use only those listed before it.
///
/// A module belongs to the layer with the longest matching path.
const CRATES: &[(&str, &[&str])] = &[
    (
        "crates/ringlab-core/src/",
        &[
            "time",
            "codec",
            "sorted",
            "property",
            "code",
            "limits",
            "ring",
            "keyspace",
            "store::model",
            "store::storage",
            "store::protocol",
            "store::coordinator",
            "store::gossip",
            "store::replica",
            "store::anti_entropy",
            "store::tombstone_gc",
            "store::membership",
            "store::recovery",
            "store::node",
            "store",
            "kv",
            "cluster",
            "internal",
        ],
    ),
    ("crates/ringlab-plan/src/", &["placement", "plan"]),
    (
        "crates/ringlab-sim/src/",
        &[
            "world", "server", "spec", "dataset", "engine", "lab", "simulate", "scenario",
            "internal",
        ],
    ),
    // The empty path stands for all other modules.
    ("crates/dev/ringlab-campaign/src/", &["", "run", "shrink"]),
    (
        "crates/ringlab-db/src/",
        &[
            "clock",
            "socket",
            "api_error",
            "terms",
            // The capitalized names are types, which are imported from the crate's root.
            "error",
            "Error",
            "config",
            "Config",
            "Peering",
            "backend",
            "watches",
            "driver",
            "peer",
            "cluster",
            "valkey",
            "store",
            "backup",
            "offline",
            "database",
            "internal",
        ],
    ),
    (
        "crates/ringlab-server/src/",
        &[
            // The types that the crate's root imports from `ringlab-db`.
            "DatabaseConfig",
            "Error",
            "Peering",
            "Tls",
            "valkey",
            // Its own modules, and the type that the root imports from the first.
            "config",
            "Config",
            "validation",
            "http_error",
            "workers",
            "access",
            "dashboard::files",
            "listener::pool",
            "listener::client_connection",
            "http",
            "gate",
            "listener",
            "dashboard",
            "server",
        ],
    ),
    (
        "web/workers/src/",
        &[
            "format",
            "spans",
            "setup",
            "route",
            "curriculum",
            "linked",
            "wire",
            "worker",
        ],
    ),
    (
        "web/src/",
        &[
            // The modules that the page imports from `ringlab-workers`.
            "format",
            "spans",
            "setup",
            "route",
            "curriculum",
            "linked",
            "wire",
            // Its own modules.
            "ui",
            "charts",
            "engine",
            "state",
            "hooks",
            "request",
            "picture",
            "mechanisms",
            "history",
            "views",
            "course",
            "app",
            "main",
        ],
    ),
];

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (root, layers) in CRATES {
        for file in &repository.files {
            if let Some(path) = file.path.strip_prefix(root)
                && let Some(module) = path.strip_suffix(".rs")
                && module != "lib"
                && !module
                    .split('/')
                    .any(|segment| matches!(segment, "tests" | "bin"))
            {
                violations.extend(check_file(file, &module.replace('/', "::"), layers));
            }
        }
    }
    violations
}

fn check_file(file: &File, module: &str, layers: &[&str]) -> Vec<Violation> {
    let Some(layer) = layer_of(module, layers) else {
        let message = format!("add module `{module}` to tidy/layers.rs");
        return vec![Violation::new(&file.path, 1, message)];
    };
    let mut violations = Vec::new();
    for reference in references(&file.text) {
        if let Some(target) = resolve(module, &reference.path)
            && layer_of(&target, layers).is_none_or(|used| used > layer)
        {
            let message = format!("`{target}` is not in a layer below `{}`", layers[layer]);
            violations.push(Violation::new(&file.path, reference.line, message));
        }
    }
    violations
}

fn layer_of(path: &str, layers: &[&str]) -> Option<usize> {
    (0..layers.len())
        .filter(|&index| layers[index].is_empty() || is_within(path, layers[index]))
        .max_by_key(|&index| layers[index].len())
}

/// Makes a `crate::` or `super::` path in `module` relative to the crate root.
fn resolve(module: &str, path: &str) -> Option<String> {
    if !path.starts_with("super::") {
        return path.strip_prefix("crate::").map(str::to_owned);
    }
    let mut segments: Vec<_> = module.split("::").collect();
    for segment in path.split("::") {
        if segment == "super" {
            segments.pop();
        } else {
            segments.push(segment);
        }
    }
    Some(segments.join("::"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violations(file: &str, text: &str) -> usize {
        check(&Repository::from_files([(format!("crates/{file}"), text)])).len()
    }

    #[test]
    fn rejects_upward_and_unlisted_dependencies() {
        for (file, text) in [
            (
                "ringlab-core/src/ring.rs",
                "use crate::{time, keyspace::Load};",
            ),
            (
                "ringlab-core/src/store/membership.rs",
                "use super::node::Node;",
            ),
            ("ringlab-core/src/ring.rs", "use crate::old_alias::Node;"),
            ("ringlab-core/src/unlisted.rs", ""),
            ("ringlab-db/src/driver.rs", "use crate::cluster::Cluster;"),
            ("ringlab-server/src/http/keys.rs", "use crate::gate::Gate;"),
            ("ringlab-sim/src/world/cluster.rs", "use crate::engine;"),
            ("dev/ringlab-campaign/src/checker.rs", "use super::run;"),
        ] {
            assert_eq!(violations(file, text), 1, "{file}: {text}");
        }
    }

    #[test]
    fn dashboard_modules_are_layered() {
        for (file, text, expected) in [
            ("src/views/cluster.rs", "use crate::course::card;", 1),
            ("workers/src/wire.rs", "use crate::worker::start;", 1),
            (
                "workers/src/worker/link.rs",
                "use crate::curriculum::judge;",
                0,
            ),
        ] {
            let repository = Repository::from_files([(format!("web/{file}"), text)]);
            assert_eq!(check(&repository).len(), expected, "{file}: {text}");
        }
    }

    #[test]
    fn allows_downward_dependencies_and_tests() {
        for (file, text) in [
            ("ringlab-core/src/store/node.rs", "use crate::ring::Ring;"),
            ("ringlab-core/src/ring/spec.rs", "use super::Ring;"),
            (
                "ringlab-core/src/ring/tests.rs",
                "use crate::keyspace::Load;",
            ),
        ] {
            assert_eq!(violations(file, text), 0, "{file}: {text}");
        }
    }
}
