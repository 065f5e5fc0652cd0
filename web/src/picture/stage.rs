//! The area that holds a drawing, with its pointer and keyboard handling.

use std::cell::RefCell;
use std::rc::Rc;

use ringlab_core::ring::NodeId;
use web_sys::Element;
use yew::prelude::*;

use super::actors::Tally;
use super::cards::{self, NodeCards};
use super::dots::Dot;
use super::envelopes::{self, Envelope};
use super::gestures::{Gesture, use_wheel};
use super::key_state::Outage;
use super::layers::Picture;
use super::layout::{Layout, Target};
use super::legend::caption;
use super::scene::{Pin, Scene};
use super::traffic::Animator;
use super::walk::explain_skips;
use super::window::Move;
use crate::charts::figure::{pointer_in, tip_style};
use crate::charts::geometry::Point;
use crate::format::numbers::{percent, token};
use crate::format::text;
use crate::request::player::{Player, narration};
use crate::request::story::HASH_STEP;
use crate::spans::position;
use crate::state::Focus;
use crate::ui::dom::reveal;
use crate::ui::prose::prose;
use crate::ui::size::use_size;

const KEYBOARD_HELP: &str = "Ring. Plus and minus zoom, 0 resets, left and right pan, up and down go through the nodes, Enter selects.";
const FIXED_KEYBOARD_HELP: &str =
    "Ring. Up and down go through the nodes, Enter selects. Left and right go through named keys.";

/// What the pointer or the arrow keys are on, and where its tooltip goes.
type Hover = UseStateHandle<Option<(Target, Point)>>;

#[derive(Clone, PartialEq, Properties)]
pub(crate) struct Props {
    pub scene: Scene,
    #[prop_or_default]
    pub animator: Animator,
    pub on_focus: Callback<Focus>,
    /// `None` if the picture cannot be zoomed.
    #[prop_or_default]
    pub on_move: Option<Callback<Move>>,
    /// The number of hints that each node holds.
    #[prop_or_default]
    pub hints: Vec<(NodeId, u64)>,
    #[prop_or_default]
    pub hidden: bool,
    /// The request to animate.
    #[prop_or_default]
    pub player: Option<Player>,
    #[prop_or_default]
    pub tally: Option<Tally>,
    #[prop_or_default]
    pub cards: Rc<Vec<NodeCards>>,
    #[prop_or_default]
    pub envelopes: Vec<Envelope>,
    #[prop_or_default]
    pub on_pick: Callback<u32>,
    /// Controls that take the place of the line below the picture.
    #[prop_or_default]
    pub strip: Option<Html>,
    /// A legend, which follows those controls or the request's step, and replaces the caption.
    #[prop_or_default]
    pub footer: Option<Html>,
}

impl Props {
    /// Selects `target`. Picking the selected node, or nothing, clears the selection.
    fn pick(&self, target: Option<Target>) {
        self.on_focus.emit(match target {
            Some(Target::Node(node)) if self.scene.selected != Some(node) => Focus::Node(node),
            Some(Target::Token(token)) => Focus::Token(token),
            Some(Target::Dot(index)) => {
                let dot = self.scene.dots.all.get(index);
                dot.map_or(Focus::Ring, |dot| Focus::Token(dot.token))
            }
            _ => Focus::Ring,
        });
    }

    fn shift(&self, step: Move) {
        if let Some(on_move) = &self.on_move {
            on_move.emit(step);
        }
    }
}

#[component]
pub(crate) fn Stage(props: &Props) -> Html {
    let (node, canvas) = (use_node_ref(), use_node_ref());
    let size = use_visible_size(&node);
    let hover: Hover = use_state_eq(|| None);
    let needs = cards::Needs::of(&props.cards);
    let layout = use_memo(
        (props.scene.clone(), size, needs),
        |(scene, size, needs)| Layout::with_cards(scene, *size, *needs),
    );
    let mut scene = props.scene.clone();
    // Flights would cost every frame as much as if they could be seen.
    scene.reduced_motion |= props.hidden;
    if let Some(player @ Player { story, step, .. }) = &props.player {
        let round = player.walked_round();
        scene.pin = (*step >= HASH_STEP).then(|| Pin {
            token: story.token,
            replicas: round.map(|it| it.replicas.clone()).unwrap_or_default(),
            former_points: round.map(|it| it.former_points.clone()).unwrap_or_default(),
            key: Some(story.key.clone()),
        });
    }
    let mut traced = None;
    match *hover {
        // Hovering over a badge previews the node's keys and ranges.
        Some((Target::Node(id), at)) if layout.is_below_columns(at) => scene.selected = Some(id),
        Some((Target::Dot(index), _)) => traced = Some(index),
        _ => {}
    }
    let is_whole = scene.window.is_whole();
    use_wheel(&node, layout.projection, is_whole, props.on_move.as_ref());
    let (stage, was_tapped) = (use_node_ref(), use_mut_ref(|| false));
    let on_pointer = use_pointer(props, &node, &layout, &hover, &was_tapped);
    let picked = (
        props.scene.selected,
        props.scene.pin.as_ref().map(|pin| pin.token),
    );
    use_effect_with((picked, stage.clone()), move |(_, stage)| {
        // A key that is being typed is selected too, but its field must stay in view.
        let stage = stage.cast::<Element>();
        if let Some(strip) = stage.and_then(|it| it.query_selector(".strip").ok()?)
            && was_tapped.take()
        {
            reveal(&strip);
        }
    });
    let stale = hover.setter();
    use_effect_with((scene.window, props.scene.selected), move |_| {
        stale.set(None)
    });
    let (animator, surface) = (props.animator.clone(), canvas.clone());
    use_effect_with(
        (scene.clone(), layout.clone(), props.hidden),
        move |(scene, layout, is_hidden)| {
            if !is_hidden {
                animator.attach(&surface, scene, layout);
            }
            move || animator.detach()
        },
    );
    let onkeydown = {
        let (props, layout, hover) = (props.clone(), layout.clone(), hover.clone());
        move |event: KeyboardEvent| handle_key(&event, &props, &layout, &hover)
    };
    let left = hover.setter();
    html! {
        <div class={classes!("ownership-stage", scene.has_actors.then_some("narrated"))} hidden={props.hidden} ref={stage}>
            <div
                class="ownership-surface" ref={node} tabindex="0" role="application" aria-label={if props.on_move.is_some() { KEYBOARD_HELP } else { FIXED_KEYBOARD_HELP }}
                data-zoomed={(!is_whole).to_string()} data-hover={hover.is_some().to_string()}
                onpointerdown={&on_pointer} onpointermove={&on_pointer} onpointerup={&on_pointer}
                onpointercancel={&on_pointer} onpointerleave={&on_pointer}
                onblur={move |_| left.set(None)} {onkeydown}
            >
                <canvas ref={canvas} aria-hidden="true" />
                if size.0 > 0.0 && !scene.nodes.is_empty() {
                    <Picture scene={scene.clone()} layout={layout.clone()} {traced} hints={props.hints.clone()} player={props.player.clone()} tally={props.tally} />
                }
                <div aria-live="polite">{ hover.and_then(|(target, at)| tooltip(&scene, target, at, size.0, props.on_move.is_some())) }</div>
            </div>
            <div class="ownership-overlay">
                <div>{ cards::draw(&scene, &layout, &props.cards).filter(|_| size.0 > 0.0) }</div>
                if !props.envelopes.is_empty() { { envelopes::draw(&scene, &layout, &props.envelopes, &props.on_pick) } }
            </div>
            if let Some(strip) = &props.strip {
                { strip.clone() }
            } else if let Some(player) = &props.player {
                { narration(player, explain_skips(&scene).filter(|_| player.step == HASH_STEP + 1), scene.reduced_motion) }
            } else if props.footer.is_none() {
                <p class="ownership-caption">{ prose(&caption(&scene, &layout)) }</p>
            }
            // Yew pairs children from the end, so a missing one would give the measured element to a sibling.
            { props.footer.clone().unwrap_or_default() }
        </div>
    }
}

/// Keeps the last size while the view is hidden. Unmounting the picture would replay its flights.
#[hook]
pub(crate) fn use_visible_size(node: &NodeRef) -> (f64, f64) {
    let (size, last) = (use_size(node), use_mut_ref(|| (0.0, 0.0)));
    if size.0 > 0.0 {
        last.replace(size);
    }
    *last.borrow()
}

#[hook]
fn use_pointer(
    props: &Props,
    node: &NodeRef,
    layout: &Rc<Layout>,
    hover: &Hover,
    was_tapped: &Rc<RefCell<bool>>,
) -> Callback<PointerEvent> {
    let (gesture, was_tapped) = (use_mut_ref(Gesture::default), was_tapped.clone());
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
                Some(step) => props.shift(step),
                None => hover.set(layout.hit(&props.scene, at).map(|target| (target, at))),
            },
            kind => {
                if kind == "pointerup" && gesture.is_click(id) {
                    // A finger covers many dots, so it means their column.
                    let is_coarse = event.pointer_type() == "touch" && !props.scene.has_names();
                    let node = layout.node_at(&props.scene, at).filter(|_| is_coarse);
                    let target = node
                        .map(Target::Node)
                        .or_else(|| layout.hit(&props.scene, at));
                    was_tapped.replace(target.is_some());
                    props.pick(target);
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
        let columns = layout.columns.as_ref();
        let at = columns.map_or((layout.size.0 / 2.0, 60.0), |columns| columns.anchor(index));
        hover.set(Some((Target::Node(scene.nodes[index].id), at)));
    };
    match event.key().as_str() {
        "+" | "=" => props.shift(Move::IN),
        "-" => props.shift(Move::OUT),
        "0" => props.shift(Move::Reset),
        key @ ("ArrowLeft" | "ArrowRight") if scene.has_names() && scene.window.is_whole() => {
            let dots = &scene.dots.all;
            let pinned = dots
                .iter()
                .position(|dot| scene.pin.as_ref().is_some_and(|pin| pin.token == dot.token));
            let step = if key == "ArrowLeft" {
                dots.len() - 1
            } else {
                1
            };
            props.pick(Some(Target::Dot(
                pinned.map_or(0, |index| (index + step) % dots.len()),
            )));
        }
        "ArrowLeft" => props.shift(Move::BACK),
        "ArrowRight" => props.shift(Move::FORWARD),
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

fn tooltip(
    scene: &Scene,
    target: Target,
    at: Point,
    width: f64,
    shows_tokens: bool,
) -> Option<Html> {
    let (title, detail) = match target {
        Target::Node(id) => scene
            .node(id)
            .map(|node| (node.title(), format!("Holds {}", scene.load_of(node))))?,
        Target::Dot(index) => {
            let dot = scene.dots.all.get(index)?;
            (scene.name_of(&dot.key), whereabouts(scene, dot))
        }
        Target::Token(place) => {
            let key = scene
                .named_keys()
                .and_then(|keys| keys.iter().find(|key| key.token == place));
            let title = key.map_or_else(
                || {
                    if shows_tokens {
                        token(place)
                    } else {
                        format!("{} of the way round", percent(position(place)))
                    }
                },
                |key| text::key(&String::from_utf8_lossy(&key.key)),
            );
            (
                title,
                format!("Primary: {}", scene.owner_at(place)?.title()),
            )
        }
    };
    Some(
        html! { <div class="chart-tip" style={tip_style(at, width)}><strong translate="no">{ title }</strong><p>{ prose(&detail) }</p></div> },
    )
}

fn whereabouts(scene: &Scene, dot: &Dot) -> String {
    let name = |&id| scene.node(id).map(|node| node.title());
    let replicas: Vec<_> = dot.replicas.iter().filter_map(name).collect();
    let origin = scene.node(dot.from).filter(|_| dot.moves());
    let outage = Outage::of(dot.state, scene).map(|outage| format!("{}. ", outage.name));
    let news = outage.unwrap_or_else(|| match origin {
        Some(node) if dot.state.is_pending && node.is_unreachable() => String::new(),
        Some(node) if dot.state.is_pending => format!("Yet to leave {}. ", node.name),
        Some(node) => format!("Its primary was {}. ", node.name),
        None => String::new(),
    });
    let when = if dot.state.is_pending {
        " after the change"
    } else {
        ""
    };
    format!("{news}Replicas{when}: {}", replicas.join(", "))
}
