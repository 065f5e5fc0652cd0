//! The settings panel: shows and edits the cluster's settings.

pub mod model;
pub mod table;
pub mod text;

use std::sync::Arc;

use ringlab_sim::engine::protocol::{
    Command, NodeTable, Setting, SettingsInForce, Situation, Subject,
};
use ringlab_sim::engine::spec::VIRTUAL_NODES_MAX;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html};

use self::table::SettingsTable;
use crate::engine::state::{Refusals, Section, Wanted};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::field::Field;
use crate::ui::numbers::whole;
use crate::ui::state::Action;

/// Presets for the virtual node count, on a roughly logarithmic scale.
const VIRTUAL_NODES: [u32; 7] = [1, 3, 10, 50, 150, 256, 512];

/// Properties of [`Settings`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The current cluster spec.
    pub situation: Section<Arc<Situation>>,
    /// The settings that the nodes currently use.
    pub settings: Section<SettingsInForce>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// Whether the panel is open.
    pub is_open: bool,
    /// Edits that the engine has not applied yet.
    pub wanted: Wanted,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders a collapsible panel with a one-line summary.
#[component]
pub fn Settings(props: &Props) -> Html {
    let dispatch = use_dispatch();
    let toggle = Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::ToggleSettings));
    let (Some(situation), Some(in_force)) = (props.situation.get(), props.settings.get()) else {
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
                <span>{ unbroken(&summary(situation, in_force, effective)) }</span>
                <span class="chevron" aria-hidden="true">{ "›" }</span>
            </button>
            <div id="settings-fields" hidden={!props.is_open}>
                if props.is_open {
                    <div class="settings-fields">
                        <Anew
                            situation={props.situation.clone()}
                            wanted={props.wanted.clone()}
                            refusals={props.refusals.clone()}
                        />
                        <div class="settings-live" role="group" aria-label={text::LIVE}>
                            { state(in_force, effective) }
                            <SettingsTable
                                situation={props.situation.clone()}
                                settings={props.settings.clone()}
                                {effective}
                                wanted={props.wanted.clone()}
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
    situation: &Situation,
    in_force: &SettingsInForce,
    effective: Option<(u32, u32, u32)>,
) -> String {
    let settings = &situation.settings;
    let word = |setting: Setting| match settings.get(setting) {
        value if value == setting.row().default() => None,
        value => Some(setting.row().text(value)),
    };
    let zones = (settings.get(Setting::Spread) == 1).then(|| text::ZONES.to_owned());
    let epoch = (in_force.epoch > 0).then(|| text::epoch(in_force.epoch));
    let taken = text::taken(in_force.taken, in_force.nodes);
    let taken = (in_force.taken < in_force.nodes).then_some(taken);
    let [n, r, w] = [Setting::N, Setting::R, Setting::W].map(|size| settings.get(size));
    let capped = effective.filter(|&(effective, _, _)| u64::from(effective) < n);
    let more = [
        capped.map(text::in_effect),
        zones,
        word(Setting::Strictness),
        word(Setting::Merge),
        epoch,
        taken,
    ];
    let more: Vec<&str> = more.iter().flatten().map(String::as_str).collect();
    text::summary(settings.virtual_nodes, (n, r, w), &more)
}

/// Inserts non-breaking spaces so that `line` wraps only between its items.
fn unbroken(line: &str) -> String {
    let facts = line.split(" · ").map(|fact| fact.replace(' ', "\u{a0}"));
    facts.collect::<Vec<_>>().join(" · ")
}

/// Renders how far the latest settings have propagated, and whether the quorums overlap.
fn state(in_force: &SettingsInForce, effective: Option<(u32, u32, u32)>) -> Html {
    let SettingsInForce {
        epoch,
        taken,
        nodes,
        layout,
        ref all,
    } = *in_force;
    let is_sloppy = all
        .iter()
        .any(|one| one.setting == Setting::Strictness && one.value == 1);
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
                    aria-label={text::SPREAD}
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
struct AnewProps {
    situation: Section<Arc<Situation>>,
    wanted: Wanted,
    refusals: Refusals,
}

/// Renders the settings that can only be changed by rebuilding the ring.
#[component]
fn Anew(props: &AnewProps) -> Html {
    let engine = use_engine();
    let Some(situation) = props.situation.get() else {
        return Html::default();
    };
    let opened = Arc::clone(situation);
    let reseed = Callback::from({
        let engine = engine.clone();
        move |text: String| {
            let seed = whole(text.trim(), 0, u64::MAX)?;
            engine.send(Command::Open(Arc::new(Situation {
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
    let enter = {
        let choose = choose.clone();
        Callback::from(move |text: String| {
            choose.emit(whole(text.trim(), 1, VIRTUAL_NODES_MAX)?);
            Ok(())
        })
    };
    let virtual_nodes = situation.settings.virtual_nodes;
    let wanted = props.wanted.of(&Subject::VirtualNodes);
    html! {
        <div class="settings-anew" role="group" aria-label={text::ANEW}>
            <Field
                id="virtual-nodes"
                class="inline short"
                label={text::VIRTUAL_NODES}
                is_waiting={wanted.is_some()}
                value={wanted.unwrap_or_else(|| virtual_nodes.to_string().into())}
                {enter}
                refusal={props.refusals.why(&Subject::VirtualNodes)}
                edited={engine.edits(Subject::VirtualNodes)}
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
                value={situation.seed.to_string()}
                enter={reseed}
                is_number={true}
            />
            <p class="settings-note">{ text::ANEW_NOTE }</p>
        </div>
    }
}
