//! The result of one action: a large line, a sentence, and bars to judge it by.

use yew::prelude::*;

use super::wording::{Bar, Named, Summary};
use super::{Change, Pending};
use crate::ui::prose::prose;

/// What a result depends on besides its change.
#[derive(Default)]
pub(crate) struct Context {
    pub pending: Option<Pending>,
    /// Whether the coordinator still sends requests to a node that cannot answer.
    pub has_undetected_fault: bool,
    /// Whether every replica is known to hold its keys.
    pub has_all_copies: bool,
    /// Whether to leave out the bars whose figures are in the headline.
    pub is_brief: bool,
}

pub(super) fn summarize(change: Change<'_>, context: &Context) -> Summary {
    let mut summary = change.summary(change.progress(context.pending));
    if context.has_undetected_fault
        && let Some(sentence) = summary.until_detected.take()
    {
        summary.sentence = sentence;
    }
    if context.has_all_copies
        && let Some(sentence) = summary.once_caught_up.take()
    {
        summary.sentence = sentence;
    }
    summary
}

/// A `notice` takes the place of the bars.
pub(crate) fn draw(change: Option<Change<'_>>, context: &Context, notice: Option<Html>) -> Html {
    let summary = change.map_or_else(invitation, |change| summarize(change, context));
    let bar = |(index, bar): (usize, &Bar)| {
        // It stays in the list, because a bar's place there decides its colour.
        let hidden = context.is_brief && summary.repeated_bars.contains(&index);
        html! {
            <>
                <dt {hidden}>{ bar.label }</dt>
                <dd {hidden} class="baseline-bar" style={format!("--part: {:.4}", bar.part)} />
                <dd {hidden}>{ &bar.text }</dd>
            </>
        }
    };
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
                    { for summary.bars.iter().enumerate().map(bar) }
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
