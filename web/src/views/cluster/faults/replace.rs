//! The button that replaces stopped nodes with new ones.

use std::rc::Rc;

use ringlab_sim::engine::protocol::{Command, Subject};
use yew::{AttrValue, Classes, Html, Properties, classes, component, html, use_state_eq};

use super::model::Replaceable;
use super::text;
use crate::engine::state::Refusals;
use crate::hooks::use_engine;
use crate::ui::click::on_single_click;
use crate::ui::text_field::inline_error;

/// Properties of [`Replace`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The element id. Must be unique in the document.
    pub id: AttrValue,
    /// The nodes to replace.
    pub down: Rc<Replaceable>,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
    /// Extra CSS classes.
    #[prop_or_default]
    pub class: Classes,
}

/// Renders the button and, if the replacement was refused, the reason.
#[component]
pub fn Replace(props: &Props) -> Html {
    let engine = use_engine();
    let Replaceable { ids, names } = &*props.down;
    // The button appears in several places. Show a refusal only at the one that was clicked.
    let was_clicked = use_state_eq(|| false);
    let refusal = props.refusals.reason(&Subject::Replacement(ids.clone()));
    let refusal = refusal.filter(|_| *was_clicked);
    let error_id = format!("{}-error", props.id);
    let lost = ids.clone();
    let onclick = on_single_click(move || {
        was_clicked.set(true);
        engine.send(Command::Replace(lost.clone()));
    });
    html! {
        <>
            <button
                class={classes!("button", props.class.clone())}
                aria-label={text::replace(names)}
                aria-describedby={refusal.is_some().then(|| error_id.clone())}
                title={text::replace_note(ids.len())}
                {onclick}
            >
                { text::REPLACE }
                if ids.len() > 1 {
                    { format!(" {}", ids.len()) }
                }
            </button>
            { inline_error(error_id, refusal.as_ref()) }
        </>
    }
}
