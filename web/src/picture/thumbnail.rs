//! A small picture of one change, headed by the share of the keys that it moves.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use yew::prelude::*;

use super::layers::Picture;
use super::layout::Layout;
use super::scene::{Presence, Scene};
use super::stage::use_visible_size;
use crate::format::numbers::percent;
use crate::ui::size::scale;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// The name of the algorithm.
    pub title: AttrValue,
    /// The fraction of the copies that move.
    pub moved: f64,
    pub scene: Scene,
    /// `None` if its nodes cannot be selected.
    #[prop_or_default]
    pub on_select: Option<Callback<NodeId>>,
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
                <span><strong>{ percent(props.moved) }</strong>{ if props.scene.has_copies() { " of the copies move" } else { " of the keys move" } }</span>
            </figcaption>
            <div class="thumbnail-area" ref={area}>
                if size.0 > 0.0 { <Picture scene={props.scene.clone()} layout={&layout} /> }
                { props.on_select.as_ref().map(|on_select| button(&props.scene, &layout, on_select)) }
            </div>
        </figure>
    }
}

/// Covers the picture with a button that selects the member under the pointer, or from the keyboard the first.
fn button(scene: &Scene, layout: &Rc<Layout>, on_select: &Callback<NodeId>) -> Html {
    let (scene, layout, on_select) = (scene.clone(), layout.clone(), on_select.clone());
    let onclick = move |event: MouseEvent| {
        let [x, y] = [event.offset_x(), event.offset_y()].map(|it| f64::from(it) / scale());
        let hit = layout.node_at(&scene, (x, y));
        let mut members = scene
            .nodes
            .iter()
            .filter(|it| it.presence != Presence::Removed);
        if let Some(node) = members.find(|it| event.detail() == 0 || Some(it.id) == hit) {
            on_select.emit(node.id);
        }
    };
    html! { <button aria-label="Select a node" {onclick} /> }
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
