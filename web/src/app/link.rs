//! Keeps the URL fragment and the run in sync, and copies links.

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use gloo::utils::{history, window};
use ringlab_sim::engine::protocol::KeySource;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use yew::prelude::*;

use crate::engine::state::Throttled;
use crate::hooks::{Dispatch, Sender, use_channel, use_dispatch};
use crate::ui::route::Route;
use crate::ui::state::Action;
use crate::ui::text::{plural, reason as sentence};
use crate::ui::widgets::{Notice, Tone};
use crate::wire::link::{LinkChannel, LinkReply, LinkRequest};

/// The delay between a change and the URL update, which browsers rate-limit.
const WRITE_DELAY_MS: u32 = 250;
/// How long the button shows the result of copying.
const COPIED_SHOWN_MS: u32 = 2_000;

#[derive(Clone, PartialEq, Properties)]
pub(super) struct Props {
    pub state: Throttled,
    pub route: Route,
    pub paused: bool,
}

impl Props {
    fn encode(&self, to_copy: bool) -> LinkRequest {
        LinkRequest::Encode {
            view: self.route.to_string(),
            paused: self.paused,
            to_copy,
        }
    }
}

#[derive(PartialEq)]
enum Problem {
    Rejected { reason: String, kept: bool },
    KeysMissing { label: String, keys: u64 },
    TooLarge(String),
}

impl Problem {
    fn message(&self) -> String {
        match self {
            Self::Rejected { reason, kept } => {
                let outcome = if *kept {
                    "Nothing has changed."
                } else {
                    "Showing the default cluster."
                };
                format!("This link cannot be opened. {} {outcome}", sentence(reason))
            }
            Self::KeysMissing { label, keys } => format!(
                "This link uses {} from {label}. Showing the sample until you load that file.",
                plural(*keys, "key", "keys")
            ),
            Self::TooLarge(reason) => {
                format!(
                    "The address no longer saves this run. {} Settings > Clear history shortens it.",
                    sentence(reason)
                )
            }
        }
    }
}

/// Opens the URL's link, rewrites the URL after each action, and reports problems with either.
#[component]
pub(super) fn AddressBar(props: &Props) -> Html {
    let dispatch = use_dispatch();
    let problem = use_state_eq(|| None);
    let links = use_channel::<LinkChannel>({
        let problem = problem.clone();
        move |reply| on_reply(reply, &problem, &dispatch)
    });
    let navigations = use_navigation(&links);
    let state = &props.state;
    let is_idle = !state.is_busy() && state.loading.is_none();
    let run = (state.generation, state.sent, state.load_count);
    let request = props.encode(false);
    use_effect_with(
        (run, navigations, is_idle, props.route.clone(), props.paused),
        move |_| {
            let write = is_idle.then(|| Timeout::new(WRITE_DELAY_MS, move || links.send(&request)));
            move || drop(write)
        },
    );
    let on_close = Callback::from({
        let problem = problem.clone();
        move |()| problem.set(None)
    });
    let has_sample = state
        .spec
        .get()
        .is_none_or(|spec| spec.keys == KeySource::Sample);
    match &*problem {
        Some(Problem::KeysMissing { .. }) if !has_sample => Html::default(),
        Some(problem) => {
            html! { <Notice tone={Tone::Bad} {on_close}>{ problem.message() }</Notice> }
        }
        None => Html::default(),
    }
}

fn on_reply(reply: LinkReply, problem: &UseStateHandle<Option<Problem>>, dispatch: &Dispatch) {
    match reply {
        LinkReply::Accepted { view, paused } => {
            problem.set(None);
            dispatch.dispatch(Action::Navigate(Route::parse(&view).unwrap_or_default()));
            dispatch.dispatch(Action::Pause(paused));
        }
        LinkReply::KeysMissing { label, keys } => {
            problem.set(Some(Problem::KeysMissing { label, keys }))
        }
        LinkReply::Rejected { reason, kept } => {
            problem.set(Some(Problem::Rejected { reason, kept }))
        }
        LinkReply::Encoded {
            fragment: Err(reason),
            ..
        } => problem.set(Some(Problem::TooLarge(reason))),
        LinkReply::Encoded {
            fragment: Ok(fragment),
            ..
        } => {
            if matches!(**problem, Some(Problem::TooLarge(_))) {
                problem.set(None);
            }
            // No history entry is added, since the dashboard has its own undo. If the browser
            // refuses the call, the next update corrects the URL.
            let _ = history().replace_state_with_url(&JsValue::NULL, "", Some(&url_for(&fragment)));
        }
    }
}

/// Opens the URL's fragment, now and whenever the user changes it. Returns the number of changes.
#[hook]
fn use_navigation(links: &Sender<LinkChannel>) -> u32 {
    let dispatch = use_dispatch();
    let navigations = use_state(|| 0);
    let (links, setter) = (links.clone(), navigations.setter());
    use_effect_with((), move |()| {
        let link = Some(fragment()).filter(|fragment| Route::parse(fragment).is_none());
        links.send(&LinkRequest::Open(link.unwrap_or_default()));
        let mut count = 0;
        let listener = EventListener::new(&window(), "hashchange", move |event| {
            // The address itself may have been rewritten since the user changed it.
            let url = js_sys::Reflect::get(event, &"newURL".into())
                .ok()
                .and_then(|url| url.as_string())
                .unwrap_or_default();
            let (_, fragment) = url.split_once('#').unwrap_or_default();
            match Route::parse(fragment) {
                Some(route) => dispatch.dispatch(Action::Navigate(route)),
                None => links.send(&LinkRequest::Open(fragment.to_owned())),
            }
            count += 1;
            setter.set(count);
        });
        move || drop(listener)
    });
    *navigations
}

/// Renders the button that copies a link to this moment of the run.
#[component]
pub(super) fn CopyLink(props: &Props) -> Html {
    let outcome = use_state_eq(|| None);
    let setter = outcome.setter();
    let links = use_channel::<LinkChannel>(move |reply| {
        let LinkReply::Encoded {
            fragment,
            to_copy: true,
        } = reply
        else {
            return;
        };
        let setter = setter.clone();
        spawn_local(async move {
            setter.set(Some(match fragment {
                Ok(fragment) if copy(&url_for(&fragment)).await => "Link copied",
                Ok(_) => "Copy it from the address bar",
                Err(_) => "Too large for a link",
            }));
            Timeout::new(COPIED_SHOWN_MS, move || setter.set(None)).forget();
        });
    });
    let request = props.encode(true);
    html! {
        <button class="button" onclick={move |_| links.send(&request)} aria-live="polite">
            { outcome.unwrap_or("Copy link") }
        </button>
    }
}

async fn copy(text: &str) -> bool {
    let clipboard = window().navigator().clipboard();
    // The clipboard API is unavailable over plain HTTP.
    !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(text)).await.is_ok()
}

fn url_for(fragment: &str) -> String {
    let href = window().location().href().unwrap_or_default();
    format!("{}#{fragment}", href.split('#').next().unwrap_or_default())
}

pub(super) fn fragment() -> String {
    let hash = window().location().hash().unwrap_or_default();
    hash.trim_start_matches('#').to_owned()
}
