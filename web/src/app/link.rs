//! Keeps the URL fragment and the run in sync, and copies links.

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use gloo::utils::window;
use yew::prelude::*;

use super::browser_history::{Entry, fragment, route_of, set_fragment};
use super::kept;
use super::views_host::LatestPlan;
use crate::course::progress;
use crate::engine::state::{EngineState, Throttled};
use crate::format::text::{plural, reason as sentence};
use crate::hooks::{Dispatch, Sender, prefers_details, use_channel, use_dispatch, use_engine};
use crate::linked::LinkedView;
use crate::route::View;
use crate::state::Action;
use crate::ui::clipboard::{Clipboard, use_clipboard};
use crate::ui::dom::url_for;
use crate::ui::widgets::{Notice, Tone};
use crate::views::cluster::PanelProps;
use crate::wire::keys::own_keys;
use crate::wire::link::{EncodedRun, Kept, LinkChannel, LinkReply, LinkRequest};
use crate::wire::views::ToViews;

/// The delay between a change and the URL update, which browsers rate-limit.
pub(super) const WRITE_DELAY_MS: u32 = 250;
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
    TooLarge(String),
    PlanTooLarge(String),
    TimelineTooLarge,
    TimelineLost,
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
            Self::PlanTooLarge(reason) => {
                format!("The address does not save this plan. {}", sentence(reason))
            }
            Self::TimelineTooLarge => {
                "This tab has no room for the whole timeline. A reload would keep \
                only this branch, without its later actions."
                    .to_owned()
            }
            Self::TimelineLost => {
                "Ringlab was updated, and cannot read the timeline that this tab kept. This is the \
                branch that was shown, without its later actions or any other branch."
                    .to_owned()
            }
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

/// The part of the address before the run, in Plan and Compare.
#[derive(Clone, Default, PartialEq)]
struct PlanPrefix {
    text: String,
    /// Whether it was made from the plan in this tab, and not taken from a link.
    is_own: bool,
}

/// Opens the URL's link, rewrites the URL after each action, and reports problems with either.
#[component]
pub(super) fn AddressBar(props: &Props) -> Html {
    let (dispatch, engine) = (use_dispatch(), use_engine());
    let (problem, plan) = (use_state_eq(|| None), use_state_eq(PlanPrefix::default));
    let shown_plan = props.view.route.view.has_plan().then(|| (*plan).clone());
    let replies = Replies {
        generation: props.state.generation,
        problem: problem.clone(),
        plan: plan.setter(),
        shown_plan: shown_plan.clone(),
        dispatch: dispatch.clone(),
    };
    let links = use_channel::<LinkChannel>(move |reply| {
        if matches!(reply, LinkReply::Accepted { paused: true, .. }) {
            engine.pause();
        }
        replies.handle(reply)
    });
    let navigations = use_navigation(&links, props);
    let state = &props.state;
    let is_idle = !state.is_busy() && state.loading.is_none();
    let is_latest = state.now >= state.frame.end;
    kept::use_saved_time(is_idle.then_some(state.now), is_latest);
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
    let address = (run, shown_plan, view, props.paused);
    use_effect_with((address, navigations, is_idle), move |_| {
        let write = is_idle.then(|| Timeout::new(WRITE_DELAY_MS, move || links.send(&request)));
        move || drop(write)
    });
    let on_close = Callback::from({
        let problem = problem.clone();
        move |()| {
            problem.set(None);
            dispatch.dispatch(Action::LinkRejected(false));
        }
    });
    html! {
        if let Some(problem) = &*problem {
            <Notice tone={Tone::Bad} {on_close}>{ problem.message() }</Notice>
        }
    }
}

/// Applies the worker's replies to the address bar and the view.
struct Replies {
    generation: u32,
    problem: UseStateHandle<Option<Problem>>,
    plan: UseStateSetter<PlanPrefix>,
    /// `None` outside Plan and Compare.
    shown_plan: Option<PlanPrefix>,
    dispatch: Dispatch,
}

impl Replies {
    fn handle(&self, reply: LinkReply) {
        let Self {
            problem, dispatch, ..
        } = self;
        match reply {
            LinkReply::Accepted {
                view,
                paused,
                plan,
                plan_prefix,
            } => {
                problem.set(None);
                let view = LinkedView::parse(&view);
                if let Some(entry) = Entry::current() {
                    Entry {
                        route: view.route.clone(),
                        ..entry
                    }
                    .replace();
                }
                dispatch.dispatch(Action::Adopt(view, self.generation));
                dispatch.dispatch(Action::Pause(paused));
                if !plan_prefix.is_empty() {
                    self.plan.set(PlanPrefix {
                        text: plan_prefix,
                        is_own: plan.is_none(),
                    });
                }
                if let Some(plan) = plan {
                    kept::save_plan_prefix("");
                    ToViews::Plan(plan).send();
                }
            }
            LinkReply::Rejected { reason, kept } => {
                if kept {
                    dispatch.dispatch(Action::LinkRejected(true));
                } else {
                    dispatch.dispatch(Action::LeaveCourse);
                }
                problem.set(Some(Problem::Rejected { reason, kept }))
            }
            LinkReply::TimelineLost => problem.set(Some(Problem::TimelineLost)),
            LinkReply::Keep(keys) => kept::save_keys(&keys),
            LinkReply::Encoded(Err(reason)) => problem.set(Some(Problem::TooLarge(reason))),
            LinkReply::Encoded(Ok(run)) => self.write(run),
            LinkReply::PlanEncoded(prefix) => {
                match &prefix {
                    Err(reason) => problem.set(Some(Problem::PlanTooLarge(reason.clone()))),
                    Ok(_)
                        if matches!(
                            **problem,
                            Some(Problem::PlanTooLarge(_) | Problem::NotShared(_))
                        ) =>
                    {
                        problem.set(None)
                    }
                    Ok(_) => {}
                }
                self.plan.set(PlanPrefix {
                    text: prefix.unwrap_or_default(),
                    is_own: true,
                });
            }
            LinkReply::Shared(Err(reason)) => problem.set(Some(Problem::NotShared(reason))),
            LinkReply::Shared(Ok(_)) | LinkReply::KeysMissing(_) => {}
        }
    }

    fn write(&self, EncodedRun { fragment, timeline }: EncodedRun) {
        let plan = self.shown_plan.clone().unwrap_or_default();
        set_fragment(&format!("{}{fragment}", plan.text));
        if plan.is_own {
            kept::save_plan_prefix(&plan.text);
        }
        if !kept::save_timeline(timeline.as_deref()) {
            self.problem.set(Some(Problem::TimelineTooLarge));
        } else if matches!(
            *self.problem,
            Some(Problem::TooLarge(_) | Problem::TimelineTooLarge)
        ) {
            self.problem.set(None);
        }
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
        links.send(&LinkRequest::Open {
            fragment: link.unwrap_or_default(),
            leaving: None,
            kept: is_return.then(kept::load).unwrap_or_default(),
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
                // The time is that of an earlier visit to the page.
                let kept = entry.as_ref().map(|_| Kept {
                    at: None,
                    ..kept::load()
                });
                current = entry.unwrap_or_else(|| Entry::start(current.route.clone()));
                current.replace();
                let leaving = shown.borrow().clone();
                links.send(&LinkRequest::Open {
                    student: progress::student_at(&fragment),
                    fragment,
                    leaving,
                    kept: kept.unwrap_or_default(),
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
    let has_plan = route.view.has_plan();

    let close = Callback::from({
        let copied = copied.setter();
        move |()| copied.set(None)
    });
    use_effect_with((props.state.sent, props.state.load_count), {
        let close = close.clone();
        move |_| close.emit(())
    });
    let own = props.state.spec.get().and_then(|spec| own_keys(&spec.keys));
    let branch_note = branch_note(&props.state);
    let note = copied.filter(|_| own.is_some() || branch_note.is_some());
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
            if let Some(has_keys) = note {
                <div class="link-note">
                    <Notice on_close={close}>
                        if let Some(text) = branch_note { <p>{ text }</p> }
                        if let Some((_, keys)) = own { <p>{ keys_note(keys, has_keys, &share) }</p> }
                    </Notice>
                </div>
            }
            { fallback }
        </>
    }
}

/// Says which part of the timeline the link holds, unless it holds all of it.
fn branch_note(state: &EngineState) -> Option<String> {
    let is_rewound = state.now < state.frame.end && state.frame.seeking.is_none();
    let part = match (state.frame.branches.len(), is_rewound) {
        (..=1, false) => return None,
        (..=1, true) => "the run up to the time shown, and nothing after it".to_owned(),
        (all, false) => format!("one branch of {all}: the one shown"),
        (all, true) => format!("one branch of {all}: the one shown, up to the time shown"),
    };
    Some(format!("The link holds {part}."))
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
