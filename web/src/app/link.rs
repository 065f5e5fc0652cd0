//! Keeps the URL fragment and the run in sync, and copies links.

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use gloo::utils::window;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::KeySource;
use yew::prelude::*;

use super::browser_history::{Entry, fragment, route_of, set_fragment};
use super::views_host::LatestPlan;
use crate::course::progress;
use crate::engine::state::Throttled;
use crate::format::text::{plural, reason as sentence};
use crate::hooks::{
    Dispatch, Sender, action, prefers_details, use_channel, use_dispatch, use_engine,
};
use crate::linked::LinkedView;
use crate::route::View;
use crate::state::Action;
use crate::ui::clipboard::{Clipboard, use_clipboard};
use crate::ui::dom::url_for;
use crate::ui::session;
use crate::ui::widgets::{Notice, Tone};
use crate::views::cluster::PanelProps;
use crate::wire::keys::{PASTED, own_keys};
use crate::wire::link::{LinkChannel, LinkReply, LinkRequest};
use crate::wire::views::ToViews;

/// The delay between a change and the URL update, which browsers rate-limit.
const WRITE_DELAY_MS: u32 = 250;
const TIME_KEY: &str = "ringlab-time";
const KEYS_KEY: &str = "ringlab-keys";
/// The most keys that the user is offered to put in a link.
const LINKED_KEYS_MAX: u64 = 100;

#[derive(Clone, PartialEq, Properties)]
pub(super) struct Props {
    pub state: Throttled,
    pub view: LinkedView,
    pub paused: bool,
    /// Whether `view` belongs to the run in `state`, and not to one that is opening.
    pub is_showing: bool,
}

impl Props {
    pub(super) fn new(PanelProps { state, view, .. }: PanelProps) -> Self {
        Self {
            is_showing: view.is_showing(&state),
            state,
            view: view.linked(),
            paused: view.playback.paused,
        }
    }
}

#[derive(PartialEq)]
enum Problem {
    Rejected { reason: String, kept: bool },
    KeysMissing { label: String, keys: u64 },
    TooLarge(String),
    NotShared(String),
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
                "This link uses {} from {label}, which neither it nor this tab holds. Showing the sample until you {}.",
                plural(*keys, "key", "keys"),
                if label == PASTED {
                    "paste them again"
                } else {
                    "load that file"
                }
            ),
            Self::NotShared(reason) => format!("No link was copied. {}", sentence(reason)),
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
    let (dispatch, engine) = (use_dispatch(), use_engine());
    let problem = use_state_eq(|| None);
    let links = use_channel::<LinkChannel>({
        let (problem, dispatch, generation) =
            (problem.clone(), dispatch.clone(), props.state.generation);
        move |reply| {
            if matches!(reply, LinkReply::Accepted { paused: true, .. }) {
                engine.pause();
            }
            on_reply(reply, generation, &problem, &dispatch)
        }
    });
    let navigations = use_navigation(&links, props);
    let state = &props.state;
    let is_idle = !state.is_busy() && state.loading.is_none();
    // Playing through the past repeats actions that the URL does not have yet.
    let is_latest = state.now >= state.frame.end;
    use_saved_time((is_idle && is_latest).then_some(state.now));
    let run = (
        state.generation,
        state.sent,
        state.load_count,
        is_latest,
        state.frame.queued_virtual_nodes,
    );
    let view = props.view.to_string();
    let request = LinkRequest::Encode {
        view: view.clone(),
        paused: props.paused,
    };
    use_effect_with((run, navigations, is_idle, view, props.paused), move |_| {
        let write = is_idle.then(|| Timeout::new(WRITE_DELAY_MS, move || links.send(&request)));
        move || drop(write)
    });
    let pick = action(&dispatch, Action::PickKeys(true));
    let on_close = Callback::from({
        let problem = problem.clone();
        move |()| {
            problem.set(None);
            dispatch.dispatch(Action::LinkRejected(false));
        }
    });
    let has_sample = state
        .spec
        .get()
        .is_none_or(|spec| spec.keys == KeySource::Sample);
    match &*problem {
        Some(Problem::KeysMissing { .. }) if !has_sample => Html::default(),
        Some(problem) => {
            html! {
                <Notice tone={Tone::Bad} {on_close}>
                    { problem.message() }
                    if matches!(problem, Problem::KeysMissing { .. }) && props.view.route.view == View::Cluster {
                        { " " }<button class="link" onclick={pick}>{ "Load the keys" }</button>
                    }
                </Notice>
            }
        }
        None => Html::default(),
    }
}

fn on_reply(
    reply: LinkReply,
    generation: u32,
    problem: &UseStateHandle<Option<Problem>>,
    dispatch: &Dispatch,
) {
    match reply {
        LinkReply::Accepted { view, paused, plan } => {
            problem.set(None);
            let view = LinkedView::parse(&view);
            if let Some(entry) = Entry::current() {
                Entry {
                    route: view.route.clone(),
                    ..entry
                }
                .replace();
            }
            dispatch.dispatch(Action::Adopt(view, generation));
            dispatch.dispatch(Action::Pause(paused));
            if let Some(plan) = plan {
                ToViews::Plan(plan).send();
            }
        }
        LinkReply::KeysMissing { label, keys } => {
            problem.set(Some(Problem::KeysMissing { label, keys }))
        }
        LinkReply::Rejected { reason, kept } => {
            if kept {
                dispatch.dispatch(Action::LinkRejected(true));
            } else {
                dispatch.dispatch(Action::LeaveCourse);
            }
            problem.set(Some(Problem::Rejected { reason, kept }))
        }
        LinkReply::Keep(keys) => session::save_text(KEYS_KEY, &keys),
        LinkReply::Encoded(Err(reason)) => problem.set(Some(Problem::TooLarge(reason))),
        LinkReply::Encoded(Ok(fragment)) => {
            if matches!(**problem, Some(Problem::TooLarge(_))) {
                problem.set(None);
            }
            set_fragment(&fragment);
        }
        LinkReply::Shared(Err(reason)) => problem.set(Some(Problem::NotShared(reason))),
        LinkReply::Shared(Ok(_)) => {}
    }
}

/// Opens the URL's fragment, follows Back, Forward and pasted links, and adds a history entry for
/// each view that the user visits. Returns the number of times that the user has changed the URL.
#[hook]
fn use_navigation(links: &Sender<LinkChannel>, props: &Props) -> u32 {
    let route = &props.view.route;
    let shown = use_mut_ref(|| None);
    shown.replace(props.is_showing.then(|| props.view.to_string()));
    let dispatch = use_dispatch();
    let navigations = use_state(|| 0);
    let (links, setter, first_route) = (links.clone(), navigations.setter(), route.clone());
    use_effect_with((), move |()| {
        let is_return = Entry::current().is_some();
        let mut current = Entry::current().unwrap_or_else(|| Entry::start(first_route.clone()));
        current.route = first_route.clone();
        current.replace();
        let link = Some(fragment()).filter(|fragment| route_of(fragment).is_none());
        // A student who closed the tab goes on where they left off.
        let resumes =
            fragment().is_empty() && first_route.view == View::Cluster && !prefers_details();
        let link = progress::interrupted()
            .filter(|_| resumes)
            .map(|place| place.to_string())
            .or(link);
        let left = session::load::<(String, Instant)>(TIME_KEY).filter(|_| is_return);
        let at = left
            .filter(|(saved, _)| Some(saved) == link.as_ref())
            .map(|(_, at)| at);
        links.send(&LinkRequest::Open {
            fragment: link.unwrap_or_default(),
            at,
            leaving: None,
            kept_keys: session::load_text(KEYS_KEY).filter(|_| is_return),
            student: progress::student_at(&fragment()),
        });
        let mut count = 0;
        let listener = EventListener::new(&window(), "popstate", move |_| {
            let (entry, fragment) = (Entry::current(), fragment());
            let within_run = entry.clone().filter(|entry| entry.run == current.run);
            if let Some(route) = within_run
                .map(|entry| entry.route)
                .or_else(|| route_of(&fragment))
            {
                current.route = route.clone();
                current.replace();
                dispatch.dispatch(Action::Navigate(route));
            } else {
                let kept_keys = entry.as_ref().and_then(|_| session::load_text(KEYS_KEY));
                current = entry.unwrap_or_else(|| Entry::start(current.route.clone()));
                current.replace();
                let leaving = shown.borrow().clone();
                links.send(&LinkRequest::Open {
                    student: progress::student_at(&fragment),
                    fragment,
                    at: None,
                    leaving,
                    kept_keys,
                });
            }
            count += 1;
            setter.set(count);
        });
        move || drop(listener)
    });
    use_effect_with(route.clone(), |route| {
        if let Some(entry) = Entry::current().filter(|entry| entry.route != *route) {
            Entry {
                route: route.clone(),
                ..entry
            }
            .push();
        }
    });
    *navigations
}

/// Saves the time when the page is left, because the URL follows the actions and not the clock.
#[hook]
fn use_saved_time(now: Option<Instant>) {
    let latest = use_mut_ref(|| None);
    latest.replace(now);
    use_effect_with((), move |()| {
        let listener = EventListener::new(&window(), "pagehide", move |_| {
            let now = *latest.borrow();
            session::save(TIME_KEY, &now.map(|now| (fragment(), now)));
        });
        move || drop(listener)
    });
}

/// Renders the button that copies a link to this moment of the run, and to the plan if one is shown.
#[component]
pub(super) fn CopyLink(props: &Props) -> Html {
    let Clipboard {
        copy,
        is_copied,
        fallback,
    } = use_clipboard();
    // Whether the link that was last copied has the user's keys. Any further action ends the note.
    let copied = use_state_eq(|| None);
    let failed = copied.setter();
    // The address bar reports a run that has no link.
    let links = use_channel::<LinkChannel>(move |reply| {
        if let LinkReply::Shared(Ok(fragment)) = reply {
            copy.emit(url_for(&fragment));
        } else if let LinkReply::Shared(Err(_)) = reply {
            failed.set(None);
        }
    });
    let latest = use_context::<LatestPlan>().expect("App provides the plan");
    let (route, paused) = (&props.view.route, props.paused);
    let view = props.view.to_string();
    let has_plan = matches!(route.view, View::Plan | View::Compare);

    let close = Callback::from({
        let copied = copied.setter();
        move |()| copied.set(None)
    });
    use_effect_with((props.state.sent, props.state.load_count), {
        let close = close.clone();
        move |_| close.emit(())
    });
    let own = props.state.spec.get().and_then(|spec| own_keys(&spec.keys));
    let note = own.zip(*copied);
    let share = Callback::from(move |has_keys| {
        copied.set(Some(has_keys));
        let plan = latest.0.borrow().clone().filter(|_| has_plan);
        links.send(&LinkRequest::Share {
            has_keys,
            view: view.clone(),
            paused,
            plan,
        })
    });
    let title = has_plan
        .then_some("Includes the nodes, hash settings and changes, but not the text you pasted");
    html! {
        <>
            <button class="button" onclick={share.reform(|_| false)} {title} aria-live="polite">
                { if is_copied { "Link copied" } else { "Copy link" } }
            </button>
            if let Some(((_, keys), has_keys)) = note {
                <div class="link-note"><Notice on_close={close}>{ keys_note(keys, has_keys, &share) }</Notice></div>
            }
            { fallback }
        </>
    }
}

/// Says whether the link has the user's keys, and offers to add a few.
fn keys_note(keys: u64, has_keys: bool, share: &Callback<bool>) -> Html {
    let yours = plural(keys, "key", "keys");
    html! {
        if has_keys {
            { format!("Anyone with this link can read your {yours}.") }
        } else if keys <= LINKED_KEYS_MAX {
            { format!("The link leaves out your {yours}. ") }
            <button class="link" onclick={share.reform(|_| true)}>{ "Include my keys" }</button>
        } else {
            { format!("The link leaves out your {yours}, as it can hold only {LINKED_KEYS_MAX}. Send them along with it.") }
        }
    }
}
