//! The picture outside the Cluster view: for a plan, a comparison or a live cluster.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::lab::protocol::{KeySample, KeyState};
use yew::prelude::*;

use super::ColoursByName;
use super::dots::Dots;
use super::legend;
use super::scene::{Change, Keys, Node, Pin, Presence, Ranges, Scene};
use super::stacks::share_scale;
use super::stage::Stage;
use super::thumbnail::{Thumbnail, use_replay};
use crate::charts::figure::Entry;
use crate::charts::{Colour, ExportButtons};
use crate::hooks::use_shared;
use crate::spans::Span;
use crate::state::Focus;
use crate::ui::tags::Tags;
use crate::wire::placement::Placement;

/// The most nodes that the legend names.
const LISTED_MAX: usize = 12;

#[derive(PartialEq, Properties)]
pub(crate) struct PlacementProps {
    pub title: AttrValue,
    pub placement: Rc<Placement>,
    /// Whether to offer SVG and PNG files.
    #[prop_or_default]
    pub export: bool,
}

#[component]
pub(crate) fn PlacementFigure(props: &PlacementProps) -> Html {
    let scene = use_memo(props.placement.clone(), |placement| scene_of(placement));
    html! { <ColoursByName names={names(&props.placement)}><Figure title={&props.title} {scene} export={props.export} /></ColoursByName> }
}

/// The state of a running cluster.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct ClusterDrawing {
    /// In id order.
    pub nodes: Vec<Node>,
    /// A span's owner is a node id.
    pub ranges: Vec<Span>,
    /// Whether the ranges are those of Ringlab's ring.
    pub has_tokens: bool,
    /// Whether every node has said how many copies it holds.
    pub has_counts: bool,
    /// `None` until the keys could be sampled.
    pub sample: Option<KeySample>,
    /// Whether the sample's total is an estimate.
    pub is_estimate: bool,
    /// The state of each sampled key.
    pub states: Vec<KeyState>,
}

#[derive(PartialEq, Properties)]
pub(crate) struct ClusterProps {
    pub title: AttrValue,
    pub drawing: Rc<ClusterDrawing>,
}

#[component]
pub(crate) fn ClusterFigure(props: &ClusterProps) -> Html {
    let scene = use_memo(props.drawing.clone(), |drawing| Scene {
        ranges: Rc::new(Ranges {
            all: drawing.ranges.clone(),
            ..Ranges::default()
        }),
        nodes: Rc::new(drawing.nodes.clone()),
        dots: Rc::new(match &drawing.sample {
            Some(sample) => {
                let mut dots = Dots::new(sample, &drawing.states, Change::Hidden);
                dots.is_estimate = drawing.is_estimate;
                dots
            }
            None => Dots::default(),
        }),
        has_tokens: drawing.has_tokens,
        shows_counts: drawing.has_counts,
        ..Scene::default()
    });
    html! { <Figure title={&props.title} {scene} export=false /> }
}

#[derive(PartialEq, Properties)]
pub(crate) struct GalleryProps {
    pub title: AttrValue,
    /// Each algorithm's name, the fraction of the keys that it moves, and its placement.
    pub placements: Rc<Vec<(String, f64, Placement)>>,
}

/// Shows the same change under several algorithms.
#[component]
pub(crate) fn Gallery(props: &GalleryProps) -> Html {
    let reduced_motion = use_shared().reduced_motion;
    let (replays, replay) = use_replay(reduced_motion);
    let scenes = use_memo(props.placements.clone(), |placements| {
        let mut scenes =
            Vec::from_iter(placements.iter().map(|(.., placement)| scene_of(placement)));
        share_scale(&mut scenes);
        scenes
    });
    let pictures = props.placements.iter().zip(&*scenes);
    html! {
        <section class="stack" aria-label={&props.title}>
            <div class="row"><span class="chart-title">{ &props.title }</span>{ replay }</div>
            <div class="gallery">
                for ((name, moved, placement), scene) in pictures {
                    <ColoursByName names={names(placement)}>
                        <Thumbnail title={name.clone()} moved={*moved} scene={Scene { replays, reduced_motion, ..scene.clone() }} />
                    </ColoursByName>
                }
            </div>
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct FigureProps {
    title: AttrValue,
    scene: Rc<Scene>,
    export: bool,
}

#[component]
fn Figure(props: &FigureProps) -> Html {
    let (figure, reduced_motion) = (use_node_ref(), use_shared().reduced_motion);
    let (focus, (replays, replay)) = (use_state_eq(Focus::default), use_replay(reduced_motion));
    let selected = props
        .scene
        .nodes
        .iter()
        .find(|node| *focus == Focus::Node(node.id));
    let pinned = props
        .scene
        .dots
        .all
        .iter()
        .find(|dot| *focus == Focus::Token(dot.token));
    let scene = Scene {
        selected: selected.map(|node| node.id),
        pin: pinned.filter(|_| props.scene.has_tokens).map(|dot| Pin {
            token: dot.token,
            replicas: dot.replicas.clone(),
            former_points: Vec::new(),
            key: Some(props.scene.name_of(&dot.key)),
        }),
        replays,
        reduced_motion,
        ..Scene::clone(&props.scene)
    };
    let on_focus = use_callback(focus.setter(), |next, focus| focus.set(next));
    let listed = scene
        .nodes
        .iter()
        .filter(|_| scene.nodes.len() <= LISTED_MAX);
    let entries = listed
        .map(|node| Entry::new("●", Colour::Node(node.id), node.name.clone()))
        .chain(legend::entries(&scene));
    html! {
        <figure class="chart placement" ref={&figure} aria-label={&props.title}>
            <figcaption>
                <span class="chart-title">{ &props.title }</span>
                if scene.change == Change::Shown { { replay } }
                if props.export { <ExportButtons figure={&figure} title={&props.title} /> }
            </figcaption>
            <Stage scene={scene.clone()} {on_focus} />
            <ul class="chart-legend">{ for entries.map(|entry| entry.draw()) }</ul>
        </figure>
    }
}

/// Drops the prefix of default names, which would be their whole tag, and abbreviates
/// the node that a comparison adds by itself.
fn distinctive(name: &str) -> &str {
    if name.starts_with("new-node:") {
        return "+";
    }
    name.strip_prefix("node-").unwrap_or(name)
}

fn names(placement: &Placement) -> Vec<String> {
    placement
        .nodes
        .iter()
        .map(|node| node.name.clone())
        .collect()
}

fn scene_of(placement: &Placement) -> Scene {
    let dots = Dots::of_primaries(&placement.sample);
    let tags = Tags::new(placement.nodes.iter().map(|node| distinctive(&node.name)));
    let nodes = placement.nodes.iter().zip(1..).filter_map(|(node, id)| {
        let (id, is_member) = (NodeId(id), node.fair > 0.0 || node.share > 0.0);
        (is_member || dots.all.iter().any(|dot| dot.from == id)).then(|| Node {
            id,
            name: node.name.clone(),
            tag: tags.of(distinctive(&node.name)),
            status: (!is_member).then_some("removed"),
            presence: if is_member {
                Presence::Up
            } else {
                Presence::Removed
            },
            share: node.share,
            fair: node.fair,
            ring_share: None,
            keys: Keys::default(),
            zone: None,
        })
    });
    let has_change = dots.has_subject() || !placement.changed.is_empty();
    Scene {
        ranges: Rc::new(Ranges {
            all: placement.ranges.clone(),
            changed: placement.changed.clone(),
            removed: Vec::new(),
        }),
        nodes: Rc::new(nodes.collect()),
        dots: Rc::new(dots),
        change: if has_change {
            Change::Shown
        } else {
            Change::Hidden
        },
        ..Scene::default()
    }
}
