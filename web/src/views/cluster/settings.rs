//! The settings panel: shows and edits the cluster's settings.

pub mod model;
pub mod table;
pub mod text;

use std::sync::Arc;

use ringlab_sim::engine::protocol::{ClusterSpec, Command, CurrentSettings, Setting, Subject};
use ringlab_sim::lab::protocol::{Control, format_digest};
use ringlab_sim::spec::VIRTUAL_NODES_MAX;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html};

use self::table::SettingsTable;
use super::PanelProps;
use crate::engine::state::{PendingEdits, Refusals, Section};
use crate::hooks::use_engine;
use crate::ui::field::Field;
use crate::ui::numbers::parse_integer;
use crate::ui::widgets::Notice;

/// Presets for the virtual node count, on a roughly logarithmic scale.
const VIRTUAL_NODES: [u32; 7] = [1, 3, 10, 50, 150, 256, 512];

#[component]
pub(super) fn Settings(PanelProps { state, .. }: &PanelProps) -> Html {
    let engine = use_engine();
    let (Some(table), Some(current)) = (state.nodes.get(), state.settings.get()) else {
        return Html::default();
    };
    html! {
        <>
            <RebuildSettings
                spec={state.spec.clone()}
                pending={state.pending.clone()}
                refusals={state.refusals.clone()}
            />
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
                <code class="digest">{ format_digest(state.history) }</code>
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

#[derive(PartialEq, Properties)]
struct RebuildProps {
    spec: Section<Arc<ClusterSpec>>,
    pending: PendingEdits,
    refusals: Refusals,
}

/// Renders the settings that can only be changed by rebuilding the ring.
#[component]
fn RebuildSettings(props: &RebuildProps) -> Html {
    let engine = use_engine();
    let Some(spec) = props.spec.get() else {
        return Html::default();
    };
    let opened = Arc::clone(spec);
    let reseed = Callback::from({
        let engine = engine.clone();
        move |text: String| {
            let seed = parse_integer(text.trim(), 0, u64::MAX)?;
            engine.send(Command::Open(Arc::new(ClusterSpec {
                seed,
                ..(*opened).clone()
            })));
            Ok(())
        }
    });
    let choose = Callback::from({
        let engine = engine.clone();
        move |virtual_nodes: u32| engine.send(Command::VirtualNodes(virtual_nodes))
    });
    let on_commit = {
        let choose = choose.clone();
        Callback::from(move |text: String| {
            choose.emit(parse_integer(text.trim(), 1, VIRTUAL_NODES_MAX)?);
            Ok(())
        })
    };
    let virtual_nodes = spec.settings.virtual_nodes;
    let pending = props.pending.get(&Subject::VirtualNodes);
    html! {
        <div class="row form-line" role="group" aria-label="Ring">
            <Field
                id="virtual-nodes"
                class="inline short"
                label="Virtual nodes per node"
                is_pending={pending.is_some()}
                value={pending.unwrap_or_else(|| virtual_nodes.to_string().into())}
                {on_commit}
                refusal={props.refusals.reason(&Subject::VirtualNodes)}
                on_edit={engine.on_edit(Subject::VirtualNodes)}
                is_number={true}
            />
            <div class="segments" role="group" aria-label="Virtual nodes per node">
                for step in VIRTUAL_NODES {
                    <button
                        aria-pressed={(step == virtual_nodes).to_string()}
                        onclick={choose.reform(move |_: MouseEvent| step)}
                    >
                        { step }
                    </button>
                }
            </div>
            <Field
                id="settings-seed"
                class="inline short"
                label="Seed"
                value={spec.seed.to_string()}
                on_commit={reseed}
                is_number={true}
            />
            <p class="muted small">{ "Changing either rebuilds the cluster at once, without a transfer." }</p>
        </div>
    }
}
