//! The root component. It owns the engine state and the view state and passes both to the panels.

use ringlab_sim::engine::protocol::{Command, NodeRow, NodeState, Subject, WAITING_MAX};
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, MouseEvent, window};
use yew::{
    Callback, ContextProvider, Html, component, html, use_effect_with, use_memo, use_reducer,
};

use crate::engine::Engine;
use crate::engine::state::{Held, News, Sent};
use crate::hooks::{
    Dispatch, Linked, Notice, use_address, use_dropped_file, use_kept_focus, use_look,
    use_shortcuts,
};
use crate::panels::faults::Faults;
use crate::panels::header::Header;
use crate::panels::inspect::Inspect;
use crate::panels::keys::{Keys, text as keys_text};
use crate::panels::nodes::model::row_of;
use crate::panels::nodes::{Nodes, TABLE_ID};
use crate::panels::request::Request;
use crate::panels::ring::{Ring, inspect_of};
use crate::panels::settings::Settings;
use crate::panels::shortcuts::Shortcuts;
use crate::panels::stopped::Stopped;
use crate::panels::verdict::Verdict;
use crate::ui::state::{Action, Focus, KeyChoice, View};
use crate::ui::text as ui_text;

/// Starts the worker, installs the page-wide hooks and renders the dashboard.
#[component]
pub fn App() -> Html {
    let held = use_reducer(Held::default);
    let view = use_reducer(View::default);
    let news = held.dispatcher();
    let engine = use_memo((), move |()| {
        let tell = news.clone();
        let engine = Engine::start(Callback::from(move |told| tell.dispatch(told)));
        engine
            .map_err(|error| news.dispatch(News::Stopped(format!("{error:?}"))))
            .ok()
    });
    let engine = engine.as_ref().as_ref();
    use_look(&view);
    use_kept_focus();
    use_shortcuts(engine, &view);
    let (notice, linked) = use_address(engine, &held.situation, held.loadings, held.redo.is_some());
    let dispatch: Dispatch = view.dispatcher();
    let is_above = use_dropped_file({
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
        (engine.cloned(), view.focus, held.world),
        |(engine, focus, world)| {
            if let Some(engine) = engine.as_ref().filter(|_| *world > 0) {
                engine.send(Command::Inspect(inspect_of(*focus)));
            }
        },
    );
    use_effect_with(
        (held.nodes.clone(), view.selected(), dispatch.clone()),
        |(nodes, selected, dispatch)| {
            let is_there = |row: &NodeRow| row.state != NodeState::Removed;
            let is_gone = |node| {
                let table = nodes.get();
                table.is_some_and(|table| !row_of(table, node).is_some_and(is_there))
            };
            if selected.is_some_and(is_gone) {
                dispatch.dispatch(Action::Focus(Focus::Ring));
            }
        },
    );
    let (Some(engine), None) = (engine.cloned(), &held.stopped) else {
        let reason = held.stopped.as_deref().unwrap_or_default().to_owned();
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
        <ContextProvider<Engine> context={engine}>
            <ContextProvider<Dispatch> context={dispatch}>
                <a class="skip" href={format!("#{TABLE_ID}")} onclick={skip}>{ ui_text::SKIP }</a>
                if let Some(Notice::Link(words) | Notice::Keys(words) | Notice::Ring(words)) = &*notice {
                    <div class="notice" role="alert">
                        <span>{ words }</span>
                        <button class="button quiet" onclick={dismiss}>{ ui_text::CLOSE }</button>
                    </div>
                }
                <ContextProvider<Sent> context={held.sent}>
                    { page(&held, &view, &linked) }
                </ContextProvider<Sent>>
                <Shortcuts is_open={view.shortcuts_open} letters_off={view.letters_off} />
                if is_above {
                    <div class="drop-target" aria-hidden="true">{ keys_text::DROP }</div>
                }
            </ContextProvider<Dispatch>>
        </ContextProvider<Engine>>
    }
}

fn page(held: &Held, view: &View, linked: &Linked) -> Html {
    let look = view.look();
    html! {
        <>
            <Header
                situation={held.situation.clone()}
                linked={linked.clone()}
                now={held.now}
                pace={view.pace}
                theme={view.theme}
                undo={held.undo.clone()}
                redo={held.redo.clone()}
                transfer={held.transfer.clone()}
                waiting={held.waiting}
                nodes={held.nodes.clone()}
            />
            <main class="page" data-ready={(held.nodes.get().is_some()).to_string()}>
                <Verdict
                    nodes={held.nodes.clone()}
                    change={held.change.clone()}
                />
                <div class="drawers">
                    <Settings
                        situation={held.situation.clone()}
                        settings={held.settings.clone()}
                        nodes={held.nodes.clone()}
                        is_open={view.settings_open}
                        wanted={held.wanted.clone()}
                        refusals={held.refusals.clone()}
                    />
                    <Faults
                        nodes={held.nodes.clone()}
                        selected={view.selected()}
                        is_open={view.faults_open}
                        {look}
                        refusals={held.refusals.clone()}
                    />
                </div>
                <div class="columns">
                    <div class="column-ring">
                        <Ring
                            ring={held.ring.clone()}
                            nodes={held.nodes.clone()}
                            change={held.change.clone()}
                            trace={held.trace.clone()}
                            inspection={held.inspection.clone()}
                            is_moving={held.transfer.is_some()}
                            flights={held.flights.clone()}
                            number={held.number}
                            focus={view.focus}
                            {look}
                        />
                        <Inspect
                            inspection={held.inspection.clone()}
                            nodes={held.nodes.clone()}
                            {look}
                        />
                    </div>
                    { facts(held, view) }
                </div>
            </main>
        </>
    }
}

/// Renders the column with the node table and the request and keys panels.
fn facts(held: &Held, view: &View) -> Html {
    let look = view.look();
    html! {
        <div class="column-facts">
            <Nodes
                nodes={held.nodes.clone()}
                order={view.order}
                selected={view.selected()}
                wanted={held.wanted.clone()}
                is_full={held.waiting as usize >= WAITING_MAX}
                {look}
                refusals={held.refusals.clone()}
            />
            <div class="actions">
                <Request
                    user={view.user}
                    trace={held.trace.clone()}
                    situation={held.situation.clone()}
                    change={held.change.clone()}
                    nodes={held.nodes.clone()}
                    {look}
                    refusals={held.refusals.clone()}
                />
                <Keys
                    choice={view.key_choice}
                    situation={held.situation.clone()}
                    keys={held.nodes.get().map(|table| table.total.keys)}
                    loading={held.loading.clone()}
                    report={held.report.clone()}
                    topology={held.topology.clone()}
                    reads={held.reads}
                    comparing={held.comparing.clone()}
                    comparison={held.comparison.clone()}
                    refusal={held.refusals.why(&Subject::Situation)}
                />
            </div>
        </div>
    }
}
