//! The table of store settings, which can be edited while the cluster runs.

use ringlab_core::store::model::settings::Setting;
use ringlab_sim::internal::engine::protocol::{Subject, Unit};
use ringlab_sim::internal::lab::protocol::{Action, SettingState};
use web_sys::{Event, HtmlSelectElement};
use yew::{
    AttrValue, Callback, Html, Properties, TargetCast, component, html, use_effect_with,
    use_node_ref,
};

use super::model::{bounds_text, groups, value_text};
use super::text;
use crate::engine::state::{PendingEdits, Refusals};
use crate::format::text as ui_text;
use crate::hooks::use_engine;
use crate::ui::text_field::{inline_error, pending_indicator};
use crate::views::field::Field;

/// Properties of [`SettingsTable`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// Every setting, in the order of the settings table.
    pub settings: Vec<SettingState>,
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
    let row = |(position, setting): (usize, Setting)| {
        let subject = Subject::Setting(setting);
        Some(html! {
            <SettingRow
                key={setting.name()}
                {setting}
                state={*props.settings.get(position)?}
                effective={effective(props.effective, setting)}
                pending_value={props.pending.get(&subject)}
                refusal={props.refusals.reason(&subject)}
            />
        })
    };
    html! {
        for (name, rows) in groups() {
            <h3 class="divided">{ name }</h3>
            { for rows.into_iter().filter_map(row) }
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
    setting: Setting,
    state: SettingState,
    effective: Option<u32>,
    pending_value: Option<AttrValue>,
    refusal: Option<AttrValue>,
}

#[component]
fn SettingRow(props: &RowProps) -> Html {
    let setting = props.setting;
    let default = value_text(setting, setting.default());
    html! {
        <div class="setting" role="group" aria-label={setting.name()}>
            <details>
                <summary>
                    <strong>{ setting.name() }</strong>{ " " }{ state(props) }
                    <span class="setting-about">{ ui_text::reason(&setting.description()) }</span>
                </summary>
                <p class="muted small">
                    { format!("Allowed: {}. Default: {default} ({}).", bounds_text(setting), setting.source()) }
                </p>
            </details>
            if let Unit::Choice(choices) = setting.unit() {
                <Choice {choices} row={props.clone()} />
            } else {
                <Number ..props.clone() />
            }
        </div>
    }
}

/// Renders the value in use if it differs from the requested one, or else whether it has changed.
fn state(props: &RowProps) -> Html {
    let SettingState {
        requested,
        value,
        since,
        ..
    } = props.state;
    html! {
        if value != requested {
            <span class="badge warn">{ text::still(&value_text(props.setting, value)) }</span>
        } else if let Some(size) = props.effective.filter(|&size| u64::from(size) < value) {
            <span class="badge warn">{ text::effective(size) }</span>
        } else if since > 0 {
            { "changed in this run" }
        }
    }
}

/// Renders a numeric setting. Bounds are checked before sending; the engine then checks consistency
/// with the other settings.
#[component]
fn Number(props: &RowProps) -> Html {
    let engine = use_engine();
    let setting = props.setting;
    let name = setting.name();
    let displayed = match &props.pending_value {
        Some(pending_value) => pending_value.clone(),
        None => AttrValue::from(value_text(setting, props.state.requested)),
    };
    let on_commit = {
        let (engine, displayed) = (engine.clone(), displayed.clone());
        Callback::from(move |text: String| {
            let requested = setting
                .parse(&text)
                .map_err(|error| ui_text::reason(&error))?;
            if value_text(setting, requested) != *displayed {
                engine.send(Action::set(setting, requested));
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
        setting,
        state,
        pending_value,
        refusal,
        ..
    } = &props.row;
    let setting = *setting;
    let waiting = pending_value
        .as_ref()
        .and_then(|choice| setting.parse(choice).ok());
    let displayed = waiting.unwrap_or(state.requested);
    let onchange = Callback::from(move |event: Event| {
        let select = event.target_dyn_into::<HtmlSelectElement>();
        if let Some(value) = select.and_then(|select| setting.parse(&select.value()).ok()) {
            engine.send(Action::set(setting, value));
        }
    });
    let id = format!("setting-{setting}");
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
                aria-label={setting.name()}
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
