//! The root component. It owns the engine state and the view state and passes both to the panels.

pub mod header;
mod navigation;
pub mod shortcuts;
pub mod stopped;

use std::rc::Rc;

use ringlab_sim::engine::protocol::{Command, NodeRow, NodeState, WAITING_MAX};
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, MouseEvent, window};
use yew::{
    Callback, ContextProvider, Html, component, html, use_effect_with, use_memo, use_reducer,
};

use self::navigation::ViewSlot;
use crate::app::header::Header;
use crate::app::shortcuts::Shortcuts;
use crate::app::stopped::Stopped;
use crate::engine::EngineHandle;
use crate::engine::state::{CommandCount, EngineState, EngineUpdate};
use crate::hooks::{
    Dispatch, LinkMapper, Notice, use_dropped_file, use_focus_recovery, use_preferences,
    use_shortcuts, use_url_sync,
};
use crate::hooks::{Shared, initial_route};
use crate::panels::inspect::Inspect;
use crate::panels::ring::{Ring, inspect_request};
use crate::ui::route::View;
use crate::ui::state::{Action, Focus, ViewState};
use crate::ui::text as ui_text;
use crate::views::cluster::faults::Faults;
use crate::views::cluster::nodes::model::row_of;
use crate::views::cluster::nodes::{Nodes, TABLE_ID};
use crate::views::cluster::request::Request;
use crate::views::cluster::settings::Settings;
use crate::views::cluster::verdict::Verdict;
use crate::views::keys::KeyPicker;
use crate::views::{compare::CompareView, learn::LearnView, plan::PlanView};

/// Starts the worker, installs the page-wide hooks and renders the dashboard.
#[component]
pub fn App() -> Html {
    let state = use_reducer(EngineState::default);
    let view = use_reducer(|| ViewState {
        route: initial_route(),
        ..ViewState::default()
    });
    let updates = state.dispatcher();
    let engine = use_memo((), move |()| {
        let sender = updates.clone();
        let engine = EngineHandle::start(Callback::from(move |update| sender.dispatch(update)));
        engine
            .map_err(|error| updates.dispatch(EngineUpdate::Stopped(format!("{error:?}"))))
            .ok()
    });
    let engine = engine.as_ref().as_ref();
    use_preferences(&view);
    use_focus_recovery();
    use_shortcuts(engine, &view);
    let (notice, link_mapper) =
        use_url_sync(engine, &state.spec, state.load_count, state.redo.is_some());
    let dispatch: Dispatch = view.dispatcher();
    let is_dragging = use_dropped_file({
        let engine = engine.cloned();
        Callback::from(move |file| {
            if let Some(engine) = &engine {
                engine.load_file(&file);
            }
        })
    });
    use_effect_with((engine.cloned(), view.pace), |(engine, pace)| {
        if let Some(engine) = engine {
            engine.set_pace(*pace);
        }
    });
    use_effect_with(
        (engine.cloned(), view.focus, state.generation),
        |(engine, focus, generation)| {
            if let Some(engine) = engine.as_ref().filter(|_| *generation > 0) {
                engine.send(Command::Inspect(inspect_request(*focus)));
            }
        },
    );
    use_effect_with(
        (state.nodes.clone(), view.selected(), dispatch.clone()),
        |(nodes, selected, dispatch)| {
            let is_present = |row: &NodeRow| row.state != NodeState::Removed;
            let is_removed = |node| {
                let table = nodes.get();
                table.is_some_and(|table| !row_of(table, node).is_some_and(is_present))
            };
            if selected.is_some_and(is_removed) {
                dispatch.dispatch(Action::Focus(Focus::Ring));
            }
        },
    );
    let (Some(engine), None) = (engine.cloned(), &state.stopped) else {
        let reason = state.stopped.as_deref().unwrap_or_default().to_owned();
        return html! { <Stopped {reason} /> };
    };
    let skip = Callback::from(|event: MouseEvent| {
        // The URL fragment holds the cluster spec, and following the link would overwrite it.
        event.prevent_default();
        let page = window().and_then(|page| page.document());
        let table = page.and_then(|page| page.get_element_by_id(TABLE_ID));
        if let Some(table) = table.and_then(|table| table.dyn_into::<HtmlElement>().ok()) {
            // Cannot fail: the table is focusable.
            let _ = table.focus();
        }
    });
    let dismiss = Callback::from({
        let notice = notice.clone();
        move |_| notice.set(None)
    });
    html! {
        <ContextProvider<EngineHandle> context={engine}>
            <ContextProvider<Dispatch> context={dispatch}>
                <a class="skip" href={format!("#{TABLE_ID}")} onclick={skip}>{ ui_text::SKIP }</a>
                if let Some(Notice::Link(text) | Notice::Keys(text) | Notice::Ring(text)) = &*notice {
                    <div class="notice bad" role="alert">
                        <span>{ text }</span>
                        <button class="button quiet" onclick={dismiss}>{ ui_text::CLOSE }</button>
                    </div>
                }
                <ContextProvider<CommandCount> context={state.sent}>
                    <ContextProvider<Rc<Shared>> context={shared(&state, &view)}>{ main_layout(&state, &view, &link_mapper) }</ContextProvider<Rc<Shared>>>
                </ContextProvider<CommandCount>>
                <Shortcuts is_open={view.shortcuts_open} letters_off={view.letters_off} />
                if is_dragging {
                    <div class="drop-target" aria-hidden="true">{ "Drop to load these keys" }</div>
                }
            </ContextProvider<Dispatch>>
        </ContextProvider<EngineHandle>>
    }
}

fn main_layout(state: &EngineState, view: &ViewState, link_mapper: &LinkMapper) -> Html {
    let scheme = view.scheme();
    html! {
        <>
            <Header
                spec={state.spec.clone()}
                link_mapper={link_mapper.clone()}
                now={state.now}
                pace={view.pace}
                theme={view.theme}
                undo={state.undo.clone()}
                redo={state.redo.clone()}
                transfer={state.transfer.clone()}
                waiting={state.waiting}
                nodes={state.nodes.clone()}
            />
            <main data-ready={(state.nodes.get().is_some()).to_string()}>
                <ViewSlot view={View::Cluster}><div class="page">
                <Verdict
                    nodes={state.nodes.clone()}
                    change={state.change.clone()}
                />
                <div class="drawers">
                    <Settings
                        spec={state.spec.clone()}
                        settings={state.settings.clone()}
                        nodes={state.nodes.clone()}
                        is_open={view.settings_open}
                        pending={state.pending.clone()}
                        refusals={state.refusals.clone()}
                    />
                    <Faults
                        nodes={state.nodes.clone()}
                        selected={view.selected()}
                        is_open={view.faults_open}
                        {scheme}
                        refusals={state.refusals.clone()}
                    />
                </div>
                <div class="columns">
                    <div class="column-ring">
                        <Ring
                            ring={state.ring.clone()}
                            nodes={state.nodes.clone()}
                            change={state.change.clone()}
                            trace={state.trace.clone()}
                            inspection={state.inspection.clone()}
                            is_transferring={state.transfer.is_some()}
                            flights={state.flights.clone()}
                            snapshot_number={state.number}
                            focus={view.focus}
                            {scheme}
                        />
                        <Inspect
                            inspection={state.inspection.clone()}
                            nodes={state.nodes.clone()}
                            {scheme}
                        />
                    </div>
                    { side_column(state, view) }
                </div>
            </div></ViewSlot>
                <ViewSlot view={View::Plan}><PlanView /></ViewSlot>
                <ViewSlot view={View::Compare}><CompareView /></ViewSlot>
                <ViewSlot view={View::Learn}><LearnView /></ViewSlot>
            </main>
        </>
    }
}

/// Renders the column with the node table and the request and keys panels.
fn side_column(state: &EngineState, view: &ViewState) -> Html {
    let scheme = view.scheme();
    html! {
        <div class="column-facts">
            <Nodes
                nodes={state.nodes.clone()}
                order={view.order}
                selected={view.selected()}
                pending={state.pending.clone()}
                is_full={state.waiting as usize >= WAITING_MAX}
                {scheme}
                refusals={state.refusals.clone()}
            />
            <div class="actions">
                <Request
                    user={view.user}
                    trace={state.trace.clone()}
                    spec={state.spec.clone()}
                    change={state.change.clone()}
                    nodes={state.nodes.clone()}
                    {scheme}
                    refusals={state.refusals.clone()}
                />
                <div class="panel"><KeyPicker id="cluster-keys" /></div>
            </div>
        </div>
    }
}

fn shared(state: &EngineState, view: &ViewState) -> Rc<Shared> {
    Rc::new(Shared {
        route: view.route.clone(),
        spec: state.spec.get().cloned(),
        key_count: state.nodes.get().map(|table| table.total.keys),
        loading: state.loading.clone(),
        report: state.report.clone(),
        load_count: state.load_count,
        scheme: view.scheme(),
        reduced_motion: view.reduced_motion,
    })
}
