//! A node's colour swatch. It includes a text tag so that colour is never the only cue.

use ringlab::ring::NodeId;
use yew::{AttrValue, Html, Properties, component, html};

use super::palette::{ColourScheme, node_colour};
use crate::panels::nodes::model::tag;

/// Properties of [`Swatch`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The node's id, which determines the colour.
    pub node: NodeId,
    /// The node's name, which determines the tag.
    pub name: AttrValue,
    /// The active colour scheme.
    pub scheme: ColourScheme,
}

/// Renders the node's tag on its colour.
#[component]
pub fn Swatch(props: &Props) -> Html {
    let colour = node_colour(props.node, props.scheme);
    let style = format!("--node: {colour}; --node-ink: {}", colour.text_colour());
    html! { <span class="swatch" {style} aria-hidden="true">{ tag(&props.name) }</span> }
}
