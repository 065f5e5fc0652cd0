//! The root component. It owns the engine state and the view state and passes both to the panels.

use ringlab_sim::engine::protocol::{Command, NodeRow, NodeState, Subject, WAITING_MAX};
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, MouseEvent, window};
use yew::{
    Callback, ContextProvider, Html, component, html, use_effect_with, use_memo, use_reducer,
};

use crate::engine::EngineHandle;
use crate::engine::state::{CommandCount, EngineState, EngineUpdate};
use crate::hooks::{
    Dispatch, LinkMapper, Notice, use_dropped_file, use_focus_recovery, use_preferences,
    use_shortcuts, use_url_sync,
};
use crate::panels::faults::Faults;
use crate::panels::header::Header;
use crate::panels::inspect::Inspect;
use crate::panels::keys::{Keys, text as keys_text};
use crate::panels::nodes::model::row_of;
use crate::panels::nodes::{Nodes, TABLE_ID};
use crate::panels::request::Request;
use crate::panels::ring::{Ring, inspect_request};
use crate::panels::settings::Settings;
use crate::panels::shortcuts::Shortcuts;
use crate::panels::stopped::Stopped;
use crate::panels::verdict::Verdict;
use crate::ui::state::{Action, Focus, KeyChoice, ViewState};
use crate::ui::text as ui_text;

/// Starts the worker, installs the page-wide hooks and renders the dashboard.
#[component]
pub fn App() -> Html {
    let state = use_reducer(EngineState::default);
    let view = use_reducer(ViewState::default);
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
        let (engine, dispatch) = (engine.cloned(), dispatch.clone());
        Callback::from(move |file| {
            dispatch.dispatch(Action::KeyChoice(KeyChoice::Own));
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
                    <div class="notice" role="alert">
                        <span>{ text }</span>
                        <button class="button quiet" onclick={dismiss}>{ ui_text::CLOSE }</button>
                    </div>
                }
                <ContextProvider<CommandCount> context={state.sent}>
                    { main_layout(&state, &view, &link_mapper) }
                </ContextProvider<CommandCount>>
                <Shortcuts is_open={view.shortcuts_open} letters_off={view.letters_off} />
                if is_dragging {
                    <div class="drop-target" aria-hidden="true">{ keys_text::DROP }</div>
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
            <main class="page" data-ready={(state.nodes.get().is_some()).to_string()}>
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
                <Keys
                    choice={view.key_choice}
                    spec={state.spec.clone()}
                    keys={state.nodes.get().map(|table| table.total.keys)}
                    loading={state.loading.clone()}
                    report={state.report.clone()}
                    topology={state.topology.clone()}
                    parse_count={state.parse_count}
                    comparison_status={state.comparison_status.clone()}
                    comparison={state.comparison.clone()}
                    refusal={state.refusals.reason(&Subject::Situation)}
                />
            </div>
        </div>
    }
}
