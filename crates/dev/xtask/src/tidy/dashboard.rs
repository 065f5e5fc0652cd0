//! Checks that only the dashboard's worker uses the engine. The UI sees commands and snapshots.
//! Also checks that the page does not import the worker, and that the Cluster view does not import the
//! course's `curriculum` module.

use super::Violation;
use super::paths::{is_within, references};
use super::repository::Repository;

/// Modules whose types cross the worker boundary, and the sort helpers.
const SHARED: &[&str] = &[
    "ringlab_core::internal::model",
    "ringlab_core::internal::sorted",
    "ringlab_core::keyspace",
    "ringlab_plan::internal::IMPORT_BYTES_MAX",
    "ringlab_plan::internal::format",
    "ringlab_plan::placement::redis_slot",
    "ringlab_plan::placement::topology::Hashed",
    "ringlab_plan::placement::topology::KeyKind",
    "ringlab_plan::plan",
    "ringlab_core::ring",
    "ringlab_core::store::model",
    "ringlab_core::time",
    "ringlab_sim::internal::dataset::loading",
    "ringlab_sim::internal::dataset::reader",
    "ringlab_sim::internal::engine::protocol",
    "ringlab_sim::internal::lab::protocol",
    "ringlab_sim::internal::lab::sampling::SAMPLE_KEYS",
    "ringlab_sim::internal::spec",
];

/// Returns whether the file at `path` in a crate's `src/` must not use `target`, although no layer forbids it.
fn is_banned(path: &str, target: &str) -> bool {
    (is_within(target, "ringlab_workers::worker") && !path.starts_with("bin/"))
        || (is_within(target, "crate::curriculum") && path.starts_with("views/cluster"))
}

pub(super) fn check(repository: &Repository) -> Vec<Violation> {
    let mut violations = Vec::new();
    for file in &repository.files {
        let roots = ["web/src/", "web/workers/src/"];
        let Some(path) = roots.iter().find_map(|root| file.path.strip_prefix(root)) else {
            continue;
        };
        if path.split(['/', '.']).any(|segment| segment == "tests") {
            continue;
        }
        for reference in references(&file.text) {
            let within = |module: &&str| is_within(&reference.path, module);
            if is_banned(path, &reference.path) {
                let message = format!("this module must not use `{}`", reference.path);
                violations.push(Violation::new(&file.path, reference.line, message));
            }
            if !path.starts_with("worker")
                && ["ringlab_core", "ringlab_plan", "ringlab_sim"]
                    .iter()
                    .any(within)
                && !SHARED.iter().any(within)
            {
                let message = format!("only the worker may use `{}`", reference.path);
                violations.push(Violation::new(&file.path, reference.line, message));
            }
        }
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allows(path: &str, text: &str) -> bool {
        check(&Repository::from_files([(path, text)])).is_empty()
    }

    #[test]
    fn only_worker_may_use_engine() {
        for text in [
            "use ringlab_sim::internal::engine::{Engine, protocol::Command};",
            "use ringlab_core::store::node::Node;",
            "use ringlab_sim::*;",
        ] {
            assert!(!allows("web/src/app.rs", text), "{text}");
            assert!(allows("web/workers/src/worker/state.rs", text), "{text}");
        }
    }

    #[test]
    fn cluster_view_may_not_use_the_course() {
        let text = "use crate::curriculum::address::Chapter;";
        assert!(!allows("web/src/views/cluster/ring.rs", text));
        assert!(allows("web/src/app.rs", text));
    }

    #[test]
    fn worker_and_components_stay_apart() {
        let text = "use ringlab_workers::worker::start;";
        assert!(!allows("web/src/app.rs", text));
        assert!(allows("web/src/bin/worker.rs", text));
    }

    #[test]
    fn ui_may_use_protocol_types() {
        assert!(allows(
            "web/src/app.rs",
            "use ringlab_sim::internal::engine::protocol::Command;"
        ));
    }
}
