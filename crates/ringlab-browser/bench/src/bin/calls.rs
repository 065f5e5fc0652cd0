//! The calls that `run.mjs` times, on the saved store and on the crate `idb`.

use idb::{Database, KeyRange, ObjectStore, Query, TransactionMode, builder};
use ringlab_browser::SavedStore;
use ringlab_browser::kv::{Operation, Store};
use serde::{Deserialize, Serialize};
use wasm_bindgen::prelude::*;

const ROWS: usize = 1000;
type Outcome<T = ()> = Result<T, JsError>;

/// About 100 bytes as JSON.
#[derive(Deserialize, Serialize)]
struct Row {
    number: usize,
    text: String,
}

fn key(number: usize) -> String {
    format!("row/{:03}", number % ROWS)
}

fn row(number: usize) -> Row {
    let text = "v".repeat(75);
    Row { number, text }
}

#[wasm_bindgen]
pub struct Saved(SavedStore);

#[wasm_bindgen]
impl Saved {
    pub async fn connect() -> Outcome<Saved> {
        let store = SavedStore::connect("rust").await?;
        let json = |number| format!(r#"{{"number":{number},"text":"{}"}}"#, row(number).text);
        let puts = (0..ROWS).map(|number| Operation::put(key(number), json(number)));
        for result in store.batch(puts).await {
            result?;
        }
        Ok(Self(store))
    }

    pub async fn get(&self, times: usize) -> Outcome {
        for number in 0..times {
            assert!(self.0.get(key(number)).await?.is_some());
        }
        Ok(())
    }

    #[wasm_bindgen(js_name = typedGet)]
    pub async fn typed_get(&self, times: usize) -> Outcome {
        for number in 0..times {
            assert!(self.0.json::<Row>().get(key(number)).await?.is_some());
        }
        Ok(())
    }

    pub async fn put(&self, times: usize) -> Outcome {
        for number in 0..times {
            self.0.json().put(key(number), &row(number)).await?;
        }
        Ok(())
    }

    /// Each time goes from the start of a put until the list that has it.
    pub async fn list(&self, times: usize) -> Outcome {
        let mut lists = self.0.json::<Row>().watch_entries("row/");
        for number in 0..times {
            self.0.json().put(key(number), &row(number)).await?;
            assert_eq!(lists.next().await.expect("it goes on")?.len(), ROWS);
        }
        Ok(())
    }
}

#[wasm_bindgen]
pub struct Idb(Database);

#[wasm_bindgen]
impl Idb {
    pub async fn connect() -> Outcome<Idb> {
        let rows = builder::ObjectStoreBuilder::new("rows");
        let database = builder::DatabaseBuilder::new("idb").version(1);
        let database = Self(database.add_object_store(rows).build().await?);
        database.write(0..ROWS).await?;
        Ok(database)
    }

    #[wasm_bindgen(js_name = typedGet)]
    pub async fn typed_get(&self, times: usize) -> Outcome {
        for number in 0..times {
            let value = self.rows()?.get(JsValue::from(key(number)))?.await?;
            serde_wasm_bindgen::from_value::<Row>(value.expect("it is there"))?;
        }
        Ok(())
    }

    pub async fn put(&self, times: usize) -> Outcome {
        for number in 0..times {
            self.write(number..number + 1).await?;
        }
        Ok(())
    }

    /// It has no live list, so it reads the values again after each put.
    pub async fn list(&self, times: usize) -> Outcome {
        for number in 0..times {
            self.write(number..number + 1).await?;
            let range = KeyRange::bound(&"row/".into(), &"row0".into(), None, None)?;
            let values = self
                .rows()?
                .get_all(Some(Query::from(range)), None)?
                .await?;
            let rows = values
                .into_iter()
                .map(serde_wasm_bindgen::from_value::<Row>);
            assert_eq!(rows.collect::<Result<Vec<_>, _>>()?.len(), ROWS);
        }
        Ok(())
    }
}

impl Idb {
    fn rows(&self) -> Outcome<ObjectStore> {
        let transaction = self.0.transaction(&["rows"], TransactionMode::ReadOnly)?;
        Ok(transaction.object_store("rows")?)
    }

    async fn write(&self, numbers: std::ops::Range<usize>) -> Outcome {
        let transaction = self.0.transaction(&["rows"], TransactionMode::ReadWrite)?;
        let rows = transaction.object_store("rows")?;
        for number in numbers {
            let value = serde_wasm_bindgen::to_value(&row(number))?;
            rows.put(&value, Some(&key(number).into()))?;
        }
        assert!(transaction.commit()?.await?.is_committed());
        Ok(())
    }
}

fn main() {}
