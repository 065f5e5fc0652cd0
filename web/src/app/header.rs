//! The header bar: clock, simulation speed, transfer progress, undo and redo, link and theme.

pub mod text;
pub mod transfer;

use std::sync::Arc;

use gloo::timers::callback::Timeout;
use js_sys::Promise;
use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{
    ClusterSpec, Command, NodeTable, TransferProgress, UndoAction,
};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::window;
use yew::{AttrValue, Callback, Html, Properties, component, html, use_state_eq};

use self::transfer::Transfer;
use crate::app::shortcuts::text as shortcuts_text;
use crate::engine::pace::Pace;
use crate::engine::state::Section;
use crate::hooks::{LinkMapper, url_for, use_dispatch, use_engine};
use crate::ui::numbers::clock;
use crate::ui::state::{Action, Theme};
use crate::views::cluster::verdict::model::describe_action;

/// Properties of [`Header`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// Maps the current spec to the one that a link should contain.
    pub link_mapper: LinkMapper,
    /// The current simulated time.
    pub now: Instant,
    /// The selected simulation speed.
    pub pace: Pace,
    /// The selected theme.
    pub theme: Theme,
    /// The action that undo would revert.
    pub undo: Option<UndoAction>,
    /// The action that redo would reapply.
    pub redo: Option<UndoAction>,
    /// The data transfer in progress.
    pub transfer: Option<TransferProgress>,
    /// The number of queued layout changes.
    pub waiting: u32,
    /// The node table.
    pub nodes: Section<NodeTable>,
}

/// Renders the header bar.
#[component]
pub fn Header(props: &Props) -> Html {
    let now = clock(props.now.since(Instant::ZERO));
    html! {
        <header class="header">
            <h1 class="brand">{ text::NAME }</h1>
            <super::navigation::Navigation />
            if let Some(spec) = props.spec.get() {
                <span class="seed">{ text::seed(spec.seed) }</span>
            }
            <span class="clock" title={text::CLOCK}>
                <span class="hidden">{ text::CLOCK }</span>
                { now }
            </span>
            <PaceControl pace={props.pace} />
            <div class="header-space">
                if let Some(transfer) = props.transfer.clone() {
                    <Transfer {transfer} waiting={props.waiting} nodes={props.nodes.clone()} />
                }
            </div>
            <UndoButtons undo={props.undo.clone()} redo={props.redo.clone()} />
            <CopyLink spec={props.spec.clone()} link_mapper={props.link_mapper.clone()} />
            <ThemeControl theme={props.theme} />
            <ShortcutsButton />
        </header>
    }
}

#[derive(PartialEq, Properties)]
struct PaceProps {
    pace: Pace,
}

#[component]
fn PaceControl(props: &PaceProps) -> Html {
    let dispatch = use_dispatch();
    html! {
        <div class="segments" role="group" aria-label={text::PACE}>
            for pace in Pace::ALL {
                <button
                    aria-pressed={(pace == props.pace).to_string()}
                    onclick={choose(&dispatch, Action::Pace(pace))}
                >
                    { text::pace(pace) }
                </button>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct UndoProps {
    undo: Option<UndoAction>,
    redo: Option<UndoAction>,
}

#[component]
fn UndoButtons(props: &UndoProps) -> Html {
    let engine = use_engine();
    // The buttons use `aria-disabled`, because a natively disabled button would lose focus.
    let send = |action: &Option<UndoAction>, command: Command| {
        let (engine, is_disabled) = (engine.clone(), action.is_none());
        Callback::from(move |_| {
            if !is_disabled {
                engine.send(command.clone());
            }
        })
    };
    let title = |action: Option<&UndoAction>, describe: fn(&str) -> String, plain: &str| {
        AttrValue::from(
            action.map_or_else(|| plain.to_owned(), |done| describe(&describe_action(done))),
        )
    };
    html! {
        <div class="header-group">
            <button
                class="button"
                aria-disabled={props.undo.is_none().to_string()}
                title={title(props.undo.as_ref(), text::undo_tooltip, text::UNDO)}
                onclick={send(&props.undo, Command::Undo)}
            >
                { text::UNDO }
            </button>
            <button
                class="button"
                aria-disabled={props.redo.is_none().to_string()}
                title={title(props.redo.as_ref(), text::redo_tooltip, text::REDO)}
                onclick={send(&props.redo, Command::Redo)}
            >
                { text::REDO }
            </button>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct CopyLinkProps {
    spec: Section<Arc<ClusterSpec>>,
    link_mapper: LinkMapper,
}

#[component]
fn CopyLink(props: &CopyLinkProps) -> Html {
    let label = use_state_eq(|| text::COPY_LINK);
    let onclick = {
        let (label, spec) = (label.clone(), props.spec.clone());
        let link_mapper = props.link_mapper.clone();
        Callback::from(move |_| {
            let Some(spec) = spec.get() else {
                return;
            };
            let written = write_link(&link_mapper.emit(spec.clone()));
            let label = label.clone();
            spawn_local(async move {
                label.set(match written {
                    Err(reason) => reason,
                    Ok(written) => match JsFuture::from(written).await {
                        Ok(_) => text::LINK_COPIED,
                        Err(_) => text::LINK_NOT_COPIED,
                    },
                });
                Timeout::new(COPIED_SHOWN_MS, move || label.set(text::COPY_LINK)).forget();
            });
        })
    };
    html! { <button class="button copy-link" {onclick} aria-live="polite">{ *label }</button> }
}

/// Starts copying the link to the clipboard, or returns a message that explains why it cannot.
fn write_link(spec: &ClusterSpec) -> Result<Promise, &'static str> {
    // Build the URL afresh, because the address bar is updated with a delay.
    let address = url_for(spec).ok_or(text::LINK_TOO_LARGE)?;
    let clipboard = window().map(|page| page.navigator().clipboard());
    // The clipboard API is unavailable over plain HTTP.
    let clipboard = clipboard.filter(|clipboard| !clipboard.is_undefined());
    let clipboard = clipboard.ok_or(text::LINK_NOT_COPIED)?;
    Ok(clipboard.write_text(&address))
}

/// How long the button shows the result of copying.
const COPIED_SHOWN_MS: u32 = 2_000;

#[derive(PartialEq, Properties)]
struct ThemeProps {
    theme: Theme,
}

#[component]
fn ThemeControl(props: &ThemeProps) -> Html {
    let dispatch = use_dispatch();
    html! {
        <div class="segments" role="group" aria-label={text::THEME}>
            for theme in [Theme::System, Theme::Light, Theme::Dark] {
                <button
                    aria-pressed={(theme == props.theme).to_string()}
                    onclick={choose(&dispatch, Action::Theme(theme))}
                >
                    { text::theme(theme) }
                </button>
            }
        </div>
    }
}

#[component]
fn ShortcutsButton() -> Html {
    let dispatch = use_dispatch();
    html! {
        <button
            class="button square"
            aria-label={shortcuts_text::SHORTCUTS}
            title={shortcuts_text::SHORTCUTS}
            onclick={choose(&dispatch, Action::ToggleShortcuts)}
        >
            { "?" }
        </button>
    }
}

fn choose<E: 'static>(dispatch: &crate::hooks::Dispatch, action: Action) -> Callback<E> {
    let dispatch = dispatch.clone();
    Callback::from(move |_| dispatch.dispatch(action.clone()))
}
