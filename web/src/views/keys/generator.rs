//! The form for generating a synthetic dataset.

use ringlab_sim::internal::engine::protocol::{DatasetSpec, KeySource, Shape};
use ringlab_sim::internal::spec::{EXPONENT_MAX, KEYS_MAX};
use wasm_bindgen::JsCast;
use web_sys::{HtmlSelectElement, SubmitEvent};
use yew::{
    AttrValue, Callback, Event, Html, Properties, component, html, use_effect_with, use_state_eq,
};

use crate::format::numbers::parse_integer;
use crate::hooks::{InvalidFields, use_engine, use_invalid_fields};
use crate::views::field::Field;

/// The form's initial values.
const DEFAULT_DATASET: DatasetSpec = DatasetSpec {
    shape: ZIPF,
    keys: 100_000,
    seed: 1,
};
const ZIPF: Shape = Shape::Zipf { exponent: 1_000 };
const HOT_KEY: Shape = Shape::HotKey { percent: 20 };
const SHAPES: [(&str, Shape); 4] = [
    ("Zipf", ZIPF),
    ("Uniform", Shape::Uniform),
    ("Sequential names", Shape::Sequential),
    ("One hot key", HOT_KEY),
];

const PARAMETER: &str = "generator-parameter";
const KEYS: &str = "generator-keys";
const SEED: &str = "generator-seed";

/// Properties of [`Generator`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub(super) struct Props {
    /// The prefix of element ids.
    pub id: AttrValue,
    /// The parameters of the loaded dataset, if it was generated.
    pub current: Option<DatasetSpec>,
}

/// Renders the distribution selector and its parameters.
#[component]
pub(super) fn Generator(props: &Props) -> Html {
    let engine = use_engine();
    let dataset = use_state_eq(|| props.current.unwrap_or(DEFAULT_DATASET));
    let invalid_fields = use_invalid_fields();
    let dataset_handle = dataset.clone();
    use_effect_with(props.current, move |&current| {
        if let Some(current) = current {
            dataset_handle.set(current);
        }
    });
    let DatasetSpec { shape, keys, seed } = *dataset;
    let onsubmit = {
        let dataset = *dataset;
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            engine.load(KeySource::Generated(dataset));
        })
    };
    let onchange = {
        let (dataset, invalid_fields) = (dataset.clone(), invalid_fields.clone());
        Callback::from(move |event: Event| {
            let select = event.target().and_then(|select| select.dyn_into().ok());
            let index = select.map(|select: HtmlSelectElement| select.selected_index());
            let index = index.and_then(|index| usize::try_from(index).ok());
            if let Some(&(_, shape)) = index.and_then(|index| SHAPES.get(index)) {
                dataset.set(DatasetSpec { shape, ..*dataset });
                invalid_fields.set(PARAMETER, false);
            }
        })
    };
    let on_commit = |field, parse: Parser| {
        let (dataset, invalid_fields) = (dataset.clone(), invalid_fields.clone());
        Callback::from(move |input: String| {
            let parsed = parse(*dataset, input.trim());
            invalid_fields.set(field, parsed.is_err());
            dataset.set(parsed?);
            Ok(())
        })
    };
    let kind = std::mem::discriminant(&shape);
    html! {
        <form class="generator form-line" {onsubmit}>
            <label class="field inline">
                <span class="field-label">{ "Requests" }</span>
                <select class="input" {onchange}>
                    for (name, shape) in SHAPES {
                        <option selected={std::mem::discriminant(&shape) == kind}>{ name }</option>
                    }
                </select>
            </label>
            { parameter(&props.id, shape, &invalid_fields, &on_commit) }
            <Field
                id={format!("{}-{KEYS}", props.id)}
                class="inline"
                label="Keys"
                value={keys.to_string()}
                on_commit={on_commit(KEYS, with_keys)}
                on_edit={clear_error(&invalid_fields, KEYS)}
                is_number={true}
            />
            <Field
                id={format!("{}-{SEED}", props.id)}
                class="inline short"
                label="Seed"
                value={seed.to_string()}
                on_commit={on_commit(SEED, with_seed)}
                on_edit={clear_error(&invalid_fields, SEED)}
                is_number={true}
            />
            <button class="button primary" type="submit" disabled={!invalid_fields.is_empty()}>
                { "Generate" }
            </button>
        </form>
    }
}

type Parser = fn(DatasetSpec, &str) -> Result<DatasetSpec, String>;

/// Returns a callback that clears the error of `field`.
fn clear_error(invalid_fields: &InvalidFields, field: &'static str) -> Callback<()> {
    let invalid_fields = invalid_fields.clone();
    Callback::from(move |()| invalid_fields.set(field, false))
}

fn parameter(
    id: &str,
    shape: Shape,
    invalid_fields: &InvalidFields,
    on_commit: &impl Fn(&'static str, Parser) -> Callback<String, Result<(), String>>,
) -> Html {
    let (label, value, parse): (_, _, Parser) = match shape {
        Shape::Zipf { exponent } => (
            "Exponent",
            (f64::from(exponent) / 1_000.0).to_string(),
            with_exponent,
        ),
        Shape::HotKey { percent } => ("Percent", percent.to_string(), with_percent),
        Shape::Uniform | Shape::Sequential => return Html::default(),
    };
    html! {
        <Field
            key={label}
            id={format!("{id}-{PARAMETER}")}
            class="inline short"
            {label}
            {value}
            on_commit={on_commit(PARAMETER, parse)}
            on_edit={clear_error(invalid_fields, PARAMETER)}
            is_number={matches!(shape, Shape::HotKey { .. })}
        />
    }
}

fn with_keys(dataset: DatasetSpec, input: &str) -> Result<DatasetSpec, String> {
    Ok(DatasetSpec {
        keys: parse_integer(input, 1, KEYS_MAX)?,
        ..dataset
    })
}

fn with_seed(dataset: DatasetSpec, input: &str) -> Result<DatasetSpec, String> {
    Ok(DatasetSpec {
        seed: parse_integer(input, 0, u64::MAX)?,
        ..dataset
    })
}

fn with_percent(dataset: DatasetSpec, input: &str) -> Result<DatasetSpec, String> {
    let shape = Shape::HotKey {
        percent: parse_integer(input, 1, 99)?,
    };
    Ok(DatasetSpec { shape, ..dataset })
}

fn with_exponent(dataset: DatasetSpec, input: &str) -> Result<DatasetSpec, String> {
    let exponent: f64 = input.parse().unwrap_or(f64::NAN);
    // NaN casts to 0, which fails the range check.
    let exponent = (exponent * 1_000.0).round() as u32;
    if !(1..=EXPONENT_MAX).contains(&exponent) {
        return Err("Enter a number from 0.001 to 3.".to_owned());
    }
    let shape = Shape::Zipf { exponent };
    Ok(DatasetSpec { shape, ..dataset })
}
