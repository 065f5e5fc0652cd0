//! The result of one action: a large line, a sentence, and bars to judge it by.

use yew::prelude::*;

use super::Change;
use super::wording::{Bar, Summary};
use crate::ui::prose::prose;

/// `pending` is the id of the change in progress. A `notice` takes the place of the bars.
pub(crate) fn draw(change: Option<Change<'_>>, pending: Option<u32>, notice: Option<Html>) -> Html {
    let summary = change.map_or_else(invitation, |it| it.summary(pending == Some(it.after.id)));
    html! {
        <section class={classes!("result", summary.is_bad.then_some("result-bad"))} aria-label="Result">
            <div aria-live="polite">
                <p class={classes!("result-figure", change.is_none().then_some("muted"))}>{ summary.headline }</p>
                <p>{ prose(&summary.sentence) }</p>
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
