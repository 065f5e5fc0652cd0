//! The last change on the ring, beside the same change under `hash mod n`.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_sim::lab::protocol::KeySample;
use yew::prelude::*;

use super::dots::Dots;
use super::remainders;
use super::scene::{Change, Node, Ranges, Scene, drawn_nodes};
use super::stacks::share_scale;
use super::thumbnail::{Thumbnail, use_replay};
use crate::engine::state::Section;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub ranges: Rc<Ranges>,
    pub nodes: Rc<Vec<Node>>,
    pub sample: Section<KeySample>,
    /// The fraction of the copies that move on the ring, and under `hash mod n`.
    pub moved: [f64; 2],
    pub reduced_motion: bool,
    pub on_select: Callback<NodeId>,
}

#[component]
pub(crate) fn SideBySide(props: &Props) -> Html {
    let (replays, replay) = use_replay(props.reduced_motion);
    let dots = use_memo(props.sample.clone(), |sample| {
        [Change::Shown, Change::Modulo].map(|change| {
            let dots = sample.get().map(|sample| Dots::new(sample, &[], change));
            Rc::new(dots.unwrap_or_default())
        })
    });
    let scene = |change, dots: &Rc<Dots>| Scene {
        ranges: props.ranges.clone(),
        nodes: drawn_nodes(&props.nodes, dots),
        dots: dots.clone(),
        change,
        replays,
        reduced_motion: props.reduced_motion,
        has_tokens: true,
        ..Scene::default()
    };
    let mut scenes = [
        scene(Change::Shown, &dots[0]),
        scene(Change::Modulo, &dots[1]),
    ];
    share_scale(&mut scenes);
    let [ring, modulo] = scenes;
    let remainders = props
        .sample
        .get()
        .and_then(|it| remainders::draw(&modulo, it));
    html! {
        <div class="side-by-side">
            <Thumbnail title="Consistent hashing" moved={props.moved[0]} scene={ring} on_select={props.on_select.clone()} />
            <Thumbnail title="hash mod n" moved={props.moved[1]} scene={modulo} on_select={props.on_select.clone()} />
            { remainders.unwrap_or_default() }
            <p class="muted small">{ "The same keys, change and scale. What moves keeps its old node’s colour. Select a node to break or change it. " }{ replay }</p>
        </div>
    }
}
