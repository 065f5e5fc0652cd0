//! The Compare view: the same keys and the same change under each algorithm.

mod algorithms;

use std::rc::Rc;

use ringlab_plan::plan::Comparison;
use yew::prelude::*;

use self::algorithms::{Algorithms, catch_of};
use super::plan::answer::AnswerPanel;
use super::plan::workbench;
use crate::charts::{Axis, Bar, BarChart, Colour, LineChart, Series, Unit};
use crate::picture::Gallery;
use crate::wire::placement::Placement;
use crate::wire::plan::Question;

/// Renders the Compare view.
#[component]
pub fn CompareView() -> Html {
    let purpose = "The same keys and the same change under each one. Unless you list changes, one node joins.";
    workbench(
        "compare",
        "Compare algorithms",
        purpose,
        html! { <AnswerPanel question={Question::Comparison} /> },
    )
}

pub(super) fn view(comparison: &Comparison, pictures: &[(String, f64, Placement)]) -> Html {
    let pictured = comparison
        .contenders
        .iter()
        .filter(|row| row.moved_share.is_some());
    let peaks = pictured.zip(pictures).filter_map(|(row, (label, ..))| {
        let colour = if row.is_current {
            Colour::Accent
        } else {
            Colour::Muted
        };
        Some(Bar {
            fair: Some(1.0),
            ..Bar::new(label.clone(), colour, row.peak_after?)
        })
    });
    let recommended = comparison.recommended.clone();
    let catch = recommended
        .as_ref()
        .and_then(|name| Some((name, catch_of(name)?)));
    let named = comparison
        .contenders
        .iter()
        .filter(|row| catch_of(&row.name).is_some());
    let names: Vec<_> = named.map(|row| row.name.clone()).collect();
    html! {
        <>
            if let Some((name, catch)) = catch {
                <p class="algorithm-catch"><strong>{ format!("The catch with {name}: ") }</strong>{ catch }</p>
            }
            <Gallery title="The change under each algorithm" placements={Rc::new(pictures.to_vec())} />
            <div class="plan-charts">
                <BarChart title={format!("Peak load afterwards: the most {} on one node", comparison.by)}
                    bars={Vec::from_iter(peaks)} unit={Unit::Factor} export=true />
                if !comparison.curve.is_empty() { { curve(comparison) } }
            </div>
            <Algorithms {names} {recommended} />
        </>
    }
}

fn curve(comparison: &Comparison) -> Html {
    let points = comparison
        .curve
        .iter()
        .map(|point| (f64::from(point.virtual_nodes), point));
    let rings = Series {
        band: points
            .clone()
            .map(|(x, point)| (x, point.low, point.high))
            .collect(),
        ..Series::new(
            "Median ring; 90% fall in the band",
            Colour::Accent,
            points.clone().map(|(x, point)| (x, point.median)).collect(),
        )
    };
    let today = comparison
        .contenders
        .first()
        .and_then(|current| current.peak_before)
        .map(|peak| Series {
            dashed: true,
            ..Series::new(
                "Your placement today",
                Colour::Warn,
                points.map(|(x, _)| (x, peak)).collect(),
            )
        });
    html! {
        <LineChart
            title="How many virtual nodes?"
            series={std::iter::once(rings).chain(today).collect::<Vec<_>>()}
            x={Axis::new("Virtual nodes per node", Unit::Count).log()}
            y={Axis::new("Peak load", Unit::Factor).min(1.0)}
            height={260.0}
            export=true
        />
    }
}
