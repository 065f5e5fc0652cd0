//! Several operations in one call.

use ringlab_core::kv::{Code, Condition, Operation, Outcome, Result, Store, WriteOptions};

use crate::assert_refused;

pub(crate) async fn a_batch_has_a_result_for_each_operation(store: &impl Store) -> Result<()> {
    let key = "contract/batch";
    let if_absent = WriteOptions::new().condition(Condition::Absent);
    let operations = [
        Operation::put(key, "first"),
        Operation::put_with(key, "second", if_absent),
        Operation::put("", "no key"),
        Operation::get(key),
        Operation::delete(key),
        Operation::get(key),
    ];
    let results = store.batch(operations).await;
    let [put, late, invalid, found, delete, missing] = results.try_into().expect("six results");
    assert_refused(late, Code::PreconditionFailed);
    assert_refused(invalid, Code::BadRequest);
    let found = found?.into_versions()?;
    assert_eq!(found.value()?, Some("first".into()));
    assert_eq!(found.etag, put?.into_written()?.etag);
    assert_eq!(delete?.into_written()?.etag, None);
    assert_eq!(missing?.into_versions()?.value()?, None);
    assert_eq!(store.batch([]).await, []);
    Ok(())
}

/// The keys fit neither in one request nor on one page.
pub(crate) async fn a_batch_has_any_length(store: &impl Store) -> Result<()> {
    let keys = Vec::from_iter((0..1010).map(|number| format!("contract/many/{number:04}")));
    let results = store
        .batch(keys.iter().map(|key| Operation::put(key, key)))
        .await;
    let outcomes: Vec<Outcome> = results.into_iter().collect::<Result<_>>()?;
    let entries = store.entries("contract/many/").await?;
    assert_eq!((outcomes.len(), entries.len()), (keys.len(), keys.len()));
    for ((key, entry), outcome) in keys.iter().zip(entries).zip(outcomes) {
        assert_eq!(entry.key, key);
        assert_eq!(entry.versions.etag, outcome.into_written()?.etag);
    }
    Ok(())
}
