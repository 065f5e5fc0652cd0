//! The area that holds a drawing, with its pointer and keyboard handling.

use web_sys::Element;
use yew::prelude::*;

use super::Mode;
use super::gestures::{Gesture, use_wheel};
use super::layout::{Layout, Target};
use super::picture::Picture;
use super::scene::Scene;
use super::traffic::Animator;
use super::window::Move;
use crate::charts::figure::{pointer_in, tip_style};
use crate::charts::geometry::Point;
use crate::charts::{Bar, BarChart, Colour};
use crate::hooks::use_size;
use crate::ui::numbers::{count, token};
use crate::ui::state::Focus;
use crate::ui::text;

const KEYBOARD_HELP: &str = "Ring. Plus and minus zoom, 0 resets, left and right pan, up and down go through the nodes, Enter selects.";

/// What the pointer or the arrow keys are on, and where its tooltip goes.
type Hover = UseStateHandle<Option<(Target, Point)>>;

#[derive(Clone, PartialEq, Properties)]
pub(super) struct Props {
    pub scene: Scene,
    pub mode: Mode,
    pub animator: Animator,
    pub on_focus: Callback<Focus>,
    pub on_move: Callback<Move>,
}

impl Props {
    /// Selects `target`. Picking the selected node, or nothing, clears the selection.
    fn pick(&self, target: Option<Target>) {
        self.on_focus.emit(match target {
            Some(Target::Node(node)) if self.scene.selected != Some(node) => Focus::Node(node),
            Some(Target::Token(token)) => Focus::Token(token),
            _ => Focus::Ring,
        });
    }
}

#[component]
pub(super) fn Stage(props: &Props) -> Html {
    let (node, canvas) = (use_node_ref(), use_node_ref());
    let size = use_size(&node);
    let hover: Hover = use_state_eq(|| None);
    let mut scene = props.scene.clone();
    // Hovering previews a node's ranges, except on the tracks, which would flicker when crossed.
    if let Some((Target::Node(id), at)) = *hover
        && (props.mode == Mode::Lanes || Layout::ring(&scene, size).encloses(at))
    {
        scene.selected = Some(id);
    }
    let lane = use_lane_in_view(&scene);
    let layout = match props.mode {
        Mode::Lanes => Layout::lanes(&scene, size, *lane),
        Mode::Ring | Mode::Distribution => Layout::ring(&scene, size),
    };
    let is_whole = scene.window.is_whole();
    use_wheel(&node, layout.projection, is_whole, &props.on_move);
    let on_pointer = use_pointer(props, &node, &layout, &hover);
    let stale = hover.setter();
    use_effect_with((scene.window, props.scene.selected), move |_| {
        stale.set(None)
    });
    let (animator, surface) = (props.animator.clone(), canvas.clone());
    use_effect_with((scene.clone(), layout.clone()), move |(scene, layout)| {
        animator.attach(&surface, scene, layout);
        move || animator.detach()
    });
    let onkeydown = {
        let (props, layout, hover) = (props.clone(), layout.clone(), hover.clone());
        move |event: KeyboardEvent| handle_key(&event, &props, &layout, &hover)
    };
    let left = hover.setter();
    html! {
        <div class="ownership-stage">
            <div
                class="ownership-surface" ref={node} tabindex="0" role="application" aria-label={KEYBOARD_HELP}
                data-zoomed={(!is_whole).to_string()} data-hover={hover.is_some().to_string()}
                onpointerdown={&on_pointer} onpointermove={&on_pointer} onpointerup={&on_pointer}
                onpointercancel={&on_pointer} onpointerleave={&on_pointer}
                onblur={move |_| left.set(None)} {onkeydown}
            >
                <canvas ref={canvas} aria-hidden="true" />
                if size.0 > 0.0 && !scene.nodes.is_empty() {
                    <Picture scene={scene.clone()} layout={layout.clone()} />
                }
                <div aria-live="polite">{ hover.and_then(|(target, at)| tooltip(&scene, target, at, size.0)) }</div>
            </div>
            if size.0 > 0.0 && layout.shown.len() < scene.nodes.len() { { pager(&layout, scene.nodes.len(), &lane) } }
        </div>
    }
}

/// Returns the index of a node whose lane must be shown. It follows the selection.
#[hook]
fn use_lane_in_view(scene: &Scene) -> UseStateHandle<usize> {
    let lane = use_state_eq(|| 0);
    let followed = scene
        .selected
        .or_else(|| scene.pin.as_ref()?.replicas.first().copied());
    let setter = lane.setter();
    use_effect_with(followed.and_then(|id| scene.index_of(id)), move |index| {
        if let Some(index) = *index {
            setter.set(index);
        }
    });
    lane
}

fn pager(layout: &Layout, nodes: usize, lane: &UseStateHandle<usize>) -> Html {
    let button = |label: &'static str, symbol: &'static str, index: usize| {
        let lane = lane.setter();
        html! { <button type="button" class="button small" aria-label={label} onclick={move |_| lane.set(index % nodes)}>{ symbol }</button> }
    };
    let [first, last, all] =
        [layout.shown.start + 1, layout.shown.end, nodes].map(|number| count(number as u64));
    html! {
        <div class="ownership-pager">
            { button("Previous lanes", "‹", layout.shown.start + nodes - 1) }
            { format!("Lanes {first} to {last} of {all}") }
            { button("Next lanes", "›", layout.shown.end) }
        </div>
    }
}

#[hook]
fn use_pointer(
    props: &Props,
    node: &NodeRef,
    layout: &Layout,
    hover: &Hover,
) -> Callback<PointerEvent> {
    let gesture = use_mut_ref(Gesture::default);
    let (props, node, layout, hover) =
        (props.clone(), node.clone(), layout.clone(), hover.setter());
    Callback::from(move |event: PointerEvent| {
        let (Some(at), Some(element)) = (pointer_in(&node, &event), node.cast::<Element>()) else {
            return;
        };
        let (id, mut gesture) = (event.pointer_id(), gesture.borrow_mut());
        match event.type_().as_str() {
            "pointerdown" if event.button() == 0 => {
                // Fails only if the pointer has already gone.
                let _ = element.set_pointer_capture(id);
                gesture.press(id, at);
            }
            "pointermove" => match gesture.drag(id, at, layout.projection) {
                Some(step) => props.on_move.emit(step),
                None => hover.set(layout.hit(&props.scene, at).map(|target| (target, at))),
            },
            kind => {
                if kind == "pointerup" && element.has_pointer_capture(id) && !gesture.has_moved {
                    props.pick(layout.hit(&props.scene, at));
                }
                gesture.release(id);
                hover.set(None);
            }
        }
    })
}

fn handle_key(event: &KeyboardEvent, props: &Props, layout: &Layout, hover: &Hover) {
    let (scene, nodes) = (&props.scene, props.scene.nodes.len());
    if event.ctrl_key() || event.meta_key() || event.alt_key() || nodes == 0 {
        return;
    }
    let current = match **hover {
        Some((Target::Node(id), _)) => scene.index_of(id),
        _ => scene.selected.and_then(|id| scene.index_of(id)),
    };
    let visit = |index: usize| {
        let at = layout
            .hub
            .map_or((layout.size.0 / 2.0, 60.0), |hub| hub.anchor(index));
        hover.set(Some((Target::Node(scene.nodes[index].id), at)));
    };
    match event.key().as_str() {
        "+" | "=" => props.on_move.emit(Move::IN),
        "-" => props.on_move.emit(Move::OUT),
        "0" => props.on_move.emit(Move::Reset),
        "ArrowLeft" => props.on_move.emit(Move::BACK),
        "ArrowRight" => props.on_move.emit(Move::FORWARD),
        "ArrowDown" => visit(current.map_or(0, |index| (index + 1) % nodes)),
        "ArrowUp" => visit((current.unwrap_or(0) + nodes - 1) % nodes),
        "Enter" => props.pick(Some(
            hover.map_or(Target::Token(scene.window.token_at(0.5)), |(target, _)| {
                target
            }),
        )),
        "Escape" if hover.is_some() => hover.set(None),
        _ => return,
    }
    event.prevent_default();
    event.stop_propagation();
}

fn tooltip(scene: &Scene, target: Target, at: Point, width: f64) -> Option<Html> {
    let (title, detail) = match target {
        Target::Node(id) => scene.node(id).map(|node| (node.title(), node.load()))?,
        Target::Token(place) => {
            let key = scene
                .named_keys()
                .and_then(|keys| keys.iter().find(|key| key.token == place));
            let title = key.map_or_else(
                || token(place),
                |key| text::key(&String::from_utf8_lossy(&key.key)),
            );
            (
                title,
                format!("Primary: {}", scene.owner_at(place)?.title()),
            )
        }
    };
    Some(
        html! { <div class="chart-tip" style={tip_style(at, width)}><strong>{ title }</strong><p>{ detail }</p></div> },
    )
}

#[derive(PartialEq, Properties)]
pub(super) struct DistributionProps {
    pub scene: Scene,
    pub on_focus: Callback<Focus>,
}

/// Shows every node's keys against its fair share.
#[component]
pub(super) fn Distribution(DistributionProps { scene, on_focus }: &DistributionProps) -> Html {
    const CAPTION_AND_LEGEND: f64 = 60.0;
    let node = use_node_ref();
    let height = (use_size(&node).1 - CAPTION_AND_LEGEND).max(160.0);
    let bars = scene.nodes.iter().map(|node| Bar {
        name: node.title(),
        colour: if node.is_down {
            Colour::Bad
        } else {
            Colour::Node(node.id)
        },
        value: node.keys as f64,
        before: (!scene.ranges.changed.is_empty()).then(|| node.keys_before.unwrap_or(0) as f64),
        fair: Some(node.fair_keys),
    });
    let nodes = scene.nodes.clone();
    let on_select = on_focus.reform(move |index: usize| Focus::Node(nodes[index].id));
    let selected = scene.selected.and_then(|id| scene.index_of(id));
    html! {
        <div class="ownership-stage">
            <div class="ownership-distribution" ref={node}>
                <BarChart title="Primary keys per node" bars={bars.collect::<Vec<_>>()} {selected} {on_select} {height} export=true />
            </div>
        </div>
    }
}
