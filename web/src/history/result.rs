//! The result of one action: a large line, a sentence, and bars to judge it by.

use yew::prelude::*;

use super::wording::{Bar, Named, Summary};
use super::{Change, Pending};
use crate::ui::prose::prose;

/// A `notice` takes the place of the bars.
pub(crate) fn draw(
    change: Option<Change<'_>>,
    pending: Option<Pending>,
    notice: Option<Html>,
) -> Html {
    let summary = change.map_or_else(invitation, |it| it.summary(it.progress(pending)));
    html! {
        <section class={format!("result result-{}", summary.tone.class())} aria-label="Result">
            <div aria-live="polite">
                <p class={classes!("result-figure", change.is_none().then_some("muted"))}>{ &summary.headline }</p>
                <p class="result-text">{ text(&summary.named_briefly(), &summary.sentence) }</p>
            </div>
            if let Some(notice) = notice {
                { notice }
            } else {
                <dl class="baselines">
                    for bar in summary.bars {
                        <dt>{ bar.label }</dt>
                        <dd class="baseline-bar" style={format!("--part: {:.4}", bar.part)} />
                        <dd>{ bar.text }</dd>
                    }
                </dl>
            }
        </section>
    }
}

pub(super) fn text(groups: &[Named], sentence: &str) -> Html {
    html! { <>{ groups.iter().map(named).collect::<Html>() }{ prose(sentence) }</> }
}

/// Writes keys and what they did. Each is isolated, so that it cannot reorder the sentence.
fn named(
    Named {
        keys,
        more,
        predicate,
    }: &Named,
) -> Html {
    let separator = |index| match keys.len() + usize::from(*more > 0) - index {
        1 => " ",
        2 => " and ",
        _ => ", ",
    };
    html! {
        <>
            for (index, key) in keys.iter().enumerate() {
                <bdi translate="no">{ key }</bdi>{ separator(index) }
            }
            if *more > 0 { { format!("{more} more ") } }
            { prose(&format!("{predicate}. ")) }
        </>
    }
}

fn invitation() -> Summary {
    let bar = |label| Bar {
        label,
        part: 0.0,
        text: "–".to_owned(),
    };
    Summary {
        headline: "How many will move?".to_owned(),
        sentence: "Add or remove a node, and watch its keys.".to_owned(),
        bars: ["This ring", "Fair share", "hash mod n"].map(bar).into(),
        ..Summary::default()
    }
}
