//! Gives the nodes of a plan the colours that they have in the Cluster view.

use ringlab_core::ring::NodeId;
use yew::prelude::*;

use crate::hooks::use_shared;
use crate::ui::palette::assignments;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    /// The names of the nodes that the children number from 1.
    pub names: Vec<String>,
    pub children: Html,
}

#[component]
pub(crate) fn ColoursByName(props: &Props) -> Html {
    let shared = use_shared();
    let style = use_memo(
        (props.names.clone(), shared.slots.clone()),
        |(names, known)| {
            let slot_of = |name: &String| {
                known
                    .iter()
                    .find_map(|(other, slot)| (other == name).then_some(*slot))
            };
            let slots = Vec::from_iter(names.iter().map(slot_of));
            let mut free = (1..u32::MAX).filter(|&slot| !slots.contains(&Some(slot)));
            let slots = slots.iter().filter_map(|slot| slot.or_else(|| free.next()));
            assignments((1..).map(NodeId).zip(slots))
        },
    );
    html! { <div style={format!("display: contents; {style}")}>{ props.children.clone() }</div> }
}
