//! The verdict panel at the top of the dashboard, which summarizes the latest change.

pub mod model;
pub mod text;

use ringlab_sim::engine::protocol::{ChangeReport, NodeTable};
use yew::{Html, Properties, component, html, use_memo};

use self::model::{Figure, Measure, verdict};
use crate::engine::state::Section;
use crate::ui::numbers::percent;

/// Properties of [`Verdict`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The report on the latest layout change.
    pub change: Section<ChangeReport>,
}

/// Renders the headline, the movement bars and the key figures.
#[component]
pub fn Verdict(props: &Props) -> Html {
    let summary = use_memo(
        (props.nodes.clone(), props.change.clone()),
        |(nodes, change)| nodes.get().map(|table| verdict(table, change.get())),
    );
    let Some(summary) = summary.as_ref() else {
        return html! {
            <section class="verdict" aria-label={text::REGION}>
                <p class="verdict-headline">{ text::WAITING }</p>
            </section>
        };
    };
    html! {
        <section class="verdict" aria-label={text::REGION}>
            <div class="verdict-words">
                <p class="verdict-headline" aria-live="polite">{ &summary.headline }</p>
                <p class="verdict-details">{ summary.details.join(" ") }</p>
            </div>
            if !summary.measures.is_empty() {
                <div class="measures">
                    for item in &summary.measures {
                        { measure(item) }
                    }
                </div>
            }
            <dl class="figures">
                for item in &summary.figures {
                    { figure(item) }
                }
            </dl>
        </section>
    }
}

fn measure(measure: &Measure) -> Html {
    let style = format!("--part: {:.4}", measure.fraction.clamp(0.0, 1.0));
    html! {
        <div class="measure">
            <span class="measure-label">{ &measure.label }</span>
            <span class="measure-bar" {style} />
            <span class="measure-value">{ percent(measure.fraction) }</span>
        </div>
    }
}

fn figure(figure: &Figure) -> Html {
    html! {
        <div class="figure">
            <dt>{ &figure.label }</dt>
            <dd>
                <span class="figure-value">{ &figure.value }</span>
                <span class="figure-note">{ &figure.note }</span>
            </dd>
        </div>
    }
}
