//! The headline of a cluster's health, which the simulated and the live cluster share.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_sim::internal::engine::protocol::Condition;
use yew::prelude::*;

use super::prose::prose;
use super::widgets::Tone;
use crate::format::numbers::count;

/// The effect of faults that leave every key readable and writable.
pub(crate) const HAS_QUORUMS: &str = "Every key still has a quorum.";

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub tone: Tone,
    /// Which nodes are up. Only this is announced, because the figures after it change too often.
    pub status: AttrValue,
    /// The most important consequence.
    pub effect: AttrValue,
    /// The line below.
    pub children: Html,
}

#[component]
pub(crate) fn HealthHeadline(props: &Props) -> Html {
    html! {
        <div class={classes!("summary-text", props.tone.class())}>
            <h2 class="headline">
                <span aria-live="polite">{ prose(&props.status) }</span>
                { " " }
                <span class="summary-second">{ prose(&props.effect) }</span>
            </h2>
            <p class="muted">{ props.children.clone() }</p>
        </div>
    }
}

/// Says which of `nodes` nodes are `down` and why. If none is, `caveat` follows a "but".
pub(crate) fn status(nodes: u64, down: &[(String, Condition)], caveat: Option<String>) -> String {
    let total = count(nodes);
    match down {
        [] => {
            let up = match nodes {
                1 => "The only node is up".to_owned(),
                _ => format!("All {total} nodes are up"),
            };
            match caveat {
                Some(caveat) => format!("{up}, but {caveat}."),
                None => format!("{up}."),
            }
        }
        [(name, Condition::Wiped)] => format!("{name} is down, with an empty disk."),
        [(name, condition)] => format!("{name} is {}.", state(*condition)),
        _ => {
            let mut groups = SortedMap::<_, u64>::new();
            for &(_, condition) in down {
                *groups.entry(state(condition)).or_default() += 1;
            }
            let clauses = groups.iter().enumerate().map(|(index, (state, &size))| {
                let (verb, size) = (if size == 1 { "is" } else { "are" }, count(size));
                match index {
                    0 => format!("{size} of {total} nodes {verb} {state}"),
                    _ if index + 1 == groups.len() => format!(" and {size} {verb} {state}"),
                    _ => format!(", {size} {verb} {state}"),
                }
            });
            clauses.collect::<String>() + "."
        }
    }
}

const fn state(condition: Condition) -> &'static str {
    match condition {
        Condition::Well => "up",
        Condition::Apart => "partitioned",
        Condition::Paused => "paused",
        Condition::Crashed | Condition::Wiped => "down",
        Condition::Blank => "refilling",
    }
}
