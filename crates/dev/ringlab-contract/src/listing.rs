//! Keys, pages and entries of a range.

use ringlab_core::kv::{Bytes, Code, Entry, ListOptions, Result, Store};

use crate::assert_refused;

const PREFIX: &str = "contract/list/";

/// Returns the values, joined.
pub(crate) fn values(entries: &[Entry]) -> String {
    let values = entries.iter().flat_map(|entry| &entry.versions.values);
    String::from_iter(values.map(|value| String::from_utf8_lossy(&value.bytes)))
}

pub(crate) async fn a_range_selects_entries(store: &impl Store) -> Result<()> {
    let key = |name: &str| Bytes::from([PREFIX, name].concat());
    for name in ["d", "b", "gone", "a", "c"] {
        store.put(key(name), name).await?;
    }
    store.put("contract/list0", "outside").await?;
    store.delete(key("gone")).await?;
    assert_eq!(store.list(PREFIX).await?, ["a", "b", "c", "d"].map(key));

    let all = ListOptions::from(PREFIX);
    let middle = all.clone().start(key("b")).end(key("d"));
    for (range, expected) in [
        (all.clone(), "abcd"),
        (all.clone().limit(3), "abc"),
        (all.clone().limit(20_000), "abcd"),
        (all.clone().reverse().limit(2), "dc"),
        (middle.clone(), "bc"),
        (middle.reverse(), "cb"),
    ] {
        assert_eq!(values(&store.entries(range).await?), expected);
    }
    assert_refused(store.entries(all.clone().limit(0)).await, Code::BadRequest);

    let first = store.list_page(all.clone().limit(3)).await?;
    assert_eq!(
        first.entries[0].versions.etag,
        store.read(key("a")).await?.etag
    );
    let rest = all.cursor(first.cursor.expect("a key is left"));
    assert_eq!(
        values(&[first.entries, store.entries(rest).await?].concat()),
        "abcd"
    );
    Ok(())
}
