//! An application's logic, written once for every store.

use ringlab::kv::{self, Store};
use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize, Deserialize)]
struct Card {
    title: String,
    is_done: bool,
}

/// Adds a card and finishes it. Returns the titles of the finished cards, once a live list shows this one among them.
pub async fn add_and_finish(store: &impl Store, title: &str) -> kv::Result<Vec<String>> {
    let cards = store.json::<Card>();
    let mut lists = cards.watch_entries("card/");
    lists.next().await.expect("a live list does not end")?;

    let key = format!("card/{}", store.increment("last-card", 1).await?);
    cards
        .put(
            &key,
            &Card {
                title: title.to_owned(),
                is_done: false,
            },
        )
        .await?;
    cards
        .update(&key, |card| {
            Some(Card {
                is_done: true,
                ..card?
            })
        })
        .await?;

    loop {
        let mut list = lists.next().await.expect("a live list does not end")?;
        list.retain(|(_, card)| card.is_done);
        if list.iter().any(|(listed, _)| *listed == key) {
            return Ok(list.into_iter().map(|(_, card)| card.title).collect());
        }
    }
}
