//! The application's logic, which runs on any store.

use ringlab_browser::kv::{self, Store};
use serde::{Deserialize, Serialize};

pub const PREFIX: &str = "todo/";

#[derive(Clone, Serialize, Deserialize)]
pub struct Todo {
    pub title: String,
    pub done: bool,
}

pub async fn add(store: &impl Store, title: String) -> kv::Result<()> {
    let id = store.increment("last-id", 1).await?;
    let todo = Todo { title, done: false };
    store.json().put(format!("{PREFIX}{id:010}"), &todo).await?;
    Ok(())
}

/// Keeps a title that another tab is changing, and does not bring back an item that it has removed.
pub async fn mark(store: &impl Store, key: &[u8], done: bool) -> kv::Result<()> {
    let change = |todo: Option<Todo>| Some(Todo { done, ..todo? });
    store.json().update(key, change).await.map(drop)
}

pub async fn remove_done(store: &impl Store) -> kv::Result<()> {
    let todos = store.json::<Todo>();
    for (key, _) in todos
        .entries(PREFIX)
        .await?
        .iter()
        .filter(|(_, todo)| todo.done)
    {
        todos
            .update(key, |todo| todo.filter(|todo| !todo.done))
            .await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use ringlab_sim::{Options, simulate};

    use super::*;

    #[cfg_attr(target_family = "wasm", wasm_bindgen_test::wasm_bindgen_test)]
    #[cfg_attr(not(target_family = "wasm"), test)]
    fn two_users_lose_no_item_and_revive_none() {
        simulate(Options::new().seeds(20), async |sim| {
            let (ada, ben) = (sim.connect("ada"), sim.connect("ben"));
            let other = ben.clone();
            let adding = sim.spawn(async move { add(&other, "Jam".into()).await });
            add(&ada, "Tea".into()).await?;
            adding.await?;
            let keys = ada.list(PREFIX).await?;
            assert_eq!(keys.len(), 2);

            mark(&ada, &keys[0], true).await?;
            let removing = sim.spawn(async move { remove_done(&ben).await });
            mark(&ada, &keys[0], true).await?;
            removing.await?;
            assert_eq!(ada.list(PREFIX).await?, keys[1..]);
            Ok(())
        });
    }
}
