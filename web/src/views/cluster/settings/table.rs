//! The table of store settings, which can be edited while the cluster runs.

use std::sync::Arc;

use ringlab_sim::engine::protocol::{
    ClusterSpec, Command, CurrentSetting, CurrentSettings, Setting, Subject, Unit,
};
use web_sys::{Event, HtmlSelectElement};
use yew::{
    AttrValue, Callback, Html, Properties, TargetCast, component, html, use_effect_with,
    use_node_ref,
};

use super::model::{bounds_text, groups, value_text};
use super::text;
use crate::engine::state::{PendingEdits, Refusals, Section};
use crate::hooks::use_engine;
use crate::ui::field::Field;
use crate::ui::text as ui_text;
use crate::ui::text_field::{inline_error, pending_indicator};

/// Properties of [`SettingsTable`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The settings that the nodes currently use.
    pub settings: Section<CurrentSettings>,
    /// N, R and W, capped by the number of nodes.
    pub effective: Option<(u32, u32, u32)>,
    /// Edits that the engine has not applied yet.
    pub pending: PendingEdits,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders one row per setting, in groups.
#[component]
pub fn SettingsTable(props: &Props) -> Html {
    let (Some(spec), Some(current)) = (props.spec.get(), props.settings.get()) else {
        return Html::default();
    };
    let row = |current: &CurrentSetting| {
        let setting = current.setting;
        let subject = Subject::Setting(setting);
        html! {
            <SettingRow
                key={setting.row().name}
                current={*current}
                value={spec.settings.get(setting)}
                effective={effective(props.effective, setting)}
                pending_value={props.pending.get(&subject)}
                refusal={props.refusals.reason(&subject)}
            />
        }
    };
    html! {
        for (name, rows) in groups() {
            <h3 class="divided">{ name }</h3>
            { for rows.iter().filter_map(|entry| current.all.get(entry.setting as usize)).map(row) }
        }
    }
}

/// Returns the capped value of N, R or W, and `None` for any other setting.
const fn effective(quorum: Option<(u32, u32, u32)>, setting: Setting) -> Option<u32> {
    match (quorum, setting) {
        (Some((n, _, _)), Setting::N) => Some(n),
        (Some((_, r, _)), Setting::R) => Some(r),
        (Some((_, _, w)), Setting::W) => Some(w),
        _ => None,
    }
}

#[derive(Clone, PartialEq, Properties)]
struct RowProps {
    /// The value that the nodes currently use.
    current: CurrentSetting,
    /// The requested value.
    value: u64,
    effective: Option<u32>,
    pending_value: Option<AttrValue>,
    refusal: Option<AttrValue>,
}

#[component]
fn SettingRow(props: &RowProps) -> Html {
    let row = props.current.setting.row();
    let default = value_text(row.setting, row.default());
    html! {
        <div class="setting" role="group" aria-label={row.name}>
            <details>
                <summary>
                    <strong>{ row.name }</strong>{ " " }{ state(props) }
                    <span class="setting-about">{ ui_text::reason(&row.setting.description()) }</span>
                </summary>
                <p class="muted small">
                    { format!("Allowed: {}. Default: {default} ({}).", bounds_text(row), row.setting.source()) }
                </p>
            </details>
            if let Unit::Choice(choices) = row.unit {
                <Choice {choices} row={props.clone()} />
            } else {
                <Number ..props.clone() />
            }
        </div>
    }
}

/// Renders the value in use if it differs from the requested one, or else when it took effect.
fn state(props: &RowProps) -> Html {
    let CurrentSetting {
        setting,
        value,
        since,
    } = props.current;
    let capped = props.effective;
    let capped = capped.filter(|&size| value == props.value && u64::from(size) < value);
    html! {
        if value != props.value {
            <span class="badge warn">{ text::still(&value_text(setting, value)) }</span>
        } else if let Some(size) = capped {
            <span class="badge warn">{ text::effective(size) }</span>
        } else {
            { text::since(setting, since) }
        }
    }
}

/// Renders a numeric setting. Bounds are checked before sending; the engine then checks consistency
/// with the other settings.
#[component]
fn Number(props: &RowProps) -> Html {
    let engine = use_engine();
    let setting = props.current.setting;
    let name = setting.row().name;
    let displayed = match &props.pending_value {
        Some(pending_value) => pending_value.clone(),
        None => AttrValue::from(value_text(setting, props.value)),
    };
    let on_commit = {
        let (engine, displayed) = (engine.clone(), displayed.clone());
        Callback::from(move |text: String| {
            let requested = setting
                .parse(&text)
                .map_err(|error| ui_text::reason(&error))?;
            if value_text(setting, requested) != *displayed {
                engine.send(Command::Set(vec![(setting, requested)]));
            }
            Ok(())
        })
    };
    html! {
        <Field
            id={format!("setting-{name}")}
            label={name}
            value={displayed}
            is_pending={props.pending_value.is_some()}
            {on_commit}
            refusal={props.refusal.clone()}
            on_edit={engine.on_edit(Subject::Setting(setting))}
            hide_label={true}
        />
    }
}

#[derive(PartialEq, Properties)]
struct ChoiceProps {
    choices: &'static [&'static str],
    row: RowProps,
}

/// Renders an enumerated setting as a drop-down.
#[component]
fn Choice(props: &ChoiceProps) -> Html {
    let engine = use_engine();
    let RowProps {
        current: CurrentSetting { setting, .. },
        value,
        pending_value,
        refusal,
        ..
    } = &props.row;
    let setting = *setting;
    let waiting = pending_value
        .as_ref()
        .and_then(|choice| setting.parse(choice).ok());
    let displayed = waiting.unwrap_or(*value);
    let onchange = Callback::from(move |event: Event| {
        let select = event.target_dyn_into::<HtmlSelectElement>();
        if let Some(value) = select.and_then(|select| setting.parse(&select.value()).ok()) {
            engine.send(Command::Set(vec![(setting, value)]));
        }
    });
    let id = format!("setting-{}", setting.row().name);
    let error_id = format!("{id}-error");
    let select = use_node_ref();
    let select_ref = select.clone();
    // Revert to the current value after a refusal.
    use_effect_with((displayed, refusal.is_some()), move |(displayed, _)| {
        if let Some(select) = select_ref.cast::<HtmlSelectElement>() {
            select.set_selected_index(*displayed as i32);
        }
    });
    html! {
        <div class="field-box">
            <select
                ref={select}
                {id}
                class="input"
                aria-label={setting.row().name}
                aria-invalid={refusal.is_some().then_some("true")}
                aria-describedby={refusal.is_some().then(|| error_id.clone())}
                {onchange}
            >
                for choice in props.choices {
                    <option value={*choice}>{ *choice }</option>
                }
            </select>
            if pending_value.is_some() {
                { pending_indicator() }
            }
            { inline_error(error_id, refusal.as_ref()) }
        </div>
    }
}
