//! The progress bar of the running data transfer.

use ringlab_sim::engine::protocol::{Command, NodeTable, TransferProgress};
use yew::{Callback, Html, Properties, component, html};

use super::text;
use crate::engine::state::Section;
use crate::hooks::use_engine;
use crate::ui::numbers::{duration, ratio};
use crate::views::cluster::nodes::model::name_of;

/// Properties of [`Transfer`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The progress of the transfer.
    pub transfer: TransferProgress,
    /// The number of queued layout changes.
    pub waiting: u32,
    /// The node table.
    pub nodes: Section<NodeTable>,
}

/// Renders the phase, the progress, and a button that finishes the transfer at once.
#[component]
pub fn Transfer(props: &Props) -> Html {
    let engine = use_engine();
    let TransferProgress {
        phase,
        copied,
        planned,
        remaining,
        is_stalled,
        ..
    } = props.transfer;
    let remaining = (!is_stalled).then(|| duration(remaining));
    let waits_for = match (&*props.transfer.waits_for, props.nodes.get()) {
        ([first, others @ ..], Some(table)) => Some(text::waits_for(
            &name_of(table, *first),
            others.len() as u64,
        )),
        _ => None,
    };
    let settle = Callback::from(move |_| engine.send(Command::Settle));
    let fraction = ratio(copied.keys, planned.keys).min(1.0);
    html! {
        <div class="transfer">
            <div class="transfer-words">
                <span class="transfer-phase">{ text::phase(phase) }</span>
                <progress
                    class="progress"
                    max="1"
                    value={format!("{fraction:.4}")}
                    aria-label={text::phase(phase)}
                />
                <span class="transfer-numbers">
                    { text::progress(copied.keys, planned.keys, remaining.as_deref()) }
                </span>
                // Rendered even when empty, so that screen readers announce later content.
                <span class="transfer-stuck said" role="status">{ waits_for.unwrap_or_default() }</span>
                if props.waiting > 0 {
                    <span class="transfer-numbers">{ text::waiting(props.waiting) }</span>
                }
            </div>
            <button class="button small" onclick={settle}>{ text::SETTLE }</button>
        </div>
    }
}
