//! Connects the ring, the time charts and the sequence diagram to the engine's state.

use ringlab::time::Instant;
use yew::prelude::*;

use crate::engine::EngineHandle;
use crate::engine::state::EngineState;
use crate::hooks::Dispatch;
use crate::panels::ring::Ring;
use crate::ui::state::ViewState;

pub(super) fn ring(state: &EngineState, view: &ViewState, _: &EngineHandle, _: &Dispatch) -> Html {
    html! {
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
            scheme={view.scheme()}
        />
    }
}

pub(super) fn charts(_: &EngineState, _on_seek: &Callback<Instant>) -> Html {
    Html::default()
}

pub(super) fn sequence(_: &EngineState) -> Html {
    Html::default()
}
