//! A node's colour swatch. It includes a text tag so that colour is never the only cue.

use ringlab::ring::NodeId;
use yew::{AttrValue, Html, Properties, component, html};

use super::palette::{ColourScheme, node_colour};

/// The maximum length of a node's tag, in characters.
const TAG_CHARACTERS: usize = 4;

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

/// Returns a tag of up to four characters: the number that `name` ends with, or else its first
/// letters. A port is ignored, since many nodes may share it.
#[must_use]
pub fn tag(name: &str) -> String {
    let host = name.rsplit_once(':').map_or(name, |(host, _)| host);
    let before = host.trim_end_matches(|character: char| character.is_ascii_digit());
    let number = &host[before.len()..];
    if (1..=TAG_CHARACTERS).contains(&number.len()) {
        return number.to_owned();
    }
    host.chars().take(2).collect()
}
