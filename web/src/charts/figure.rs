//! What all charts share: caption, legend, export buttons, and reading values by pointer or keys.

use web_sys::{Element, KeyboardEvent, MouseEvent, PointerEvent};
use yew::{
    AttrValue, Callback, Html, NodeRef, Properties, component, hook, html, use_effect_with,
    use_node_ref, use_state_eq,
};

use super::Colour;
use super::export::ExportButtons;
use super::geometry::{Point, drawing};
use crate::ui::size::{rem, scale, use_size};

/// Returns a reference for [`Figure`] and the width that is available to its drawing.
#[hook]
pub(super) fn use_width() -> (NodeRef, f64) {
    let node = use_node_ref();
    let (width, _) = use_size(&node);
    // The width is zero until it is measured, and while the view is hidden.
    (
        node,
        if width > 0.0 {
            width.floor().max(120.0)
        } else {
            320.0
        },
    )
}

/// An entry of a legend or a tooltip.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    pub(super) symbol: &'static str,
    pub(super) colour: Colour,
    pub(super) text: String,
}

impl Entry {
    pub(crate) fn new(symbol: &'static str, colour: Colour, text: impl Into<String>) -> Self {
        Self {
            symbol,
            colour,
            text: text.into(),
        }
    }

    pub(crate) fn draw(&self) -> Html {
        html! { <li><i style={self.colour.style()} data-symbol={self.symbol} aria-hidden="true" />{ &self.text }</li> }
    }
}

/// The places in a chart whose values can be read.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Stops {
    pub(super) points: Vec<Point>,
    /// Returns the tooltip of a stop.
    pub(super) describe: Option<Callback<usize, Html>>,
    pub(super) on_pick: Option<Callback<usize>>,
    /// Whether a vertical line marks the current stop.
    pub(super) has_rule: bool,
    /// The stop that is being read in another chart.
    pub(super) shared: Option<usize>,
    /// Called with the stop that is being read in this one.
    pub(super) on_read: Option<Callback<Option<usize>>>,
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub(super) node: NodeRef,
    pub(super) title: AttrValue,
    /// What the drawing shows, for screen readers.
    pub(super) summary: AttrValue,
    pub(super) size: Point,
    pub(super) export: bool,
    #[prop_or_default]
    pub(super) legend: Vec<Entry>,
    #[prop_or_default]
    pub(super) stops: Stops,
    /// Shown beside the title.
    #[prop_or_default]
    pub(super) aside: Html,
    pub(super) children: Html,
}

#[component]
pub(super) fn Figure(props: &Props) -> Html {
    html! {
        <figure class="chart" ref={&props.node} aria-label={&props.title}>
            <figcaption>
                <span class="chart-title">{ &props.title }</span>
                { props.aside.clone() }
                if props.export {
                    <ExportButtons figure={&props.node} title={&props.title} />
                }
            </figcaption>
            <div class="chart-plot">
                { drawing(props.size, Some(props.summary.clone()), props.children.clone()) }
                if !props.stops.points.is_empty() {
                    <Reader stops={props.stops.clone()} title={&props.title} width={props.size.0} />
                }
            </div>
            if !props.legend.is_empty() {
                <ul class="chart-legend">{ for props.legend.iter().map(Entry::draw) }</ul>
            }
        </figure>
    }
}

#[derive(PartialEq, Properties)]
struct ReaderProps {
    stops: Stops,
    title: AttrValue,
    width: f64,
}

/// A layer over the drawing that shows the values at one stop, without redrawing the chart.
#[component]
fn Reader(props: &ReaderProps) -> Html {
    let node = use_node_ref();
    let current = use_state_eq(|| None::<usize>);
    let set = Callback::from({
        let current = current.clone();
        move |index| current.set(index)
    });
    let pick = props.stops.on_pick.clone().unwrap_or_default();
    let nearest = {
        let (node, points) = (node.clone(), props.stops.points.clone());
        move |event: &MouseEvent| {
            let (x, y) = pointer_in(&node, event)?;
            (0..points.len()).min_by_key(|&index| {
                ((points[index].0 - x).powi(2) * 100.0 + (points[index].1 - y).powi(2) * 100.0)
                    as u64
            })
        }
    };
    let onclick = {
        let (nearest, set) = (nearest.clone(), set.clone());
        pick.filter_reform(move |event: MouseEvent| {
            nearest(&event).inspect(|&index| set.emit(Some(index)))
        })
    };
    let last = props.stops.points.len() - 1;
    let index = current.map(|index| index.min(last));
    let on_read = props.stops.on_read.clone().unwrap_or_default();
    use_effect_with(index, move |&index| on_read.emit(index));
    let marked = index
        .or(props.stops.shared)
        .filter(|_| props.stops.has_rule);
    let onkeydown = {
        let set = set.clone();
        move |event: KeyboardEvent| {
            match (event.key().as_str(), index) {
                ("ArrowRight" | "ArrowDown", _) => {
                    set.emit(Some(index.map_or(0, |index| index + 1)))
                }
                ("ArrowLeft" | "ArrowUp", _) => {
                    set.emit(Some(index.map_or(last, |index| index.saturating_sub(1))))
                }
                ("Home", _) => set.emit(Some(0)),
                ("End", _) => set.emit(Some(last)),
                ("Escape", Some(_)) => set.emit(None),
                ("Enter", Some(index)) => pick.emit(index),
                _ => return,
            }
            event.prevent_default();
            event.stop_propagation();
        }
    };
    html! {
        <div
            class="chart-reader" ref={node} tabindex="0" role="application" aria-live="polite"
            aria-label={format!("{}: arrow keys read the values", props.title)}
            data-pickable={props.stops.on_pick.is_some().then_some("true")}
            onpointermove={set.reform(move |event: PointerEvent| nearest(&event))}
            onpointerleave={set.reform(|_| None)}
            onblur={set.reform(|_| None)}
            onclick={move |event| { onclick.emit(event); }}
            {onkeydown}
        >
            if let Some(marked) = marked {
                <div class="chart-rule" style={format!("left: {}", rem(props.stops.points[marked].0))} />
            }
            { index.map(|index| tooltip(props, index)) }
        </div>
    }
}

fn tooltip(props: &ReaderProps, index: usize) -> Html {
    let at = props.stops.points[index];
    html! {
        <div class="chart-tip" style={tip_style(at, props.width)}>
            { props.stops.describe.as_ref().map(|describe| describe.emit(index)) }
        </div>
    }
}

/// Places a tooltip above a point. It shifts left in proportion to x, so it stays within `width`.
pub(crate) fn tip_style((x, y): Point, width: f64) -> String {
    format!(
        "left: {}; top: {}; translate: -{:.0}% -100%",
        rem(x),
        rem(y - 10.0),
        x / width * 100.0
    )
}

/// Returns the pointer's position relative to an element.
pub(crate) fn pointer_in(node: &NodeRef, event: &MouseEvent) -> Option<Point> {
    let bounds = node.cast::<Element>()?.get_bounding_client_rect();
    let scale = scale();
    Some((
        (f64::from(event.client_x()) - bounds.left()) / scale,
        (f64::from(event.client_y()) - bounds.top()) / scale,
    ))
}
