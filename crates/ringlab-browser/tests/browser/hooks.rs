//! The hooks, in a component with two text fields.

use std::rc::Rc;
use std::time::{Duration, SystemTime};

use ringlab_browser::SavedStore;
use ringlab_browser::hooks::{use_entries, use_store, use_value};
use ringlab_browser::kv::{
    self, AnyStore, ListOptions, Operation, Outcome, Page, Session, Store, Versions,
};
use wasm_bindgen::JsCast;
use wasm_bindgen_test::wasm_bindgen_test as test;
use web_sys::{Element, EventInit, HtmlInputElement};
use yew::AppHandle;
use yew::prelude::*;

use crate::both_stores;

#[derive(PartialEq, Properties)]
struct Props {
    store: AnyStore,
    /// Its keys are this with `/value`, and those that start with this and `/list/`.
    name: &'static str,
}

#[component]
fn Notes(Props { store, name }: &Props) -> Html {
    let value = use_value::<String>(store, format!("{name}/value"));
    let list = use_entries::<String>(store, &format!("{name}/list/"));
    let typed = |event: InputEvent| event.target_unchecked_into::<HtmlInputElement>().value();
    let status = match value.error() {
        _ if value.is_loading() || list.is_loading() => "loading",
        Some(error) => error.code().name(),
        None => "ready",
    };
    let field = |(key, text): (&kv::Bytes, &String)| {
        let (list, key) = (list.clone(), key.clone());
        let oninput = move |event| {
            let text = typed(event);
            list.edit(&key, move |old| old.clone_from(&text));
        };
        html! { <input value={text.clone()} {oninput} /> }
    };
    let text = value.get().cloned().unwrap_or_default();
    html! {
        <>
            { status }
            <input value={text} oninput={move |event| value.set(typed(event))} />
            { for list.iter().map(field) }
        </>
    }
}

struct Mounted {
    app: AppHandle<Notes>,
    root: Element,
    store: AnyStore,
}

impl Mounted {
    async fn new(store: &AnyStore, name: &'static str) -> Self {
        let (root, store) = (new_root(), store.clone());
        let props = yew::props!(Props {
            store: store.clone(),
            name
        });
        let app = yew::Renderer::with_root_and_props(root.clone(), props).render();
        let mounted = Self { app, root, store };
        mounted.shows("ready").await;
        mounted
    }

    async fn shows(&self, status: &str) {
        until(&self.store, async || {
            self.root.text_content().unwrap() == status
        })
        .await;
    }

    fn field(&self, number: u32) -> HtmlInputElement {
        let field = self
            .root
            .query_selector(&format!("input:nth-of-type({number})"));
        field.unwrap().unwrap().unchecked_into()
    }

    fn press(&self, number: u32, letter: char) {
        let (field, options) = (self.field(number), EventInit::new());
        field.set_value(&format!("{}{letter}", field.value()));
        options.set_bubbles(true);
        let event = Event::new_with_event_init_dict("input", &options).unwrap();
        field.dispatch_event(&event).unwrap();
    }
}

fn new_root() -> Element {
    let document = web_sys::window().unwrap().document().unwrap();
    let root = document.create_element("div").unwrap();
    document.body().unwrap().append_child(&root).unwrap();
    root
}

async fn until(clock: &impl Store, condition: impl AsyncFn() -> bool) {
    for _ in 0..3000 {
        if condition().await {
            return;
        }
        clock.sleep(Duration::from_millis(10)).await;
    }
    panic!("it never happened");
}

#[test]
async fn text_fields_lose_no_letters_while_another_client_writes() {
    const TEXT: &str = "the quick brown fox jumps over the lazy dog";
    for [store, other] in both_stores("typing").await {
        let texts = other.json::<String>();
        for key in ["typing/list/a", "typing/list/b"] {
            texts.put(key, &String::new()).await.unwrap();
        }
        let page = Mounted::new(&store, "typing").await;
        for (index, letter) in TEXT.char_indices() {
            page.press(1, letter);
            page.press(2, letter);
            match index % 4 {
                0 => {
                    _ = texts
                        .put("typing/list/b", &index.to_string())
                        .await
                        .unwrap()
                }
                pause => store.sleep(Duration::from_millis(pause as u64)).await,
            }
        }
        assert_eq!([1, 2].map(|number| page.field(number).value()), [TEXT; 2]);
        until(&store, async || page.field(3).value() == "40").await;

        // The last edits are saved although the component has gone.
        page.press(1, '.');
        page.press(2, '.');
        page.app.destroy();
        for key in ["typing/value", "typing/list/a"] {
            let expected = Some(format!("{TEXT}."));
            until(&store, async || texts.get(key).await.unwrap() == expected).await;
        }
    }
}

#[test]
async fn a_value_of_another_type_is_an_error_until_it_is_replaced() {
    for [store, other] in both_stores("invalid").await {
        let page = Mounted::new(&store, "invalid").await;
        other.put("invalid/value", "[7]").await.unwrap();
        page.shows("invalid_value").await;
        page.press(1, 'x');
        page.shows("ready").await;
        assert_eq!(other.get("invalid/value").await.unwrap().unwrap(), r#""x""#);
    }
}

#[test]
async fn an_edit_does_not_outlast_a_logout() {
    let store = SavedStore::connect("edits").await.unwrap();
    let page = Mounted::new(&AnyStore::new(store.clone()), "edits").await;
    for pause in [0, 1, 5, 20] {
        page.press(1, 'x');
        store.sleep(Duration::from_millis(pause)).await;
        store.clear().await.unwrap();
        until(&store, async || page.field(1).value().is_empty()).await;
        assert!(store.list("").await.unwrap().is_empty());
    }
}

/// Holds a clone of `polls` for each long poll in progress.
#[derive(Clone)]
struct Counting {
    store: SavedStore,
    polls: std::rc::Weak<()>,
}

impl Store for Counting {
    async fn changed(&self, key: &[u8], after: Option<&str>) -> kv::Result<Option<Versions>> {
        let _poll = self.polls.upgrade();
        self.store.changed(key, after).await
    }

    async fn execute(&self, operation: Operation) -> kv::Result<Outcome> {
        self.store.execute(operation).await
    }

    async fn list_page(&self, options: ListOptions) -> kv::Result<Page> {
        self.store.list_page(options).await
    }

    fn now(&self) -> SystemTime {
        self.store.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.store.sleep(duration).await;
    }

    fn session(&self) -> &Session {
        self.store.session()
    }
}

#[test]
async fn a_watch_follows_the_key_and_ends_with_its_component() {
    let (store, polls) = (SavedStore::connect("unmount").await.unwrap(), Rc::new(()));
    store.put("second/value", r#""two""#).await.unwrap();
    let counting = AnyStore::new(Counting {
        store: store.clone(),
        polls: Rc::downgrade(&polls),
    });
    let mut page = Mounted::new(&counting, "first").await;
    page.app.update(yew::props!(Props {
        store: counting,
        name: "second"
    }));
    until(&store, async || page.field(1).value() == "two").await;
    until(&store, async || Rc::strong_count(&polls) == 2).await;
    page.app.destroy();
    until(&store, async || Rc::strong_count(&polls) == 1).await;
}

#[test]
async fn a_store_is_loading_and_then_ready_or_failed() {
    #[derive(PartialEq, Properties)]
    struct Named {
        name: &'static str,
    }

    #[component]
    fn Status(Named { name }: &Named) -> Html {
        match use_store(*name, async |name| SavedStore::connect(name).await) {
            None => html! { "loading" },
            Some(Ok(_)) => html! { "ready" },
            Some(Err(error)) => html! { error.code().name() },
        }
    }

    let (root, clock) = (new_root(), crate::server());
    let props = Named { name: "status" };
    let mut app = yew::Renderer::<Status>::with_root_and_props(root.clone(), props).render();
    until(&clock, async || root.text_content().unwrap() == "ready").await;
    app.update(Named { name: "" });
    until(&clock, async || {
        root.text_content().unwrap() == "bad_request"
    })
    .await;
}
