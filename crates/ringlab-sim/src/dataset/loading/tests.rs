//! Tests for the loader's progress reporting.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::spec::Shape;

#[test]
fn reports_progress_through_all_stages() {
    let spec = DatasetSpec {
        shape: Shape::Uniform,
        keys: 200_000,
        seed: 1,
    };
    let mut loader = Loader::generate(spec).unwrap();
    let mut seen = vec![loader.progress()];
    let loaded = loop {
        let loaded = loader.step();
        seen.push(loader.progress());
        if let Some(loaded) = loaded {
            break loaded;
        }
    };
    let grows = |pair: &[Loading]| {
        pair[0].stage != pair[1].stage || pair[0].done < pair[1].done || pair[1].done == 1
    };
    assert!(seen.windows(2).all(grows), "{seen:?}");
    assert_eq!(seen[0].stage, Stage::Making);
    assert!(
        seen.iter()
            .filter(|loading| loading.stage == Stage::Sorting)
            .count()
            > 5
    );
    assert!(
        seen.iter()
            .all(|loading| loading.done <= loading.total.unwrap())
    );
    assert_eq!(
        (loaded.keyspace.len(), loaded.report.rows),
        (200_000, 200_000)
    );
    assert_eq!(loaded.report.format, None);
    assert!(loader.step().is_none());
}
