//! A small picture of one change, headed by the share of the keys that it moves.

use yew::prelude::*;

use super::layers::Picture;
use super::layout::Layout;
use super::scene::Scene;
use super::stage::use_visible_size;
use crate::ui::numbers::percent;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// The name of the algorithm.
    pub title: AttrValue,
    /// The fraction of the keys that change primary.
    pub moved: f64,
    pub scene: Scene,
}

#[component]
pub(super) fn Thumbnail(props: &Props) -> Html {
    let area = use_node_ref();
    let size = use_visible_size(&area);
    let layout = use_memo((props.scene.clone(), size), |(scene, size)| {
        Layout::new(scene, *size)
    });
    html! {
        <figure class="thumbnail" aria-label={&props.title}>
            <figcaption>
                <span class="chart-title">{ &props.title }</span>
                <span><strong>{ percent(props.moved) }</strong>{ " of the keys move" }</span>
            </figcaption>
            <div class="thumbnail-area" ref={area}>
                if size.0 > 0.0 { <Picture scene={props.scene.clone()} {layout} /> }
            </div>
        </figure>
    }
}

/// Returns how often the user has asked for a replay, and the button that asks for one.
#[hook]
pub(super) fn use_replay(reduced_motion: bool) -> (u32, Html) {
    let replays = use_state_eq(|| 0);
    let count = *replays;
    let button = html! {
        if !reduced_motion {
            <button type="button" class="button small" onclick={move |_| replays.set(count + 1)}>{ "Replay" }</button>
        }
    };
    (count, button)
}
