//! Finds keys of the real store, and opens one in the editor.

use std::rc::Rc;

use ringlab_client::Placement;
use ringlab_client::internal::{Shape, page};
use ringlab_client::kv::{Bytes, ListOptions};
use ringlab_core::ring::Ring;
use ringlab_core::ring::hash::token;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use super::api::{Api, Error};
use super::editor::Editor;
use super::entry::Entry;
use super::form::{Input, Revealed, submit, use_task, value_of};
use super::model::Cluster;
use super::simulate::fetch_settings;
use crate::format::key_names::distinct;
use crate::format::text::plural;
use crate::ui::widgets::{Card, Notice, Tone};

/// The most keys that a search shows.
const RESULTS_MAX: usize = 30;
/// The most pages that a search reads. A listing scans the store, and its pages can be empty.
const PAGES_MAX: usize = 20;
/// The longest key that a search shows in full, in characters.
const SHOWN_CHARS_MAX: usize = 200;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub api: Api,
    /// `None` if the token does not allow seeing it.
    pub cluster: Option<Rc<Cluster>>,
}

struct Found {
    keys: Vec<Bytes>,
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
    let (field, search, opened) = (use_node_ref(), use_task(api), use_task(api));
    // A key's label and the text typed for it: in the editor, and from before another key was opened.
    let (edited, set_aside) = (use_mut_ref(|| None), use_state(|| None::<(String, String)>));
    let on_open = {
        let (api, cluster, opened) = (api.clone(), cluster.clone(), opened.clone());
        let (edited, set_aside) = (edited.clone(), set_aside.setter());
        Callback::from(move |(key, news): (_, &'static str)| {
            if let Some(edit) = edited.take().filter(|_| news.is_empty()) {
                set_aside.set(Some(edit));
            }
            opened.run(open(api.clone(), cluster.clone(), key, news));
        })
    };
    let typed = {
        let field = field.clone();
        move || Bytes::from(value_of(&field))
    };
    let onsubmit = submit({
        let (api, search) = (api.clone(), search.clone());
        let (on_open, typed) = (on_open.reform(|key| (key, "")), typed.clone());
        move || search.run(open_or_find(api.clone(), typed(), on_open.clone()))
    });
    let open_typed = on_open.reform({
        let typed = typed.clone();
        move |_| (typed(), "")
    });
    let on_search = {
        let (api, search) = (api.clone(), search.clone());
        move |_| {
            let found = find(api.clone(), typed());
            search.run(async { found.await.map(Some) })
        }
    };
    let editor = opened.view(|Opened { entry, replicas, news }| {
        let (key, search, on_open) = (entry.key.clone(), search.clone(), on_open.clone());
        let on_written = move |news| {
            // The write may have added or removed a key.
            search.reset();
            on_open.emit((key.clone(), news));
        };
        let (edited, name) = (edited.clone(), label(&entry.key));
        let oninput = move |event: InputEvent| {
            if let Some(area) = event.target_dyn_into::<HtmlTextAreaElement>() {
                edited.replace(Some((name.clone(), area.value())));
            }
        };
        html! {
            <Revealed>
                <div {oninput}>
                    <Editor api={api.clone()} entry={entry.clone()} label={label(&entry.key)} replicas={replicas.clone()} news={*news} {on_written} />
                </div>
            </Revealed>
        }
    });
    let found =
        search.view(|found| html! { if let Some(found) = found { <Revealed>{ results(found, &on_open) }</Revealed> } });
    // Enter submits a form that has one field and no submit button.
    html! {
        <Card title="Keys">
            <form class="live-fields" {onsubmit}>
                <Input label="Key or prefix" node={field} />
                <button class="button" type="button" onclick={open_typed}>{ "Open" }</button>
                <button class="button" type="button" onclick={on_search}>{ "Search" }</button>
            </form>
            <div class="stack" aria-live="polite">{ found }</div>
            if let Some((key, text)) = (*set_aside).clone() {
                <Notice tone={Tone::Warn} on_close={Callback::from(move |()| set_aside.set(None))}>
                    { format!("You had not saved this text for {key}:") }
                    <pre class="live-value" translate="no">{ text }</pre>
                </Notice>
            }
            <div class="stack">{ editor }</div>
        </Card>
    }
}

fn results(found: &Found, on_open: &Callback<(Bytes, &'static str)>) -> Html {
    let keys = plural(found.keys.len() as u64, "key", "keys");
    let summary = if found.is_complete {
        format!("Found {keys}.")
    } else {
        format!("Stopped after finding {keys}. To list them all, use the ringlab command.")
    };
    let button = |(key, text): (Bytes, String)| {
        html! { <button class="link" onclick={on_open.reform(move |_| (key.clone(), ""))}>{ text }</button> }
    };
    let rows = found.keys.iter().cloned().zip(labels(&found.keys));
    html! {
        <>
            <p>{ summary }</p>
            <div class="live-keys" translate="no">{ for rows.map(button) }</div>
        </>
    }
}

/// Formats a key for display. One that would look like another key is quoted and escaped.
fn label(key: &[u8]) -> String {
    let Ok(text) = str::from_utf8(key) else {
        return format!("\"{}\"", key.escape_ascii());
    };
    let is_invisible = |it: char| {
        it.is_control()
            || it.is_whitespace()
            || matches!(it, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
    };
    let is_plain = |word: &str| !word.is_empty() && !word.contains(is_invisible);
    if !text.starts_with('"') && text.split(' ').all(is_plain) {
        text.to_owned()
    } else {
        format!("{text:?}")
    }
}

/// Returns the keys' labels. A very long one is shortened to what tells it from the others.
fn labels(keys: &[Bytes]) -> Vec<String> {
    let whole = Vec::from_iter(keys.iter().map(|key| label(key)));
    let short = distinct(&Vec::from_iter(whole.iter().map(String::as_bytes)), &|_| {
        true
    });
    let choose = |(whole, short): (String, String)| {
        if whole.chars().count() <= SHOWN_CHARS_MAX {
            whole
        } else {
            short
        }
    };
    whole.into_iter().zip(short).map(choose).collect()
}

/// Opens `text` if it is a key, and else finds the keys that start with it. Without any, it is opened
/// as a new key.
async fn open_or_find(
    api: Api,
    text: Bytes,
    on_open: Callback<Bytes>,
) -> Result<Option<Found>, Error> {
    if !text.is_empty()
        && !Entry::read(&api, text.clone())
            .await?
            .versions
            .values
            .is_empty()
    {
        on_open.emit(text);
        return Ok(None);
    }
    let found = find(api, text.clone()).await?;
    if found.keys.is_empty() && !text.is_empty() {
        on_open.emit(text);
    }
    Ok(Some(found))
}

async fn find(api: Api, prefix: Bytes) -> Result<Found, Error> {
    let mut options = ListOptions::new()
        .prefix(prefix)
        .limit(RESULTS_MAX as u32 + 1);
    let (mut keys, mut has_more) = (Vec::new(), true);
    for _ in 0..PAGES_MAX {
        let found = api.exchange(page(&options, Shape::default())).await?;
        keys.extend(found.entries.into_iter().map(|entry| entry.key));
        has_more = found.cursor.is_some();
        match found.cursor {
            Some(cursor) if keys.len() <= RESULTS_MAX => options = options.cursor(cursor),
            _ => break,
        }
    }
    // Valkey's scan can return a key twice.
    keys.sort();
    keys.dedup();
    let is_complete = !has_more && keys.len() <= RESULTS_MAX;
    keys.truncate(RESULTS_MAX);
    Ok(Found { keys, is_complete })
}

async fn open(
    api: Api,
    cluster: Option<Rc<Cluster>>,
    key: Bytes,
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
async fn replicas(api: &Api, cluster: Option<&Cluster>, key: &[u8]) -> Option<Vec<String>> {
    let cluster = cluster?;
    let Placement::Ring(overview) = &cluster.placement else {
        return None;
    };
    let ring = Ring::with_nodes(overview.virtual_nodes, cluster.node_specs().ok()?).ok()?;
    let replication = fetch_settings(api, cluster).await.ok()?.replication;
    let replicas = ring.preference_list(token(key), replication);
    let name = |&id| Some(ring.node(id)?.name.to_string());
    replicas.iter().map(name).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn different_keys_have_different_labels() {
        let session = "session:0b7e1c52-6f0a-4c1e-9d55-3a8f2e7b9c10";
        let long = "x".repeat(300);
        let mut keys = vec![format!("{session}:cart"), format!("{session}:prefs")];
        keys.extend(["1", "2"].map(|middle| format!("{long}{middle}{long}")));
        keys.extend(["a b", "a  b", "a b ", "a\nb", "\\xff"].map(String::from));
        let mut keys = Vec::from_iter(keys.into_iter().map(Bytes::from));
        keys.push(Bytes::from_static(b"\xff"));
        let labels = labels(&keys);
        assert_eq!(labels[..2], keys[..2]);
        assert!(labels[2].chars().count() < 30, "{}", labels[2]);
        assert_eq!(labels[4..7], ["a b", r#""a  b""#, r#""a b ""#]);
        assert_eq!(BTreeSet::from_iter(&labels).len(), keys.len());
    }
}
