//! The settings panel: shows and edits the cluster's settings.

pub mod model;
pub mod table;
pub mod text;

use std::sync::Arc;

use ringlab_sim::internal::engine::protocol::{ClusterSpec, Command, CurrentSettings, Setting};
use ringlab_sim::internal::lab::protocol::{Control, format_digest};
use yew::{Callback, Html, component, html};

use self::table::SettingsTable;
use super::PanelProps;
use crate::engine::EngineHandle;
use crate::format::numbers::parse_integer;
use crate::hooks::use_engine;
use crate::ui::widgets::Notice;
use crate::views::field::Field;

#[component]
pub(super) fn Settings(PanelProps { state, .. }: &PanelProps) -> Html {
    let engine = use_engine();
    let (Some(table), Some(current)) = (state.nodes.get(), state.settings.get()) else {
        return Html::default();
    };
    html! {
        <>
            { state.spec.get().map(|spec| seed(spec, &engine)) }
            <Notice>{ status(current, table.effective) }</Notice>
            <SettingsTable
                settings={state.frame.settings.clone()}
                effective={table.effective}
                pending={state.pending.clone()}
                refusals={state.refusals.clone()}
            />
            <h3 class="divided">{ "History" }</h3>
            <p class="muted">
                { "A link to this moment replays to the digest " }
                <code translate="no" class="digest">{ format_digest(state.digest) }</code>
            </p>
            <div class="row">
                <button class="button danger" onclick={engine.on_click(Control::ClearHistory)}>
                    { "Clear history" }
                </button>
                <span class="muted small">{ "Restarts the clock with the current nodes and settings, and reloads the keys." }</span>
            </div>
        </>
    }
}

/// Says whether the quorums overlap, and how far the latest change has spread.
fn status(current: &CurrentSettings, quorum: (u32, u32, u32)) -> String {
    let CurrentSettings {
        epoch,
        taken,
        nodes,
        all,
        ..
    } = current;
    let is_sloppy = all
        .iter()
        .any(|entry| entry.setting == Setting::Strictness && entry.value == 1);
    let overlap = text::overlap(quorum, is_sloppy);
    match epoch {
        0 => overlap,
        _ => format!("{overlap} Settings epoch {epoch} has reached {taken} of {nodes} nodes."),
    }
}

fn seed(spec: &Arc<ClusterSpec>, engine: &EngineHandle) -> Html {
    let (opened, engine) = (Arc::clone(spec), engine.clone());
    let on_commit = Callback::from(move |text: String| {
        let seed = parse_integer(text.trim(), 0, u64::MAX)?;
        engine.send(Command::Open(Arc::new(ClusterSpec {
            seed,
            ..(*opened).clone()
        })));
        Ok(())
    });
    html! {
        <div class="row form-line">
            <Field id="settings-seed" class="inline short" label="Seed" value={spec.seed.to_string()} {on_commit} is_number={true} />
            <p class="muted small">{ "A new seed rebuilds the cluster at once, without its faults." }</p>
        </div>
    }
}
