//! The result of one change: the keys that it moved, beside the ideal and `hash mod n`.

use yew::prelude::*;

use super::Change;
use crate::ui::numbers::{count, percent_of, ratio};
use crate::ui::prose::prose;
use crate::ui::text::plural;

/// `pending` is the id of the change in progress. A `notice` takes the place of the bars.
pub(super) fn draw(change: Option<Change<'_>>, pending: Option<u32>, notice: Option<Html>) -> Html {
    let (figure, sentence) = match change {
        Some(change) => sentences(change, pending == Some(change.after.id)),
        None => (
            "How many will move?".to_owned(),
            "Add or remove a node, and watch its keys.".to_owned(),
        ),
    };
    html! {
        <section class="result" aria-label="Result">
            <div aria-live="polite">
                <p class={classes!("result-figure", change.is_none().then_some("muted"))}>{ figure }</p>
                <p>{ prose(&sentence) }</p>
            </div>
            { notice.unwrap_or_else(|| bars(change)) }
        </section>
    }
}

fn sentences(change: Change<'_>, is_pending: bool) -> (String, String) {
    let entry = change.after;
    let subject = change.subject();
    if entry.is_fault() {
        let reason = if change.is_failure() {
            "a node keeps its ranges until it is removed, even while it cannot be reached"
        } else {
            "a node that returns still has its ranges"
        };
        return ("No keys moved".to_owned(), format!("{subject}: {reason}."));
    }
    let [moved, changed, made] = if is_pending {
        ["to move", "will change", "to make"]
    } else {
        ["moved", "changed", "made"]
    };
    let keys = entry.ring.moved();
    let copies = entry.copies.filter(|&copies| copies != keys && copies > 0);
    let copies = copies.map(|copies| format!("{} {made}", plural(copies, "copy", "copies")));
    if keys == 0 {
        return (
            copies.unwrap_or_else(|| format!("No keys {moved}")),
            format!("{subject} {changed} no key’s primary."),
        );
    }
    let share = percent_of(keys, entry.total());
    let copies = copies
        .map(|copies| format!(", with {copies}"))
        .unwrap_or_default();
    (
        format!("{} {moved}", plural(keys, "key", "keys")),
        format!("{subject} {changed} the primary of {share} of the keys{copies}."),
    )
}

fn bars(change: Option<Change<'_>>) -> Html {
    let entry = change.map(|change| change.after);
    let total = entry.map_or(0, |entry| entry.total());
    let rows = [
        (
            "This ring",
            "The keys that changed primary",
            entry.map(|it| it.ring.moved()),
        ),
        (
            "Ideal",
            "If every node had exactly its fair share before and after. An uneven ring can move fewer.",
            entry.map(|it| it.ideal),
        ),
        (
            "hash mod n",
            "If a key’s hash modulo the number of nodes chose its node, whatever the weights",
            entry.map(|it| it.modulo.moved()),
        ),
    ];
    html! {
        <dl class="baselines">
            for (label, title, keys) in rows {
                <dt {title}>{ label }</dt>
                <dd class="baseline-bar" style={format!("--part: {:.4}", ratio(keys.unwrap_or(0), total))} />
                <dd>{ keys.map_or_else(|| "–".to_owned(), count) }</dd>
            }
        </dl>
    }
}
