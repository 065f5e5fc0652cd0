//! The form for generating a synthetic dataset.

use ringlab_sim::engine::protocol::{KeySource, Population, Shape};
use ringlab_sim::engine::spec::{EXPONENT_MAX, KEYS_MAX};
use wasm_bindgen::JsCast;
use web_sys::{HtmlSelectElement, SubmitEvent};
use yew::{Callback, Event, Html, Properties, component, html, use_effect_with, use_state_eq};

use super::text;
use crate::hooks::{Mistakes, use_engine, use_mistakes};
use crate::ui::field::Field;
use crate::ui::numbers::whole;

/// The form's initial values.
const FIRST: Population = Population {
    shape: ZIPF,
    keys: 100_000,
    seed: 1,
};
const ZIPF: Shape = Shape::Zipf { exponent: 1_000 };
const HOT_KEY: Shape = Shape::HotKey { percent: 20 };
const SHAPES: [(&str, Shape); 4] = [
    (text::ZIPF, ZIPF),
    (text::UNIFORM, Shape::Uniform),
    (text::SEQUENTIAL, Shape::Sequential),
    (text::HOT_KEY, HOT_KEY),
];

const PARAMETER: &str = "generator-parameter";
const KEYS: &str = "generator-keys";
const SEED: &str = "generator-seed";

/// Properties of [`Generator`].
#[derive(Clone, Copy, Debug, PartialEq, Properties)]
pub struct Props {
    /// The parameters of the loaded dataset, if it was generated.
    pub standing: Option<Population>,
}

/// Renders the distribution selector and its parameters.
#[component]
pub fn Generator(props: &Props) -> Html {
    let engine = use_engine();
    let population = use_state_eq(|| props.standing.unwrap_or(FIRST));
    let mistakes = use_mistakes();
    let known = population.clone();
    use_effect_with(props.standing, move |&standing| {
        if let Some(standing) = standing {
            known.set(standing);
        }
    });
    let Population { shape, keys, seed } = *population;
    let onsubmit = {
        let population = *population;
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            engine.load(KeySource::Generated(population));
        })
    };
    let onchange = {
        let (population, mistakes) = (population.clone(), mistakes.clone());
        Callback::from(move |event: Event| {
            let select = event.target().and_then(|select| select.dyn_into().ok());
            let place = select.map(|select: HtmlSelectElement| select.selected_index());
            let place = place.and_then(|place| usize::try_from(place).ok());
            if let Some(&(_, shape)) = place.and_then(|place| SHAPES.get(place)) {
                population.set(Population {
                    shape,
                    ..*population
                });
                mistakes.note(PARAMETER, false);
            }
        })
    };
    let enter = |field, read: Read| {
        let (population, mistakes) = (population.clone(), mistakes.clone());
        Callback::from(move |typed: String| {
            let read = read(*population, typed.trim());
            mistakes.note(field, read.is_err());
            population.set(read?);
            Ok(())
        })
    };
    let kind = std::mem::discriminant(&shape);
    html! {
        <form class="generator form-line" {onsubmit}>
            <label class="field inline">
                <span class="field-label">{ text::SHAPE }</span>
                <select class="input" {onchange}>
                    for (name, shape) in SHAPES {
                        <option selected={std::mem::discriminant(&shape) == kind}>{ name }</option>
                    }
                </select>
            </label>
            { parameter(shape, &mistakes, &enter) }
            <Field
                id={KEYS}
                class="inline"
                label={text::COUNT}
                value={keys.to_string()}
                enter={enter(KEYS, with_keys)}
                edited={edits(&mistakes, KEYS)}
                is_number={true}
            />
            <Field
                id={SEED}
                class="inline short"
                label={text::SEED}
                value={seed.to_string()}
                enter={enter(SEED, with_seed)}
                edited={edits(&mistakes, SEED)}
                is_number={true}
            />
            <button class="button primary" type="submit" disabled={!mistakes.is_none()}>
                { text::GENERATE }
            </button>
        </form>
    }
}

type Read = fn(Population, &str) -> Result<Population, String>;

/// Returns a callback that clears the error of `field`.
fn edits(mistakes: &Mistakes, field: &'static str) -> Callback<()> {
    let mistakes = mistakes.clone();
    Callback::from(move |()| mistakes.note(field, false))
}

fn parameter(
    shape: Shape,
    mistakes: &Mistakes,
    enter: &impl Fn(&'static str, Read) -> Callback<String, Result<(), String>>,
) -> Html {
    let (label, value, read): (_, _, Read) = match shape {
        Shape::Zipf { exponent } => (
            text::EXPONENT,
            (f64::from(exponent) / 1_000.0).to_string(),
            with_exponent,
        ),
        Shape::HotKey { percent } => (text::HOT_PERCENT, percent.to_string(), with_percent),
        Shape::Uniform | Shape::Sequential => return Html::default(),
    };
    html! {
        <Field
            key={label}
            id={PARAMETER}
            class="inline short"
            {label}
            {value}
            enter={enter(PARAMETER, read)}
            edited={edits(mistakes, PARAMETER)}
            is_number={matches!(shape, Shape::HotKey { .. })}
        />
    }
}

fn with_keys(population: Population, typed: &str) -> Result<Population, String> {
    Ok(Population {
        keys: whole(typed, 1, KEYS_MAX)?,
        ..population
    })
}

fn with_seed(population: Population, typed: &str) -> Result<Population, String> {
    Ok(Population {
        seed: whole(typed, 0, u64::MAX)?,
        ..population
    })
}

fn with_percent(population: Population, typed: &str) -> Result<Population, String> {
    let shape = Shape::HotKey {
        percent: whole(typed, 1, 99)?,
    };
    Ok(Population {
        shape,
        ..population
    })
}

fn with_exponent(population: Population, typed: &str) -> Result<Population, String> {
    let exponent: f64 = typed
        .parse()
        .map_err(|_| text::NOT_AN_EXPONENT.to_owned())?;
    // NaN casts to 0, which fails the range check.
    let exponent = (exponent * 1_000.0).round() as u32;
    if !(1..=EXPONENT_MAX).contains(&exponent) {
        return Err(text::NOT_AN_EXPONENT.to_owned());
    }
    let shape = Shape::Zipf { exponent };
    Ok(Population {
        shape,
        ..population
    })
}
