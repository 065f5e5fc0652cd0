//! The settings panel: shows and edits the cluster's settings.

pub mod model;
pub mod table;
pub mod text;

use std::sync::Arc;

use ringlab_sim::engine::protocol::{
    ClusterSpec, Command, CurrentSettings, NodeTable, Setting, Subject,
};
use ringlab_sim::spec::VIRTUAL_NODES_MAX;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html};

use self::table::SettingsTable;
use crate::engine::state::{PendingEdits, Refusals, Section};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::field::Field;
use crate::ui::numbers::parse_integer;
use crate::ui::state::Action;

/// Presets for the virtual node count, on a roughly logarithmic scale.
const VIRTUAL_NODES: [u32; 7] = [1, 3, 10, 50, 150, 256, 512];

/// Properties of [`Settings`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The settings that the nodes currently use.
    pub settings: Section<CurrentSettings>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// Whether the panel is open.
    pub is_open: bool,
    /// Edits that the engine has not applied yet.
    pub pending: PendingEdits,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders a collapsible panel with a one-line summary.
#[component]
pub fn Settings(props: &Props) -> Html {
    let dispatch = use_dispatch();
    let toggle = Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::ToggleSettings));
    let (Some(spec), Some(current)) = (props.spec.get(), props.settings.get()) else {
        return Html::default();
    };
    let effective = props.nodes.get().map(|table| table.effective);
    html! {
        <section class="settings" aria-label={text::TITLE}>
            <button
                class="settings-toggle"
                aria-expanded={props.is_open.to_string()}
                aria-controls="settings-fields"
                onclick={toggle}
            >
                <strong>{ text::TITLE }</strong>
                <span>{ non_breaking(&summary(spec, current, effective)) }</span>
                <span class="chevron" aria-hidden="true">{ "›" }</span>
            </button>
            <div id="settings-fields" hidden={!props.is_open}>
                if props.is_open {
                    <div class="settings-fields">
                        <RebuildSettings
                            spec={props.spec.clone()}
                            pending={props.pending.clone()}
                            refusals={props.refusals.clone()}
                        />
                        <div class="settings-live" role="group" aria-label={text::LIVE}>
                            { state(current, effective) }
                            <SettingsTable
                                spec={props.spec.clone()}
                                settings={props.settings.clone()}
                                {effective}
                                pending={props.pending.clone()}
                                refusals={props.refusals.clone()}
                            />
                            <p class="settings-note">{ text::LIVE_NOTE }</p>
                        </div>
                    </div>
                }
            </div>
        </section>
    }
}

/// Summarizes the main settings and notable departures from the defaults.
fn summary(
    spec: &ClusterSpec,
    current: &CurrentSettings,
    effective: Option<(u32, u32, u32)>,
) -> String {
    let settings = &spec.settings;
    let non_default = |setting: Setting| match settings.get(setting) {
        value if value == setting.row().default() => None,
        value => Some(setting.row().text(value)),
    };
    let zones = (settings.get(Setting::Spread) == 1).then(|| text::ZONES.to_owned());
    let epoch = (current.epoch > 0).then(|| text::epoch(current.epoch));
    let taken = text::taken(current.taken, current.nodes);
    let taken = (current.taken < current.nodes).then_some(taken);
    let [n, r, w] = [Setting::N, Setting::R, Setting::W].map(|size| settings.get(size));
    let capped = effective.filter(|&(effective, _, _)| u64::from(effective) < n);
    let extras = [
        capped.map(text::in_effect),
        zones,
        non_default(Setting::Strictness),
        non_default(Setting::Merge),
        epoch,
        taken,
    ];
    let extras: Vec<&str> = extras.iter().flatten().map(String::as_str).collect();
    text::summary(settings.virtual_nodes, (n, r, w), &extras)
}

/// Inserts non-breaking spaces so that `line` wraps only between its items.
fn non_breaking(line: &str) -> String {
    let items = line.split(" · ").map(|item| item.replace(' ', "\u{a0}"));
    items.collect::<Vec<_>>().join(" · ")
}

/// Renders how far the latest settings have propagated, and whether the quorums overlap.
fn state(current: &CurrentSettings, effective: Option<(u32, u32, u32)>) -> Html {
    let CurrentSettings {
        epoch,
        taken,
        nodes,
        layout,
        ref all,
    } = *current;
    let is_sloppy = all
        .iter()
        .any(|entry| entry.setting == Setting::Strictness && entry.value == 1);
    html! {
        <p class="settings-state" role="status">
            <span>
                <strong>{ text::epoch(epoch) }</strong>
                { ": " }
                { text::taken(taken, nodes) }
                { " " }
                <progress
                    class="progress"
                    max={nodes.max(1).to_string()}
                    value={taken.to_string()}
                    aria-label={text::PROPAGATION}
                />
            </span>
            <span>
                <strong>{ text::layout(layout) }</strong>
                if let Some((n, r, w)) = effective {
                    { ": " }
                    { text::overlap((n, r, w), is_sloppy) }
                }
            </span>
        </p>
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
        <div class="settings-anew" role="group" aria-label={text::REBUILD}>
            <Field
                id="virtual-nodes"
                class="inline short"
                label={text::VIRTUAL_NODES}
                is_pending={pending.is_some()}
                value={pending.unwrap_or_else(|| virtual_nodes.to_string().into())}
                {on_commit}
                refusal={props.refusals.reason(&Subject::VirtualNodes)}
                on_edit={engine.on_edit(Subject::VirtualNodes)}
                is_number={true}
            />
            <div class="segments" role="group" aria-label={text::VIRTUAL_NODES}>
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
                label={text::SEED}
                note={text::SEED_NOTE}
                value={spec.seed.to_string()}
                on_commit={reseed}
                is_number={true}
            />
            <p class="settings-note">{ text::REBUILD_NOTE }</p>
        </div>
    }
}
