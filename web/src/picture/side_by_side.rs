//! The last change on the ring, beside the same change under `hash mod n`.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::lab::protocol::KeySample;
use yew::prelude::*;

use super::dots::Dots;
use super::layout::Target;
use super::remainders;
use super::scene::{Change, Node, Pin, Ranges, Scene, drawn_nodes};
use super::stacks::share_scale;
use super::stage::use_visible_size;
use super::thumbnail::{Thumbnail, use_replay};
use crate::engine::state::Section;

const CAPTION: &str = "What moves keeps its old node’s colour. Select a key for its remainders, or a node to break it.";

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub ranges: Rc<Ranges>,
    pub nodes: Rc<Vec<Node>>,
    pub sample: Section<KeySample>,
    /// The fraction of the copies that move on the ring, and under `hash mod n`.
    pub moved: [f64; 2],
    /// The most keys to draw by name.
    pub names_max: u64,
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
    let [ring_dots, modulo_dots] = &*dots;
    let token = use_state_eq(|| None);
    let selected = ring_dots
        .all
        .iter()
        .position(|dot| Some(dot.token) == *token);
    let on_pick = use_callback(
        (ring_dots.clone(), token.setter(), props.on_select.clone()),
        |target, (dots, token, on_select)| match target {
            Some(Target::Node(node)) => on_select.emit(node),
            Some(Target::Dot(index)) => token.set(dots.all.get(index).map(|dot| dot.token)),
            _ => token.set(None),
        },
    );
    let scene = |change, dots: &Rc<Dots>| Scene {
        ranges: props.ranges.clone(),
        nodes: drawn_nodes(&props.nodes, dots),
        dots: dots.clone(),
        change,
        replays,
        pin: selected.map(|index| Pin {
            token: dots.all[index].token,
            replicas: dots.all[index].replicas.clone(),
            former_points: Vec::new(),
            key: None,
        }),
        reduced_motion: props.reduced_motion,
        has_tokens: true,
        names_max: props.names_max,
        ..Scene::default()
    };
    let mut scenes = [
        scene(Change::Shown, ring_dots),
        scene(Change::Modulo, modulo_dots),
    ];
    share_scale(&mut scenes);
    let [ring, modulo] = scenes;
    let sentence = selected.and_then(|index| remainders::explain(&modulo, &modulo_dots.all[index]));
    // Columns without a ring need less width, so they take their scale from the ring's area.
    let area = use_node_ref();
    let ring_size = use_visible_size(&area);
    let [ring_moved, modulo_moved] = props.moved;
    html! {
        <div class={classes!("side-by-side", ring.has_names().then_some("named"))}>
            <Thumbnail title="Consistent hashing" moved={ring_moved} scene={ring} {area} {selected} on_pick={&on_pick} />
            <Thumbnail title="hash mod n" moved={modulo_moved} scene={modulo} {ring_size} {selected} {on_pick} />
            <div class="comparison-caption">
                <p role="status" class={sentence.is_none().then_some("muted")}>{ sentence.unwrap_or_else(|| CAPTION.into()) }</p>
                { replay }
            </div>
        </div>
    }
}
