//! The switch beside the ring between the two built-in sets of keys.

use ringlab_sim::internal::engine::protocol::KeySource;
use yew::prelude::*;

use crate::hooks::{use_dispatch, use_engine, use_shared};
use crate::state::Action;
use crate::ui::widgets::Segments;

const EFFECT: &str = "Replays your actions on the other keys. Undo takes it back.";

/// With the user's own keys, neither option is pressed.
#[component]
pub(super) fn KeySwitch() -> Html {
    let (engine, dispatch, shared) = (use_engine(), use_dispatch(), use_shared());
    let sources = [KeySource::words(), KeySource::small_sample()];
    let current = shared
        .spec
        .as_ref()
        .and_then(|spec| sources.iter().position(|source| *source == spec.keys));
    let on_change = move |chosen: Option<usize>| match chosen {
        Some(index) if chosen != current => {
            // The selected key is not in the other set.
            dispatch.dispatch(Action::Type(None));
            engine.load(sources[index].clone());
        }
        // The other set may still be downloading.
        _ => engine.cancel_loading(),
    };
    let options = vec![(Some(0), "12 words".into()), (Some(1), "5,000 keys".into())];
    html! {
        <div class="key-switch" title={EFFECT}>
            <Segments<Option<usize>> label="Keys on the ring" {options} value={current} {on_change} />
        </div>
    }
}
