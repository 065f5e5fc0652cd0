//! The ring panel: the canvas, its tooltip and pointer handling.

pub mod canvas;
pub mod text;
mod renderer;

use std::rc::Rc;

use ringlab::ring::{NodeId, TokenRange};
use ringlab_sim::engine::protocol::{
    ChangeReport, Command, Condition, Flight, Inspect, Inspection, NodeTable, Owners, RingPicture,
    Trace,
};
use web_sys::{HtmlCanvasElement, PointerEvent};
use yew::{
    Callback, Html, Properties, component, hook, html, use_effect_with, use_memo, use_mut_ref,
    use_node_ref, use_state_eq,
};

use self::canvas::animation::RequestHighlight;
use self::canvas::hit::{Hit, hit};
use self::canvas::layout::{
    Geometry, Marker, Point, TAGGED_MARKERS_MAX, arcs, bars, markers, range_at, sort_by_node,
};
use self::renderer::{OverlayScene, Renderer, RingScene};
use crate::engine::state::Section;
use crate::hooks::{use_dispatch, use_engine, use_size};
use crate::ui::numbers::{count, percent, percent_of, token};
use crate::ui::palette::ColourScheme;
use crate::ui::state::{Action, Focus};
use crate::ui::swatch::Swatch;
use crate::ui::text as ui_text;
use crate::views::cluster::nodes::model::{name_of, present, row_of, tag};
use crate::views::cluster::request::model::is_current;

/// Properties of [`Ring`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// Range ownership and key density, for drawing.
    pub ring: Section<RingPicture>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The report on the latest layout change.
    pub change: Section<ChangeReport>,
    /// The trace of the latest request.
    pub trace: Section<Trace>,
    /// Details of the inspected range or node.
    pub inspection: Section<Inspection>,
    /// Whether a data transfer is in progress.
    pub is_transferring: bool,
    /// The transfer batches reported by the latest snapshot.
    pub flights: Rc<Vec<Flight>>,
    /// The number of the snapshot that reported `flights`.
    pub snapshot_number: u64,
    /// The current selection.
    pub focus: Focus,
    /// The active colour scheme.
    pub scheme: ColourScheme,
}

/// The range or marker under the pointer.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Hover {
    hit: Hit,
    range: Option<TokenRange>,
    owner: NodeId,
    fraction: f64,
    at: Point,
}

/// Renders the ring on three stacked canvases.
#[component]
pub fn Ring(props: &Props) -> Html {
    let container = use_node_ref();
    let (ring_layer, overlay, animation_layer) = (use_node_ref(), use_node_ref(), use_node_ref());
    let (width, height) = use_size(&container);
    let size = width.min(height).floor();
    let hover = use_state_eq(|| None::<Hover>);
    // After a ring change, the hovered range may have a different owner.
    let hover_handle = hover.clone();
    use_effect_with(props.ring.revision(), move |_| hover_handle.set(None));
    let ids = use_memo(props.nodes.clone(), |nodes| {
        nodes
            .get()
            .map(|table| present(table).map(|row| row.id).collect::<Vec<_>>())
    });
    let markers = use_memo((ids, size), |(ids, size)| {
        markers(&Geometry::new(*size), ids.as_deref().unwrap_or_default())
    });
    let renderer = (*use_memo((), |()| Renderer::default())).clone();
    let drawn = Props {
        inspection: use_selection_inspection(props),
        ..props.clone()
    };
    use_ring_layer(
        &drawn,
        &renderer,
        [&ring_layer, &overlay, &animation_layer],
        size,
        &markers,
    );
    use_overlay(
        &drawn,
        &renderer,
        hover.as_ref().and_then(|hover| hover.range),
    );
    let handlers = use_pointer(props, &markers, size, &hover);
    let style = format!("width: {size}px; height: {size}px");
    html! {
        <div class="ring-area">
            <div class="ring-room" ref={container}>
                <div class="ring" {style} role="img" aria-label={label(props)}>
                    <canvas ref={ring_layer} aria-hidden="true" />
                    <canvas ref={overlay} aria-hidden="true" />
                    <canvas
                        ref={animation_layer}
                        aria-hidden="true"
                        onpointermove={handlers.on_move}
                        onpointerleave={handlers.on_leave}
                        onclick={handlers.clicked}
                    />
                    { centre(props) }
                </div>
                { hover.as_ref().map(|hover| tooltip(hover, props, size)).unwrap_or_default() }
            </div>
            { binned(props) }
        </div>
    }
}

/// Caches the inspection of the selection until the ring changes, because hovering replaces the
/// engine's inspection with that of other ranges.
#[hook]
fn use_selection_inspection(props: &Props) -> Section<Inspection> {
    let cached = use_mut_ref(|| (Focus::Ring, 0, Section::default()));
    let mut cached = cached.borrow_mut();
    let matches_selection = match (props.focus, props.inspection.get()) {
        (Focus::Node(focus), Some(Inspection::Node { node, .. })) => *node == focus,
        (Focus::Token(focus), Some(Inspection::Range { token, .. })) => *token == focus,
        _ => false,
    };
    let (focus, ring) = (props.focus, props.ring.revision());
    if matches_selection {
        *cached = (focus, ring, props.inspection.clone());
    } else if (cached.0, cached.1) != (focus, ring) {
        *cached = (focus, ring, Section::default());
    }
    cached.2.clone()
}

/// Redraws the ring when it, the colour scheme, the size or the selection changes.
#[hook]
fn use_ring_layer(
    props: &Props,
    renderer: &Renderer,
    canvases: [&yew::NodeRef; 3],
    size: f64,
    markers: &Rc<Vec<Marker>>,
) {
    let shapes = use_memo(props.ring.clone(), |ring| {
        let shapes = |ring: &RingPicture| {
            let arcs = sort_by_node(arcs(ring));
            (Rc::new(arcs), Rc::new(bars(&ring.density)))
        };
        ring.get().map(shapes).unwrap_or_default()
    });
    let selected = match props.focus {
        Focus::Node(node) => Some(node),
        Focus::Ring | Focus::Token(_) => None,
    };
    let tokens = match props.inspection.get() {
        Some(Inspection::Node { tokens, .. }) => tokens.clone(),
        _ => Vec::new(),
    };
    let table = props
        .nodes
        .get()
        .filter(|_| markers.len() <= TAGGED_MARKERS_MAX);
    let tags = table.map(|table| {
        let tags = markers
            .iter()
            .map(|marker| tag(&name_of(table, marker.node)));
        tags.collect::<Vec<_>>()
    });
    let ring_scene = RingScene {
        revision: props.ring.revision(),
        size,
        scheme: props.scheme,
        arcs: Rc::clone(&shapes.0),
        bars: Rc::clone(&shapes.1),
        markers: Rc::clone(markers),
        tags: Rc::new(tags.unwrap_or_default()),
        hollow: props
            .nodes
            .get()
            .map(|table| {
                table
                    .rows
                    .iter()
                    .filter(|row| row.condition != Default::default())
                    .map(|row| row.id)
                    .collect()
            })
            .unwrap_or_default(),
        selected,
        tokens,
    };
    let canvases = canvases.map(Clone::clone);
    let renderer = renderer.clone();
    use_effect_with(ring_scene, move |ring_scene| {
        let canvases = canvases.map(|canvas| canvas.cast::<HtmlCanvasElement>());
        if let [Some(ring_layer), Some(overlay), Some(animation_layer)] = canvases {
            renderer.attach([ring_layer, overlay, animation_layer]);
            renderer.set_ring(ring_scene.clone());
        }
    });
}

/// Updates the overlay and the animations, and releases the canvases on unmount.
#[hook]
fn use_overlay(props: &Props, renderer: &Renderer, hovered: Option<TokenRange>) {
    let transfers = match props.change.get() {
        Some(change) if props.is_transferring => change
            .links
            .iter()
            .map(|&(from, to, load)| (from, to, load.keys))
            .collect(),
        _ => Vec::new(),
    };
    let pinned = match props.inspection.get() {
        Some(Inspection::Range { range, .. }) => Some(*range),
        _ => None,
    };
    let current = |trace: &&Trace| is_current(trace, props.change.get());
    let is_visible = |trace: &&Trace| props.focus.shows(trace.token);
    let highlight = props
        .trace
        .get()
        .filter(current)
        .filter(is_visible)
        .map(RequestHighlight::from_trace);
    let scene = OverlayScene {
        transfers,
        highlight,
        hovered,
        pinned,
    };
    let for_overlay = renderer.clone();
    use_effect_with(scene, move |scene| for_overlay.set_overlay(scene.clone()));
    let for_flights = renderer.clone();
    let flights = Rc::clone(&props.flights);
    use_effect_with(props.snapshot_number, move |_| for_flights.launch(&flights));
    let for_cleanup = renderer.clone();
    use_effect_with((), move |()| move || for_cleanup.detach());
}

struct PointerHandlers {
    on_move: Callback<PointerEvent>,
    on_leave: Callback<PointerEvent>,
    clicked: Callback<yew::MouseEvent>,
}

/// Returns pointer handlers that hit-test the canvas and ask the engine to inspect the result.
#[hook]
fn use_pointer(
    props: &Props,
    markers: &Rc<Vec<Marker>>,
    size: f64,
    hover: &yew::UseStateHandle<Option<Hover>>,
) -> PointerHandlers {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let hover_at = {
        let (ring, markers) = (props.ring.clone(), Rc::clone(markers));
        move |x: i32, y: i32| {
            let at = Point {
                x: f64::from(x),
                y: f64::from(y),
            };
            let hit = hit(&Geometry::new(size), &markers, at)?;
            let (range, owner, fraction) = match hit {
                Hit::Node(node) => (None, node, 1.0),
                Hit::Token(token) => {
                    let (range, owner, fraction) = range_at(ring.get()?, token)?;
                    (Some(range), owner, fraction)
                }
            };
            Some(Hover {
                hit,
                range,
                owner,
                fraction,
                at,
            })
        }
    };
    let send_inspect = Callback::from({
        let engine = engine.clone();
        move |inspect: Inspect| engine.send(Command::Inspect(inspect))
    });
    let focus = props.focus;
    let on_move = {
        let (hover, hover_at, send_inspect) =
            (hover.clone(), hover_at.clone(), send_inspect.clone());
        Callback::from(move |event: PointerEvent| {
            let now = hover_at(event.offset_x(), event.offset_y());
            let target = |hover: &Option<Hover>| hover.map(|hover| (hover.range, hover.owner));
            if target(&now) != target(&hover) {
                let inspect = now.map_or_else(
                    || inspect_request(focus),
                    |hover| match hover.hit {
                        Hit::Node(node) => Inspect::Node(node),
                        Hit::Token(token) => Inspect::Token(token),
                    },
                );
                send_inspect.emit(inspect);
            }
            hover.set(now);
        })
    };
    let on_leave = {
        let hover = hover.clone();
        Callback::from(move |_: PointerEvent| {
            hover.set(None);
            send_inspect.emit(inspect_request(focus));
        })
    };
    let hovered = **hover;
    let clicked = Callback::from(move |event: yew::MouseEvent| {
        // Prefer the hovered target, because click coordinates can be a pixel less precise.
        let clicked = hovered.or_else(|| hover_at(event.offset_x(), event.offset_y()));
        let hit = clicked.map(|hover| hover.hit);
        dispatch.dispatch(Action::Focus(match hit {
            Some(Hit::Node(node)) => Focus::Node(node),
            Some(Hit::Token(token)) => Focus::Token(token),
            None => Focus::Ring,
        }));
    });
    PointerHandlers {
        on_move,
        on_leave,
        clicked,
    }
}

/// Returns the inspection request for a selection.
#[must_use]
pub const fn inspect_request(focus: Focus) -> Inspect {
    match focus {
        Focus::Ring => Inspect::Nothing,
        Focus::Node(node) => Inspect::Node(node),
        Focus::Token(token) => Inspect::Token(token),
    }
}

fn label(props: &Props) -> String {
    let (Some(ring), Some(table)) = (props.ring.get(), props.nodes.get()) else {
        return text::TITLE.to_owned();
    };
    let largest = present(table).max_by(|one, other| one.share.total_cmp(&other.share));
    let (name, share) = largest.map_or((String::new(), 0.0), |row| {
        (row.name.to_string(), row.share)
    });
    let nodes = present(table).count() as u64;
    let keys = table.total.keys;
    text::canvas_label(nodes, ring.virtual_nodes, keys, &name, &percent(share))
}

/// Renders the key count in the centre: the total, or that of the selected node.
fn centre(props: &Props) -> Html {
    let (Some(ring), Some(table)) = (props.ring.get(), props.nodes.get()) else {
        return Html::default();
    };
    let focused = match props.focus {
        Focus::Node(node) => row_of(table, node),
        Focus::Ring | Focus::Token(_) => None,
    };
    let (keys, below) = match focused {
        Some(row) => {
            let fraction = percent_of(row.primary.keys, table.total.keys);
            (
                row.primary.keys,
                [row.name.to_string(), text::key_share(&fraction)],
            )
        }
        None => (
            table.total.keys,
            text::nodes(present(table).count() as u64, ring.virtual_nodes),
        ),
    };
    html! {
        <div class="centre" aria-hidden="true">
            <span class="centre-number">{ count(keys) }</span>
            <span class="centre-unit">{ text::keys(keys) }</span>
            for line in below {
                <span class="centre-below">{ line }</span>
            }
        </div>
    }
}

fn tooltip(hover: &Hover, props: &Props, size: f64) -> Html {
    let Some(table) = props.nodes.get() else {
        return Html::default();
    };
    let name = name_of(table, hover.owner);
    let share = row_of(table, hover.owner).map_or(0.0, |row| row.share);
    let sentence = match hover.range {
        Some(_) if hover.fraction < 1.0 => text::hovered_bin(&name, &percent(hover.fraction)),
        Some(range) => text::hovered(&name, &percent(range.share())),
        None => text::hovered(&name, &percent(share)),
    };
    let sentence = match row_of(table, hover.owner).map(|row| row.condition) {
        None | Some(Condition::Well) => sentence,
        Some(condition) => text::with_condition(&sentence, &format!("{condition:?}")),
    };
    // Place the tooltip below the pointer. Shift it left in proportion to the pointer's x position,
    // so that it stays inside the container.
    let style = format!(
        "left: {:.0}px; top: {:.0}px; transform: translateX(-{:.1}%)",
        hover.at.x,
        hover.at.y + 14.0,
        hover.at.x / size * 100.0
    );
    html! {
        <div class="tooltip-room" style={format!("width: {size}px; height: {size}px")} aria-hidden="true">
            <div class="tooltip" {style}>
                <span class="owner">
                    <Swatch node={hover.owner} {name} scheme={props.scheme} />
                    { sentence }
                </span>
                if let Some(range) = hover.range {
                    <code>{ ui_text::range(&token(range.after), &token(range.to)) }</code>
                }
            </div>
        </div>
    }
}

fn binned(props: &Props) -> Html {
    match props
        .ring
        .get()
        .map(|ring| (&ring.owners, ring.virtual_nodes))
    {
        Some((Owners::Bins(bins), virtual_nodes)) => html! {
            <p class="binned">{ text::binned(bins.len() as u64, virtual_nodes) }</p>
        },
        _ => Html::default(),
    }
}
