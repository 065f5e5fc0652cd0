//! A to-do list that all tabs share. Start it with `trunk serve` in this folder. To keep the list on a
//! server, run `ringlab serve --cors-origin http://127.0.0.1:8080`, and open `/?server=http://127.0.0.1:3000`.

mod todos;

use ringlab_browser::hooks::{use_entries, use_store};
use ringlab_browser::kv::{self, AnyStore, Bytes};
use ringlab_browser::{SavedStore, ServerStore};
use web_sys::{HtmlInputElement, UrlSearchParams};
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::todos::Todo;

async fn connect(server: Option<String>) -> kv::Result<AnyStore> {
    Ok(match server {
        Some(address) => AnyStore::new(ServerStore::connect(address)?),
        None => AnyStore::new(SavedStore::connect("todos").await?),
    })
}

#[component]
fn App() -> Html {
    let content = match use_store(server_address(), connect) {
        None => html! { <p>{ "Loading…" }</p> },
        Some(Err(error)) => alert(&error),
        Some(Ok(store)) => html! { <List {store} /> },
    };
    html! { <main><h1>{ "To do" }</h1>{ content }</main> }
}

#[derive(PartialEq, Properties)]
struct ListProps {
    store: AnyStore,
}

#[component]
fn List(ListProps { store }: &ListProps) -> Html {
    let list = use_entries::<Todo>(store, todos::PREFIX);
    let (failure, input) = (use_state(|| None), use_node_ref());
    let actions = Actions(store.clone(), failure.setter());
    let onsubmit = {
        let (actions, input) = (actions.clone(), input.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let input: HtmlInputElement = input.cast().expect("the form has its field");
            let title = input.value();
            input.set_value("");
            actions.run(async move |store| {
                let added = todos::add(&store, title.clone()).await;
                added.inspect_err(|_| input.set_value(&title))
            });
        }
    };
    let item = |(key, todo): (&Bytes, &Todo)| {
        let (marking, editing, removing) = (actions.clone(), list.clone(), list.clone());
        let (marked, edited, removed) = (key.clone(), key.clone(), key.clone());
        let onchange = move |event: Event| {
            let (key, done) = (marked.clone(), field(&event).checked());
            marking.run(async move |store| todos::mark(&store, &key, done).await);
        };
        let oninput = move |event: InputEvent| {
            let title = field(&event).value();
            editing.edit(&edited, move |todo| todo.title.clone_from(&title));
        };
        html! {
            <li key={&*String::from_utf8_lossy(key)}>
                <input type="checkbox" aria-label="Done" checked={todo.done} {onchange} />
                <input aria-label="Title" value={todo.title.clone()} {oninput} />
                <button aria-label="Remove" onclick={move |_| removing.remove(&removed)}>{ "✕" }</button>
            </li>
        }
    };
    let items: Html = list.iter().map(item).collect();
    let left = list.iter().filter(|(_, todo)| !todo.done).count();
    let onclick = move |_| actions.run(async |store| todos::remove_done(&store).await);
    html! {
        <>
            <section>
                <form {onsubmit}>
                    <input ref={input} aria-label="New item" placeholder="What needs doing?" required=true />
                    <button>{ "Add" }</button>
                </form>
                <ul>{ items }</ul>
                <footer>
                    <span role="status">{ if list.is_loading() { "Loading…".into() } else { format!("{left} left") } }</span>
                    <button {onclick}>{ "Remove done" }</button>
                </footer>
            </section>
            { failure.as_ref().or(list.error()).map(alert) }
        </>
    }
}

/// Runs the logic for an event, and keeps its error for the page to show.
#[derive(Clone)]
struct Actions(AnyStore, UseStateSetter<Option<kv::Error>>);

impl Actions {
    fn run(&self, action: impl AsyncFnOnce(AnyStore) -> kv::Result<()> + 'static) {
        let Self(store, failure) = self.clone();
        spawn_local(async move { failure.set(action(store).await.err()) });
    }
}

fn field(event: &Event) -> HtmlInputElement {
    event.target_unchecked_into()
}

fn alert(error: &kv::Error) -> Html {
    html! { <p role="alert">{ error.to_string() }</p> }
}

fn server_address() -> Option<String> {
    let query = web_sys::window()?.location().search().ok()?;
    UrlSearchParams::new_with_str(&query).ok()?.get("server")
}

fn main() {
    yew::Renderer::<App>::new().render();
}
