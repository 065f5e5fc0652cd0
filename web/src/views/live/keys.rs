//! Reads and writes one key of the real store.

use base64::prelude::{BASE64_STANDARD, Engine};
use gloo::net::http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use yew::prelude::*;

use super::api::{Api, Error};
use super::form::{Input, submit, use_task, value_of};
use crate::ui::numbers::bytes;
use crate::ui::widgets::Card;

const PREVIEW_CHARS: usize = 2_000;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub api: Api,
}

enum Outcome {
    Stored,
    Values(Vec<Vec<u8>>),
}

#[derive(Deserialize)]
struct Conflict {
    siblings: Vec<Sibling>,
}

#[derive(Deserialize)]
struct Sibling {
    value: String,
}

#[component]
pub(super) fn Keys(Props { api }: &Props) -> Html {
    let (key, value, task) = (use_node_ref(), use_node_ref(), use_task());
    let on_get = submit({
        let (api, key, task) = (api.clone(), key.clone(), task.clone());
        move || task.run(get(api.clone(), value_of(&key)))
    });
    let on_put = submit({
        let (api, key, value, task) = (api.clone(), key.clone(), value.clone(), task.clone());
        move || task.run(put(api.clone(), value_of(&key), value_of(&value)))
    });
    html! {
        <Card title="Read or write a key">
            <form class="live-fields" onsubmit={on_get}>
                <Input label="Key" node={key} />
                <button class="button">{ "Get" }</button>
            </form>
            <form class="live-fields" onsubmit={on_put}>
                <Input label="Value" node={value} />
                <button class="button">{ "Put" }</button>
            </form>
            <div class="stack" aria-live="polite">{ task.view(show) }</div>
        </Card>
    }
}

fn path(key: &str) -> Result<String, Error> {
    match key {
        "" => Err(Error::new("enter a key")),
        // Browsers resolve these as path segments, however they are encoded.
        "." | ".." => Err(Error::new(
            "a browser cannot send this key; use the ringlab command",
        )),
        _ => Ok(format!(
            "keys/{}",
            utf8_percent_encode(key, NON_ALPHANUMERIC)
        )),
    }
}

async fn get(api: Api, key: String) -> Result<Outcome, Error> {
    let values = match api.send(Method::GET, &path(&key)?, None).await {
        Err(error) if error.code == "not_found" => Vec::new(),
        Err(error) => return Err(error),
        Ok(response) if response.ok() => vec![response.binary().await?],
        Ok(response) => {
            let Conflict { siblings } = response.json().await?;
            let values = siblings
                .iter()
                .map(|sibling| BASE64_STANDARD.decode(&sibling.value));
            values.collect::<Result<_, _>>().map_err(Error::new)?
        }
    };
    Ok(Outcome::Values(values))
}

async fn put(api: Api, key: String, value: String) -> Result<Outcome, Error> {
    api.send(Method::PUT, &path(&key)?, Some(&value)).await?;
    Ok(Outcome::Stored)
}

fn show(outcome: &Outcome) -> Html {
    let Outcome::Values(values) = outcome else {
        return html! { <p>{ "Stored." }</p> };
    };
    let summary = match values.as_slice() {
        [] => "This key has no value.".to_owned(),
        [value] => format!("One value of {}:", bytes(value.len() as u64)),
        _ => format!(
            "{} concurrent values. A put replaces them all.",
            values.len()
        ),
    };
    html! {
        <>
            <p>{ summary }</p>
            for value in values {
                <pre class="live-value">{ preview(value) }</pre>
            }
        </>
    }
}

fn preview(value: &[u8]) -> String {
    let text =
        str::from_utf8(value).map_or_else(|_| value.escape_ascii().to_string(), str::to_owned);
    match text.char_indices().nth(PREVIEW_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}
