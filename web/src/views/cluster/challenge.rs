//! The card that states a challenge, and the worker's verdict on the run so far.

use yew::prelude::*;

use super::headline::activity;
use crate::engine::state::Throttled;
use crate::hooks::{action, use_channel, use_dispatch, use_engine};
use crate::ui::dom::open_fragment;
use crate::ui::linked::START;
use crate::ui::state::Action;
use crate::ui::widgets::Tone;
use crate::views::learn::challenges;
use crate::wire::challenge::{Challenge, ChallengeChannel, Status, Verdict};

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub challenge: Challenge,
    pub state: Throttled,
    pub has_details: bool,
}

#[component]
pub(super) fn ChallengeCard(
    &Props {
        challenge,
        ref state,
        has_details,
    }: &Props,
) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let verdict = use_state_eq(|| None::<Verdict>);
    let setter = verdict.setter();
    let judge = use_channel::<ChallengeChannel>(move |reply| setter.set(Some(reply)));
    use_effect_with((challenge, state.clone()), move |(challenge, _)| {
        judge.send(challenge)
    });
    // While a link is replayed, the verdict is about a part of its run.
    let is_ready = state.nodes.get().is_some() && state.frame.seeking.is_none();
    let verdict = verdict
        .as_ref()
        .filter(|it| is_ready && it.challenge == challenge);
    let (word, tone) = match verdict.map(|verdict| verdict.status) {
        None => ("Judging…", Tone::Neutral),
        Some(Status::Open) => ("Not solved yet", Tone::Neutral),
        Some(Status::Solved) => ("Solved", Tone::Good),
        Some(Status::Failed) => ("Failed", Tone::Bad),
    };
    let brief = challenge.brief();
    let used = verdict.map_or(0, |verdict| verdict.used);
    html! {
        <section class={classes!("guide", "challenge", tone.class())} aria-label="Challenge">
            <div>
                <h2>{ brief.title }</h2>
                <p>{ brief.goal }</p>
                <p class="muted small">{ brief.rules }</p>
            </div>
            <div>
                <p class="verdict" role="status">
                    <strong>{ word }</strong>
                    { format!(" · {used} of {} actions", brief.budget) }
                </p>
                <p>{ verdict.map(|verdict| verdict.reason.clone()) }</p>
                if tone == Tone::Good {
                    <p class="muted small">{ "Use Copy link to hand in this solution." }</p>
                } else {
                    <details><summary>{ "Hint" }</summary><p>{ brief.hint }</p></details>
                }
            </div>
            if !has_details { { activity(state, &engine) } }
            <div class="row">
                <button class="button" onclick={move |_| open_fragment(&challenge.fragment())}>{ "Start over" }</button>
                <button class="button quiet" onclick={action(&dispatch, Action::Navigate(challenges::route()))}>{ "All challenges" }</button>
                <button class="button quiet" onclick={|_| open_fragment(START)}>{ "Leave" }</button>
            </div>
        </section>
    }
}
