//! Keeps the URL fragment and the run in sync, and copies links.

use std::rc::Rc;

use gloo::events::EventListener;
use gloo::utils::window;
use yew::prelude::*;

use super::browser_history::{Entry, fragment, route_of};
use super::saving::{self, PlanPrefix, Saver};
use super::views_host::LatestPlan;
use crate::course::progress;
use crate::engine::state::{EngineState, Throttled};
use crate::format::text::{plural, reason as sentence};
use crate::hooks::{
    Dispatch, Sender, action, prefers_details, use_channel, use_dispatch, use_engine,
};
use crate::linked::LinkedView;
use crate::request::player::LAST_STEP;
use crate::route::View;
use crate::state::{Action, Opening};
use crate::ui::clipboard::{Clipboard, use_clipboard};
use crate::ui::dom::url_for;
use crate::ui::widgets::{Notice, Tone};
use crate::views::cluster::PanelProps;
use crate::wire::keys::own_keys;
use crate::wire::link::{LinkChannel, LinkReply, LinkRequest, Shown, Source};
use crate::wire::views::ToViews;

/// The most keys that the user is offered to put in a link.
const LINKED_KEYS_MAX: u64 = 100;

#[derive(Clone, PartialEq, Properties)]
pub(super) struct Props {
    pub state: Throttled,
    pub view: LinkedView,
    pub paused: bool,
    /// Whether `view` belongs to the run in `state`, and not to one that is opening.
    pub is_showing: bool,
    /// Whether the selection of `view` waits for the end of the replay.
    pub is_restoring: bool,
    pub is_resumed: bool,
}

impl Props {
    pub(super) fn new(PanelProps { state, view, .. }: PanelProps) -> Self {
        Self {
            is_showing: view.is_showing(&state),
            is_resumed: view.is_resumed,
            is_restoring: view.is_restoring(&state),
            view: view.linked(&state),
            state,
            paused: view.playback.paused,
        }
    }

    fn shown(&self) -> Shown {
        Shown {
            view: self.view.to_string(),
            paused: self.paused,
        }
    }
}

#[derive(PartialEq)]
enum Problem {
    Rejected { reason: String, kept: bool },
    TooLarge(String),
    PlanTooLarge(String),
    NoRoom,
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
            Self::NoRoom => {
                "This tab has no room for all your work. A reload could lose what the address does not \
                hold: other branches, your keys or pasted text."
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

/// Opens the URL's link, rewrites the URL after each action, and reports problems with either.
#[component]
pub(super) fn AddressBar(props: &Props) -> Html {
    let (dispatch, engine) = (use_dispatch(), use_engine());
    let (problem, plan) = (use_state_eq(|| None), use_state_eq(PlanPrefix::default));
    let shown_plan = props.view.route.view.has_plan().then(|| (*plan).clone());
    let saver = use_memo((), |()| Saver::default());
    let replies = Replies {
        generation: props.state.generation,
        saver: saver.clone(),
        problem: problem.clone(),
        plan: plan.setter(),
        shown_plan: shown_plan.clone(),
        dispatch: dispatch.clone(),
    };
    let links = use_channel::<LinkChannel>(move |reply| {
        if matches!(
            reply,
            LinkReply::Accepted {
                shown: Shown { paused: true, .. },
                ..
            }
        ) {
            engine.pause();
        }
        replies.handle(reply)
    });
    let navigations = use_navigation(&links, props);
    let state = &props.state;
    let is_idle = !state.is_busy() && state.loading.is_none();
    let is_latest = state.now >= state.frame.end;
    saving::use_last_save((is_idle && props.is_showing).then_some(state.now));
    let restore = action(&dispatch, Action::RestoreSelection);
    use_effect_with(is_idle && props.is_restoring, move |&is_due| {
        if is_due {
            restore.emit(());
        }
    });
    let run = (
        state.generation,
        state.sent,
        state.load_count,
        is_latest,
        state.frame.queued_virtual_nodes,
    );
    let (generation, shown) = (state.generation, props.shown());
    let address = (run, shown_plan, shown.clone());
    use_effect_with((address, navigations, is_idle), move |_| {
        let request = move |number| {
            let entry = Entry::current().map_or(0, |entry| entry.run);
            links.send(&LinkRequest::Save {
                number,
                generation,
                entry,
                shown,
            });
        };
        let timer = is_idle.then(|| saver.schedule(request));
        move || drop(timer)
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
    saver: Rc<Saver>,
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
                shown,
                source,
                plan,
                plan_prefix,
            } => {
                problem.set(None);
                self.adopt(shown, source);
                if !plan_prefix.is_empty() {
                    self.plan.set(PlanPrefix {
                        text: plan_prefix,
                        is_own: plan.is_none(),
                    });
                }
                if let Some(plan) = plan {
                    saving::forget_plan_prefix();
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
            LinkReply::Saved(saved) => {
                let has_room =
                    (self.saver).store(&saved, self.shown_plan.clone().unwrap_or_default());
                let new = saved.fragment.err().map(Problem::TooLarge);
                let new = new.or((!has_room).then_some(Problem::NoRoom));
                if new.is_some()
                    || matches!(**problem, Some(Problem::TooLarge(_) | Problem::NoRoom))
                {
                    problem.set(new);
                }
            }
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

    /// Shows the view of a run that is opening, and makes its history entry agree.
    fn adopt(&self, Shown { view, paused }: Shown, source: Source) {
        let mut view = LinkedView::parse(&view);
        let current = Entry::current().filter(|_| source != Source::File);
        let mut entry = current
            .clone()
            .unwrap_or_else(|| Entry::start(view.route.clone()));
        // A run has an entry for each view that was visited.
        if source == Source::Visit {
            view.route = entry.route.clone();
        }
        entry.route = view.route.clone();
        match current {
            Some(_) => entry.replace(),
            None => entry.push(),
        }
        // Older links do not say where a story stood. Its start would show the run before the request.
        view.selection.told = view.selection.told.or(paused.then_some(LAST_STEP));
        self.dispatch.dispatch(Action::Adopt(Box::new(Opening {
            view,
            run: entry.run,
            is_resumed: source == Source::Visit,
            replaced: self.generation,
        })));
        self.dispatch.dispatch(Action::Pause(paused));
    }
}

/// Opens the URL's fragment, follows Back, Forward and pasted links, and adds a history entry for
/// each view that the user visits. Returns the number of times that the user has changed the URL.
#[hook]
fn use_navigation(links: &Sender<LinkChannel>, props: &Props) -> u32 {
    let route = &props.view.route;
    let shown = use_mut_ref(|| None);
    shown.replace(props.is_showing.then(|| props.shown()));
    let dispatch = use_dispatch();
    let navigations = use_state(|| 0);
    // The history entry of the run on screen. A dropped file adds one without a `popstate`.
    let known = use_mut_ref(Entry::current);
    let (opened, is_resumed) = (known.clone(), props.is_resumed);
    use_effect_with(props.state.generation, move |_| {
        opened.replace(Entry::current());
    });
    let (links, setter, first_route) = (links.clone(), navigations.setter(), route.clone());
    use_effect_with((), move |()| {
        let link = Some(fragment()).filter(|fragment| route_of(fragment).is_none());
        // A student who closed the tab goes on where they left off.
        let resumes =
            fragment().is_empty() && first_route.view == View::Cluster && !prefers_details();
        let link = progress::interrupted()
            .filter(|_| resumes)
            .map(|place| place.to_string())
            .or(link);
        // A link that is opened afresh shows what its reader would see.
        let mut kept = saving::kept(true);
        kept.keys.take_if(|_| !is_resumed);
        kept.plan_prefix.take_if(|_| !is_resumed);
        links.send(&LinkRequest::Open {
            fragment: link.unwrap_or_default(),
            entry: Entry::current().map_or(0, |entry| entry.run),
            leaving: None,
            kept,
            student: progress::student_at(&fragment()),
        });
        let mut count = 0;
        let listener = EventListener::new(&window(), "popstate", move |_| {
            let (entry, fragment) = (Entry::current(), fragment());
            let mut current = (known.take()).unwrap_or_else(|| Entry::start(first_route.clone()));
            let within_run = entry.clone().filter(|entry| entry.run == current.run);
            if let Some(route) = within_run
                .map(|entry| entry.route)
                .or_else(|| route_of(&fragment))
            {
                current.route = route.clone();
                current.replace();
                dispatch.dispatch(Action::Navigate(route));
            } else {
                // A pasted link has no history entry yet. It shows its own plan, whatever this tab has kept.
                let mut kept = saving::kept(false);
                kept.plan_prefix.take_if(|_| entry.is_none());
                current = entry.unwrap_or_else(|| Entry::start(current.route.clone()));
                current.replace();
                let leaving = shown.borrow().clone();
                links.send(&LinkRequest::Open {
                    student: progress::student_at(&fragment),
                    fragment,
                    entry: current.run,
                    leaving,
                    kept,
                });
            }
            known.replace(Some(current));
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
    let (shown, has_plan) = (props.shown(), props.view.route.view.has_plan());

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
            shown: shown.clone(),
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
    let part = match (state.frame.branches.len(), state.is_rewound()) {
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
