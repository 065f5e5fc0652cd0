//! Finds keys of the real store, and opens one in the editor.

use std::rc::Rc;

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use ringlab_client::{KeyPage, Placement};
use ringlab_core::ring::Ring;
use ringlab_core::ring::hash::token;
use yew::prelude::*;

use super::api::{Api, Error};
use super::editor::Editor;
use super::entry::Entry;
use super::form::{Input, submit, use_task, value_of};
use super::model::Cluster;
use super::simulate::fetch_settings;
use crate::format::text::{self, plural};
use crate::ui::widgets::Card;

/// The most keys that a search shows.
const RESULTS_MAX: usize = 30;
/// The most pages that a search reads. A listing scans the store, and its pages can be empty.
const PAGES_MAX: usize = 20;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub api: Api,
    /// `None` if the token does not allow seeing it.
    pub cluster: Option<Rc<Cluster>>,
}

struct Found {
    /// Percent-encoded.
    keys: Vec<String>,
    is_complete: bool,
}

struct Opened {
    entry: Rc<Entry>,
    replicas: Option<Vec<String>>,
    /// What the last write did, or nothing.
    news: &'static str,
}

#[component]
pub(super) fn Keys(Props { api, cluster }: &Props) -> Html {
    let (field, search, opened) = (use_node_ref(), use_task(), use_task());
    let on_open = {
        let (api, cluster, opened) = (api.clone(), cluster.clone(), opened.clone());
        Callback::from(move |(key, news)| opened.run(open(api.clone(), cluster.clone(), key, news)))
    };
    let typed = {
        let field = field.clone();
        move || utf8_percent_encode(&value_of(&field), NON_ALPHANUMERIC).to_string()
    };
    let onsubmit = submit({
        let (on_open, typed) = (on_open.clone(), typed.clone());
        move || on_open.emit((typed(), ""))
    });
    let on_search = {
        let (api, search) = (api.clone(), search.clone());
        move |_| search.run(find(api.clone(), typed()))
    };
    let editor = opened.view(|Opened { entry, replicas, news }| {
        let (key, search, on_open) = (entry.key.clone(), search.clone(), on_open.clone());
        let on_written = move |news| {
            // The write may have added or removed a key.
            search.reset();
            on_open.emit((key.clone(), news));
        };
        html! {
            <>
                <p class="live-problem"><strong>{ label(&entry.key) }</strong>{ " " }<span role="status">{ *news }</span></p>
                if let Some(replicas) = replicas {
                    <p class="muted small">{ format!("Replicas: {}", replicas.join(", ")) }</p>
                }
                <Editor api={api.clone()} entry={entry.clone()} {on_written} />
            </>
        }
    });
    html! {
        <Card title="Keys">
            <form class="live-fields" {onsubmit}>
                <Input label="Key or prefix" node={field} />
                <button class="button">{ "Open" }</button>
                <button class="button" type="button" onclick={on_search}>{ "Search" }</button>
            </form>
            <div class="stack" aria-live="polite">{ search.view(|found| results(found, &on_open)) }</div>
            <div class="stack">{ editor }</div>
        </Card>
    }
}

fn results(found: &Found, on_open: &Callback<(String, &'static str)>) -> Html {
    let keys = plural(found.keys.len() as u64, "key", "keys");
    let summary = if found.is_complete {
        format!("Found {keys}.")
    } else {
        format!("Stopped after finding {keys}. To list them all, use the ringlab command.")
    };
    let button = |key: &String| {
        let (text, key) = (text::key(&label(key)), key.clone());
        html! { <button class="link" onclick={on_open.reform(move |_| (key.clone(), ""))}>{ text }</button> }
    };
    html! {
        <>
            <p>{ summary }</p>
            <div class="live-keys">{ for found.keys.iter().map(button) }</div>
        </>
    }
}

/// Decodes a key for display, unless it is not text.
fn label(key: &str) -> String {
    let decoded = percent_decode_str(key).decode_utf8();
    decoded.map_or_else(|_| key.to_owned(), Into::into)
}

async fn find(api: Api, prefix: String) -> Result<Found, Error> {
    let query = format!("keys?prefix={prefix}&limit={}", RESULTS_MAX + 1);
    let mut page: KeyPage = api.get(&query).await?;
    let mut keys = std::mem::take(&mut page.keys);
    for _ in 1..PAGES_MAX {
        let Some(cursor) = page.cursor.as_ref().filter(|_| keys.len() <= RESULTS_MAX) else {
            break;
        };
        page = api.get(&format!("{query}&cursor={cursor}")).await?;
        keys.append(&mut page.keys);
    }
    // Valkey's scan can return a key twice.
    keys.sort();
    keys.dedup();
    let is_complete = page.cursor.is_none() && keys.len() <= RESULTS_MAX;
    keys.truncate(RESULTS_MAX);
    Ok(Found { keys, is_complete })
}

async fn open(
    api: Api,
    cluster: Option<Rc<Cluster>>,
    key: String,
    news: &'static str,
) -> Result<Opened, Error> {
    if key.is_empty() {
        return Err(Error::new("enter a key, or search to see some"));
    }
    let entry = Entry::read(&api, key).await.map_err(|error| match news {
        "" => error,
        _ => Error::new(format!(
            "the write succeeded, but the key cannot be read back: {error}"
        )),
    })?;
    Ok(Opened {
        replicas: replicas(&api, cluster.as_deref(), &entry.key).await,
        entry: Rc::new(entry),
        news,
    })
}

/// Names the nodes that serve a key, primary first, if the cluster has a ring.
async fn replicas(api: &Api, cluster: Option<&Cluster>, key: &str) -> Option<Vec<String>> {
    let cluster = cluster?;
    let Placement::Ring(overview) = &cluster.placement else {
        return None;
    };
    let ring = Ring::with_nodes(overview.virtual_nodes, cluster.node_specs().ok()?).ok()?;
    let replication = fetch_settings(api, cluster).await.ok()?.replication;
    let key: Vec<u8> = percent_decode_str(key).collect();
    let replicas = ring.preference_list(token(&key), replication);
    let name = |&id| Some(ring.node(id)?.name.to_string());
    replicas.iter().map(name).collect()
}
