//! Explains a stale or missing read, in words and as a sequence diagram.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::lab::protocol::{Party, WrongRead, WrongReadCause};
use yew::prelude::*;

use crate::engine::nodes::name_of;
use crate::engine::state::Throttled;
use crate::format::numbers::duration;
use crate::format::text::{CLOSE, key};
use crate::hooks::{action, use_dispatch};
use crate::request::RequestDiagram;
use crate::state::Action;
use crate::ui::dom::focus;
use crate::views::cluster::figures::names;
use crate::views::cluster::playback::time;

const CLOSE_ID: &str = "close-wrong-read";

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub read: Rc<WrongRead>,
    pub state: Throttled,
}

#[component]
pub(super) fn Explanation(Props { read, state }: &Props) -> Html {
    let dispatch = use_dispatch();
    // On a narrow screen, this also scrolls the panel into view.
    use_effect_with(read.clone(), |_| focus(CLOSE_ID));
    let first = read.sequence.messages.first().map(|message| message.to);
    let Some(Party::Node(coordinator)) = first else {
        return Html::default();
    };
    let list = |nodes: &[NodeId]| {
        let names: Vec<_> = nodes.iter().map(|&node| name_of(state, node)).collect();
        names.join(" and ")
    };
    let (title, found) = if read.is_missing {
        ("Missing read of ", "nothing")
    } else {
        ("Stale read of ", "an older version")
    };
    let (write, delay) = match &read.missed {
        Some(write) => (
            format!(
                "At {}, a write was acknowledged by {}.",
                time(write.at),
                list(&write.stored_by)
            ),
            format!("{} later", duration(read.began.since(write.at))),
        ),
        None => (
            "The key had been loaded or written.".to_owned(),
            format!("at {}", time(read.began)),
        ),
    };
    html! {
        <section class="stack" aria-label="Wrong read">
            <div class="row">
                <h3>{ title }<code translate="no">{ key(&String::from_utf8_lossy(&read.key)) }</code></h3>
                <button id={CLOSE_ID} class="button push" onclick={action(&dispatch, Action::Explain(None))}>{ CLOSE }</button>
            </div>
            <p>
                { format!("{write} This read began {delay}, heard from {} and returned {found}. ", list(&read.answered_by)) }
                <strong>{ cause(read.cause) }</strong>
            </p>
            <RequestDiagram sequence={read.sequence.clone()} {coordinator} names={names(state)} />
        </section>
    }
}

fn cause(cause: WrongReadCause) -> String {
    match cause {
        WrongReadCause::Lost => "Every replica of the key lost its disk.".to_owned(),
        WrongReadCause::Fallback => "A sloppy quorum counted a node that is not a replica, so the two quorums did not have to overlap.".to_owned(),
        WrongReadCause::NoOverlap { n, r, w } => {
            format!("R + W = {} does not exceed N = {n}, so the two quorums did not have to overlap.", r + w)
        }
        _ => "The write's copies were erased, or it was made under a weaker quorum.".to_owned(),
    }
}
