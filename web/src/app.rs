//! The root component. It owns the engine state and the view state and passes both to the views.
//!
//! Plan, Compare and Live are a second application in another module, which `views_host` downloads.

mod browser_history;
mod file_drop;
mod header;
mod keyboard;
mod link;
mod missing_keys;
mod navigation;
mod saving;
mod shortcuts;
mod starting;
pub mod stopped;
mod views_app;
mod views_host;

use std::rc::Rc;

use yew::prelude::*;

use self::browser_history::Entry;
use self::file_drop::FileDrop;
use self::header::Header;
use self::keyboard::use_shortcuts;
use self::link::{AddressBar, CopyLink};
use self::missing_keys::MissingKeysNotice;
use self::navigation::ViewSlot;
use self::shortcuts::Shortcuts;
use self::stopped::Stopped;
pub use self::views_app::start_views;
use self::views_host::{LatestPlan, ViewsHost};
use crate::course;
use crate::course::contents::LearnView;
use crate::curriculum::address::Address;
use crate::engine::EngineHandle;
use crate::engine::pace::Playback;
use crate::engine::state::{CommandCount, EngineState, EngineUpdate};
use crate::hooks::{
    Dispatch, Shared, prefers_details, use_engine, use_focus_recovery, use_preferences,
};
use crate::linked::Course;
use crate::route::{Route, View};
use crate::state::{Panel, ViewState};
use crate::ui::dom::focus;
use crate::ui::prose::NodeNames;
use crate::ui::session;
use crate::ui::tags::Tags;
use crate::views::cluster::{ClusterView, FrameProps, PANEL_ID, PanelProps, Part, Screen};
use crate::views::download_notice::DownloadNotice;

/// The part of the session with the view state that no link describes.
const UNLINKED: &str = "unlinked-view";

/// Starts the worker and renders the dashboard, or the reason that the worker stopped.
#[component]
pub fn App() -> Html {
    let state = use_reducer(EngineState::default);
    let updates = state.dispatcher();
    let engine = use_memo((), move |()| {
        EngineHandle::start(Callback::from(move |update: EngineUpdate| {
            updates.dispatch(update)
        }))
    });
    starting::use_hand_over(state.nodes.get().is_some() || state.stopped.is_some());
    match &state.stopped {
        Some(reason) => html! { <Stopped reason={reason.to_string()} /> },
        None => {
            html! { <Dashboard engine={(*engine).clone()} state={Rc::new((*state).clone())} /> }
        }
    }
}

#[derive(Properties)]
struct Props {
    engine: EngineHandle,
    state: Rc<EngineState>,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.state, &other.state)
    }
}

/// Installs the page-wide hooks and provides the contexts.
#[component]
fn Dashboard(Props { engine, state }: &Props) -> Html {
    let view = use_reducer(initial_view);
    let unlinked = (view.typed.clone(), view.picks_keys, view.explained.clone());
    use_effect_with(unlinked, |(typed, picks_keys, explained)| {
        session::set_value(UNLINKED, &(typed, picks_keys, explained.as_deref()));
    });
    use_preferences(&view);
    use_focus_recovery();
    use_shortcuts(engine, &view);
    use_effect_with(
        (engine.clone(), view.attempt().cloned()),
        |(engine, attempt)| engine.set_rules(attempt.clone()),
    );
    let tags = use_memo(state.spec.clone(), |spec| {
        let nodes = spec.get().into_iter().flat_map(|spec| &spec.nodes);
        Tags::new(nodes.map(|node| node.name.as_str()))
    });
    let names = use_memo(state.layouts.clone(), |_| {
        NodeNames::new(
            state
                .entries()
                .iter()
                .flat_map(|entry| &entry.members)
                .map(|member| member.name.as_str()),
        )
    });
    let slots = use_memo(state.layouts.clone(), |_| {
        let members = state
            .entries()
            .last()
            .into_iter()
            .flat_map(|it| &it.members);
        Vec::from_iter(members.map(|it| (it.name.to_string(), it.slot)))
    });
    let plan = use_memo((), |()| LatestPlan::default());
    let playback = Playback {
        paused: view.playback.paused || view.route.view != View::Cluster,
        ..view.playback
    };
    use_effect_with((engine.clone(), playback), |(engine, playback)| {
        engine.set_playback(*playback)
    });
    let screen = Screen::new(view.has_details, view.course.as_ref().map(course::lesson));
    use_effect_with(
        (engine.clone(), screen.has(Part::Traffic)),
        |(engine, has_traffic)| engine.set_animated(*has_traffic),
    );
    let props = FrameProps {
        state: state.clone(),
        view: Rc::new((*view).clone()),
        screen,
    };
    html! {
        <ContextProvider<EngineHandle> context={engine.clone()}>
            <ContextProvider<Dispatch> context={view.dispatcher()}>
                <ContextProvider<CommandCount> context={state.sent}>
                    <ContextProvider<Rc<Shared>> context={shared(state, &view, tags, slots)}>
                        <ContextProvider<LatestPlan> context={(*plan).clone()}>
                            <ContextProvider<Rc<NodeNames>> context={names}>
                                <Page ..props />
                            </ContextProvider<Rc<NodeNames>>>
                            <FileDrop />
                        </ContextProvider<LatestPlan>>
                    </ContextProvider<Rc<Shared>>>
                </ContextProvider<CommandCount>>
                <Shortcuts is_open={view.shortcuts_open} letters_off={view.letters_off} />
            </ContextProvider<Dispatch>>
        </ContextProvider<EngineHandle>>
    }
}

#[component]
fn Page(props: &FrameProps) -> Html {
    let FrameProps { state, view, .. } = props;
    let engine = use_engine();
    // A chapter in another site's frame is a figure of that site.
    let opened_in_frame = *use_memo((), |()| is_framed() && is_link());
    let is_embedded = opened_in_frame && view.course.is_some();
    let is_opening =
        view.course.is_some() && !view.is_showing(state) && state.download_error().is_none();
    let is_lesson = view.course.is_some() && view.route.view == View::Cluster;
    let uses_keys = !matches!(view.route.view, View::Learn | View::Live);
    let card = use_callback(
        is_embedded,
        |(panel, player): (PanelProps, _), &is_embedded| {
            let copy = html! { if is_embedded { <CopyLink ..link::Props::new(panel.clone()) /> } };
            course::card(panel, player, copy)
        },
    );
    let skip = use_callback(view.panel, |event: MouseEvent, &panel| {
        // Following the link would overwrite the run in the URL.
        event.prevent_default();
        focus(&format!("{PANEL_ID}-{}", panel as usize));
    });
    html! {
        <>
            if view.route.view == View::Cluster && props.screen.has(Part::Panels) {
                <a class="skip" href={format!("#{PANEL_ID}")} onclick={skip}>{ "Skip to the controls" }</a>
            }
            if !is_embedded { <Header ..props.throttled() /> }
            <main class={is_lesson.then_some("course")} data-run={state.generation.to_string()} data-ready={state.nodes.get().is_some().to_string()} data-busy={(state.is_busy() || is_opening || view.is_restoring(state)).to_string()}>
                <AddressBar ..link::Props::new(props.throttled()) />
                <MissingKeysNotice />
                if let Some(error) = state.download_error().filter(|_| uses_keys) {
                    <DownloadNotice subject="The sample keys are missing." error={error.clone()} on_retry={move |()| engine.retry_download()} />
                }
                <ViewsHost shows_test={view.route.view == View::Cluster && view.shows(Panel::Test)} />
                <ViewSlot view={View::Cluster}>
                    <ClusterView frame={props.clone()} {card} />
                </ViewSlot>
                <ViewSlot view={View::Learn}><LearnView lesson={view.course.as_ref().map(Course::address)} /></ViewSlot>
            </main>
        </>
    }
}

/// Returns the view until the worker has opened the run, and gives a new history entry its state.
fn initial_view() -> ViewState {
    let is_resumed = Entry::current().is_some();
    let entry = Entry::current().unwrap_or_else(|| Entry::start(initial_route()));
    entry.replace();
    let (typed, picks_keys, explained) = session::get_value(UNLINKED).unwrap_or_default();
    ViewState {
        run: entry.run,
        is_resumed,
        route: entry.route,
        // A link says so itself once it is decoded, and most have details.
        has_details: Address::parse(&browser_history::fragment()).is_none()
            && (prefers_details() || is_link()),
        typed,
        picks_keys,
        explained: Option::map(explained, Rc::new),
        ..ViewState::default()
    }
}

/// Returns the route in the URL fragment. If the fragment is a saved simulation instead, its route
/// is applied later, once the worker has decoded it.
fn initial_route() -> Route {
    match browser_history::fragment().as_str() {
        "" => Route::new(View::available()[0], ""),
        fragment => browser_history::route_of(fragment).unwrap_or_default(),
    }
}

fn is_link() -> bool {
    let fragment = browser_history::fragment();
    !fragment.is_empty() && browser_history::route_of(&fragment).is_none()
}

fn is_framed() -> bool {
    let window = gloo::utils::window();
    window
        .parent()
        .ok()
        .flatten()
        .is_some_and(|parent| parent != window)
}

fn shared(
    state: &EngineState,
    view: &ViewState,
    tags: Rc<Tags>,
    slots: Rc<Vec<(String, u32)>>,
) -> Rc<Shared> {
    Rc::new(Shared {
        route: view.route.clone(),
        spec: state.spec.get().cloned(),
        tags,
        slots,
        key_count: state.nodes.get().map(|_| state.frame.loaded_keys),
        loading: state.loading.clone(),
        report: state.report.clone(),
        load_count: state.load_count,
        scheme: view.scheme(),
        reduced_motion: view.reduced_motion,
    })
}
