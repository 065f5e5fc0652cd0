//! Tests for the loader's samples and its progress reporting.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::dataset::keyfile::KeyFile;
use crate::spec::Shape;

#[test]
fn the_samples_load_as_they_do_through_the_reader() {
    let small = include_str!("../../../data/npm-downloads-5k.csv");
    for text in [small, str::from_utf8(SAMPLE).unwrap()] {
        let mut file = KeyFile::new("sample", None);
        file.feed(text.as_bytes()).unwrap();
        let read = file.complete().unwrap().finish();
        let loaded = Loader::sample("sample", text).unwrap().finish();
        assert_eq!(loaded.report, read.report);
        assert_eq!(loaded.keyspace.len(), read.keyspace.len());
        for row in 0..read.keyspace.len() {
            assert_eq!(loaded.keyspace.key(row), read.keyspace.key(row));
            assert_eq!(loaded.keyspace.load_of(row), read.keyspace.load_of(row));
        }
    }
    assert!(Loader::sample("sample", "key,requests\nchalk").is_none());
}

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
