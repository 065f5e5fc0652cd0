//! Values as JSON.

use ringlab_core::kv::{Code, Result, Store};
use serde::{Deserialize, Serialize};

use crate::watches::next;

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Card {
    votes: u32,
}

fn vote(card: Option<Card>) -> Option<Card> {
    let votes = card.unwrap_or_default().votes + 1;
    Some(Card { votes })
}

pub(crate) async fn values_are_json(store: &impl Store) -> Result<()> {
    let (cards, [put, updated]) = (store.json(), ["contract/json/a", "contract/json/b"]);
    let (one, two) = (Card { votes: 1 }, Card { votes: 2 });
    assert_eq!(cards.get(put).await?, None);
    cards.put(put, &one).await?;
    store.put(updated, r#"{ "votes": 0 }"#).await?;
    assert_eq!(cards.update(updated, vote).await?, Some(one));
    for key in [put, updated] {
        let value = store.read(key).await?.values.remove(0);
        assert_eq!(value.bytes, r#"{"votes":1}"#);
        assert_eq!(value.content_type, "application/json");
    }

    let (mut card, mut list) = (cards.watch(put), cards.watch_entries("contract/json/"));
    assert_eq!(next(&mut card).await?, Some(one));
    cards.update(put, vote).await?;
    assert_eq!(next(&mut card).await?, Some(two));
    let expected = [(put.into(), two), (updated.into(), one)];
    assert_eq!(next(&mut list).await?, expected);
    assert_eq!(cards.entries("contract/json/").await?, expected);
    Ok(())
}

pub(crate) async fn a_value_that_does_not_parse_names_its_key(store: &impl Store) -> Result<()> {
    let (cards, key) = (store.json::<Card>(), "contract/broken/a");
    store.put(key, r#"{"votes":"many"}"#).await?;
    let (mut card, mut list) = (cards.watch(key), cards.watch_entries("contract/broken/"));
    for error in [
        cards.get(key).await.err(),
        cards.update(key, vote).await.err(),
        cards.entries("contract/broken/").await.err(),
        next(&mut card).await.err(),
        next(&mut list).await.err(),
    ] {
        let error = error.expect("the value is no card");
        assert_eq!(error.code(), Code::InvalidValue);
        assert_eq!(error.key(), Some(key.as_bytes()));
        assert!(error.to_string().contains(key), "{error}");
    }
    store.delete(key).await?;
    assert_eq!(next(&mut card).await?, None);
    assert_eq!(next(&mut list).await?, []);
    Ok(())
}
