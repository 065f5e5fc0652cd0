//! Sends a file that is dropped on the page to Plan if it is a topology, and else to the worker, which
//! loads it as keys or opens it as a run.

use wasm_bindgen_futures::spawn_local;
use web_sys::File;
use yew::prelude::*;

use crate::hooks::{use_channel, use_dispatch, use_dropped_file, use_engine, use_shared};
use crate::route::{Route, View};
use crate::state::Action;
use crate::views::plan::read_text;
use crate::wire::keys::DropChannel;
use crate::wire::views::ToViews;

#[component]
pub(super) fn FileDrop() -> Html {
    let (dispatch, view) = (use_dispatch(), use_shared().route.view);
    let (engine, dropped) = (use_engine(), use_mut_ref(|| None));
    let on_topology = Callback::from({
        let dropped = dropped.clone();
        move |text| match (text, dropped.take()) {
            (Some(text), _) => {
                ToViews::Topology(text).send();
                if view != View::Compare {
                    dispatch.dispatch(Action::Navigate(Route::new(View::Plan, "")));
                }
            }
            (None, Some(file)) => {
                // These views would not show what became of the file.
                if matches!(view, View::Learn | View::Live) {
                    dispatch.dispatch(Action::Navigate(Route::default()));
                }
                dispatch.dispatch(Action::PickKeys(true));
                engine.load_file(&file);
            }
            (None, None) => {}
        }
    });
    let on_reply = on_topology.clone();
    let planner = use_channel::<DropChannel>(move |text| on_reply.emit(text));
    let is_dragging = use_dropped_file(Callback::from(move |file: File| {
        let (planner, on_topology) = (planner.clone(), on_topology.clone());
        dropped.replace(Some(file.clone()));
        spawn_local(async move {
            match read_text(&file).await {
                Ok(text) => planner.send(&text),
                Err(_) => on_topology.emit(None),
            }
        });
    }));
    html! {
        if is_dragging {
            <div class="drop-target" aria-hidden="true">{ "Drop keys, a topology or a run" }</div>
        }
    }
}
