//! A node's colour swatch. It includes a text tag so that colour is never the only cue.

use ringlab_core::ring::NodeId;
use yew::{AttrValue, Html, Properties, component, html};

use crate::charts::Colour;
use crate::hooks::use_shared;
use crate::ui::palette;

/// Properties of [`Swatch`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The node's id, which determines the colour.
    pub node: NodeId,
    /// The node's name, which determines the tag.
    pub name: AttrValue,
}

/// Renders the node's tag on its colour.
#[component]
pub fn Swatch(props: &Props) -> Html {
    let (colour, [_, ink]) = (Colour::Node(props.node).css(), palette::css(props.node.0));
    let style = format!(
        "--node: {colour}; --node-ink: var(--ink-{}, {ink})",
        props.node.0
    );
    let tag = use_shared().tags.of(&props.name);
    html! { <span class="swatch" {style} translate="no" aria-hidden="true">{ tag }</span> }
}
