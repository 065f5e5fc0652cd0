//! The ring and its keys as a figure of its own, for a plan or a lesson.

use std::rc::Rc;

use ringlab::ring::NodeId;
use yew::prelude::*;

use super::dots::Dots;
use super::legend;
use super::scene::{Change, Node, Presence, Ranges, Scene};
use super::stage::Stage;
use crate::charts::figure::Entry;
use crate::charts::{Colour, ExportButtons};
use crate::hooks::use_shared;
use crate::ui::state::Focus;
use crate::ui::swatch::Tags;
use crate::wire::placement::Placement;

/// The most nodes that the legend names.
const LISTED_MAX: usize = 12;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub title: AttrValue,
    pub placement: Rc<Placement>,
    /// Whether to offer SVG and PNG files.
    #[prop_or_default]
    pub export: bool,
}

#[component]
pub(crate) fn PlacementFigure(props: &Props) -> Html {
    let (figure, shared) = (use_node_ref(), use_shared());
    let (selected, replays) = (use_state_eq(|| None), use_state_eq(|| 0));
    let still = use_memo(props.placement.clone(), |placement| scene_of(placement));
    let scene = Scene {
        selected: selected.filter(|&id| still.node(id).is_some()),
        replays: *replays,
        scheme: shared.scheme,
        reduced_motion: shared.reduced_motion,
        ..Scene::clone(&still)
    };
    let on_focus = use_callback(selected.setter(), |focus, selected| {
        selected.set(match focus {
            Focus::Node(node) => Some(node),
            Focus::Ring | Focus::Token(_) => None,
        });
    });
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
                if scene.change == Change::Shown && !scene.reduced_motion {
                    <button type="button" class="button quiet small" onclick={move |_| replays.set(*replays + 1)}>{ "Replay" }</button>
                }
                if props.export { <ExportButtons figure={&figure} title={&props.title} /> }
            </figcaption>
            <Stage scene={scene.clone()} {on_focus} />
            <ul class="chart-legend">{ for entries.map(|entry| entry.draw()) }</ul>
        </figure>
    }
}

/// Drops the prefix that the lessons' nodes share, which would be their whole tag.
fn distinctive(name: &str) -> &str {
    name.strip_prefix("node-").unwrap_or(name)
}

fn scene_of(placement: &Placement) -> Scene {
    let dots = Dots::new(&placement.sample, &[], Change::Shown);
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
        })
    });
    let has_change = dots.has_subject() || !placement.changed.is_empty();
    Scene {
        ranges: Rc::new(Ranges {
            all: placement.ranges.clone(),
            changed: placement.changed.clone(),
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
