//! Sends a file that is dropped on the page to Plan if it is a topology, to *Mark homework* if it has
//! links and Learn is open, and else to the worker, which loads it as keys or opens it as a run.

use ringlab_sim::internal::lab::protocol::FILE_EXTENSION;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;
use yew::prelude::*;

use crate::course::marking;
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
                Ok(text) if view == View::Learn && has_links(&file, &text) => {
                    marking::add_rows(&text)
                }
                Ok(text) => planner.send(&text),
                Err(_) => on_topology.emit(None),
            }
        });
    }));
    let invitation = match view {
        View::Learn => "Drop homework, keys, a topology or a run",
        _ => "Drop keys, a topology or a run",
    };
    html! {
        if is_dragging {
            <div class="drop-target" aria-hidden="true">{ invitation }</div>
        }
    }
}

/// Returns whether a dropped file looks like homework: its `text` contains a dashboard link, whose
/// fragment starts with `#v`, and it is not a simulation saved as a `.ringlab` file.
fn has_links(file: &File, text: &str) -> bool {
    text.contains("#v") && !file.name().ends_with(FILE_EXTENSION)
}
