//! Draws a lesson's pictures.

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::Condition;
use yew::prelude::*;

use super::{peers, tree};
use crate::charts::{Bar, BarChart, Colour};
use crate::ownership::{LessonFigure, RequestDiagram};
use crate::ui::numbers::ratio;
use crate::wire::learn::{Item, Mark, NodeContents, Picture, node_name};

pub(super) fn draw(picture: &Picture) -> Html {
    match picture {
        Picture::Ring { title, placement } => {
            html! { <LessonFigure title={title.clone()} placement={Rc::new(placement.clone())} /> }
        }
        Picture::Journey {
            placement,
            down,
            story,
        } => html! {
            <LessonFigure title="The request on the ring" placement={Rc::new(placement.clone())} down={down.clone()} story={Rc::new(story.clone())} />
        },
        Picture::Contents { title, nodes } => figure(
            title,
            html! { <div class="lesson-nodes">{ for nodes.iter().map(node) }</div> },
        ),
        Picture::Bars {
            title,
            counts,
            before,
        } => bars(title, counts, before),
        Picture::Request {
            sequence,
            coordinator,
            nodes,
        } => {
            let names: Vec<_> = nodes.iter().map(|&node| (node, node_name(node))).collect();
            html! { <RequestDiagram sequence={sequence.clone()} coordinator={*coordinator} names={Rc::new(names)} /> }
        }
        Picture::PeerViews {
            title,
            elapsed,
            peers,
            events,
        } => figure(title, peers::draw(*elapsed, peers, events)),
        Picture::Tree {
            leaves,
            fan_out,
            differing,
        } => figure(
            "The two replicas’ trees, compared",
            tree::draw(*leaves, *fan_out, differing),
        ),
    }
}

fn figure(title: &str, content: Html) -> Html {
    html! { <figure class="lesson-figure"><figcaption class="chart-title">{ title }</figcaption>{ content }</figure> }
}

fn bars(title: &str, counts: &[(NodeId, u64)], before: &[(NodeId, u64)]) -> Html {
    let total = counts.iter().map(|&(_, count)| count).sum();
    let bars = counts.iter().map(|&(node, count)| Bar {
        before: before
            .iter()
            .find(|&&(other, _)| other == node)
            .map(|&(_, count)| count as f64),
        fair: Some(ratio(total, counts.len() as u64)),
        ..Bar::new(node_name(node), Colour::Node(node), count as f64)
    });
    html! { <BarChart title={title.to_owned()} bars={bars.collect::<Vec<_>>()} /> }
}

fn node(contents: &NodeContents) -> Html {
    let name = node_name(contents.node);
    let is_down = contents.condition != Condition::Well;
    html! {
        <div class={classes!("lesson-node", is_down.then_some("down"))} style={tint(contents.node)}>
            <div class="lesson-node-name">
                <strong>{ &name }</strong>
                if is_down { <span class="badge bad">{ "Down" }</span> }
            </div>
            if contents.items.is_empty() {
                <span class="muted">{ "No keys" }</span>
            } else {
                <ul aria-label={name}>{ for contents.items.iter().map(item) }</ul>
            }
        </div>
    }
}

fn item(item: &Item) -> Html {
    let (class, note, other) = match item.mark {
        None => return html! { <li>{ &item.text }</li> },
        Some(Mark::MovedFrom(node)) => ("foreign", format!("from {}", node_name(node)), Some(node)),
        Some(Mark::HintFor(node)) => (
            "foreign",
            format!("hint for {}", node_name(node)),
            Some(node),
        ),
        Some(Mark::Stale) => ("warn", "stale".to_owned(), None),
        Some(Mark::Sibling) => ("warn", "sibling".to_owned(), None),
        Some(Mark::Missing) => ("missing", "missing".to_owned(), None),
    };
    html! { <li {class} style={other.map(tint)}>{ &item.text }{ " " }<small>{ note }</small></li> }
}

fn tint(node: NodeId) -> String {
    format!("--node: {}", Colour::Node(node).css())
}
