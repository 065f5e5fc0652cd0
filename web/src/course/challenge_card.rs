//! The card that states a challenge, and the worker's verdict on the run so far.

use yew::prelude::*;

use super::guide::{CHALLENGE_TEXT, back, move_on, open};
use super::progress;
use super::solutions::{self, CopySolutions, Solutions};
use crate::curriculum::address::{Address, Place, clean_name};
use crate::curriculum::attempt::{Attempt, Status, Verdict};
use crate::hooks::{action, use_channel, use_dispatch, use_engine, use_storage_changes};
use crate::route::{Route, View};
use crate::state::Action;
use crate::ui::prose::prose;
use crate::ui::widgets::Tone;
use crate::views::cluster::headline::activity;
use crate::views::cluster::{PanelProps, Part, Playing};
use crate::views::field::Field;
use crate::wire::challenge::ChallengeChannel;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub attempt: Attempt,
    pub panel: PanelProps,
    pub playing: Option<Playing>,
    /// Further buttons.
    pub children: Html,
}

#[component]
pub(super) fn ChallengeCard(
    Props {
        attempt,
        panel,
        playing,
        children,
    }: &Props,
) -> Html {
    let PanelProps { state, view, .. } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    // A student may solve each challenge in a tab of its own, and copy them all in any.
    use_storage_changes();
    let latest = use_state_eq(|| None::<(u32, Verdict)>);
    let setter = latest.setter();
    let has_acted = view.has_acted(state);
    let judge = use_channel::<ChallengeChannel>(
        move |(run, verdict, solution): (u32, Verdict, Option<String>)| {
            let address = Address::Challenge(verdict.attempt.chapter, verdict.attempt.name.clone());
            // Opening someone else's solution is no progress.
            if let Some(fragment) =
                solution.filter(|_| has_acted || progress::place().as_ref() == Some(&address))
            {
                solutions::save(&address, &fragment);
            }
            setter.set(Some((run, verdict)));
        },
    );
    // While a link is replayed, a verdict would be about a part of its run.
    let is_ready =
        view.is_showing(state) && state.nodes.get().is_some() && state.frame.seeking.is_none();
    use_effect_with(
        (attempt.clone(), state.clone(), is_ready),
        move |(attempt, state, is_ready)| {
            if *is_ready {
                judge.send(&(state.generation, attempt.clone()));
            }
        },
    );

    // The worker has judged a request long before the picture has played it.
    let mut requests = state.frame.user_requests.iter();
    let is_ahead = playing.is_some()
        || state.is_busy()
        || requests.any(|it| it.answer.is_none() && !it.is_held);
    let shown = use_mut_ref(|| (None::<(u32, Verdict)>, Solutions::load()));
    let is_of_this_run = matches!(shown.borrow().0, Some((run, _)) if run == state.generation);
    if !is_ahead || !is_of_this_run {
        shown.replace(((*latest).clone(), Solutions::load()));
    }
    let (latest, solutions) = shown.borrow().clone();
    let latest = latest
        .as_ref()
        .filter(|(_, verdict)| verdict.attempt == *attempt);
    let brief = latest.map(|(_, verdict)| &verdict.brief);
    let verdict =
        latest.filter(|(run, _)| is_ready && *run == state.generation && !view.is_link_rejected);
    let verdict = verdict.map(|(_, verdict)| verdict);
    let chapter = attempt.chapter;
    let was_solved =
        solutions.own(chapter, &attempt.name).is_some() || progress::was_solved(chapter);
    let (word, tone) = match verdict.map(|verdict| verdict.status) {
        None if view.is_link_rejected => ("Not judged: the link could not be opened", Tone::Warn),
        None => ("Judging…", Tone::Neutral),
        Some(Status::Open) if was_solved => ("Solved before. This attempt", Tone::Neutral),
        Some(Status::Open) => ("Not solved yet", Tone::Neutral),
        Some(Status::Solved) => ("Solved", Tone::Good),
        Some(Status::Failed) => ("Failed", Tone::Bad),
    };
    // A click on Copy my solutions can come between a new name and the start of its variant.
    let renamed = use_state_eq(|| None::<(u32, String)>);
    let name = match &*renamed {
        Some((run, name)) if *run == state.generation => name.clone(),
        _ => attempt.name.clone(),
    };
    let advice = solutions.advice(&name);
    let run = state.generation;
    let rename = Callback::from(move |text: String| {
        let name = clean_name(&text)?;
        renamed.set(Some((run, name.clone())));
        progress::save_name(&name);
        progress::open(&Address::Challenge(chapter, name));
        Ok(())
    });
    let (onward, onclick) = match chapter.next() {
        Some(next) => ("Next chapter", move_on(Address::Step(next.start()))),
        None => (
            "All chapters",
            action(&dispatch, Action::Navigate(Route::new(View::Learn, ""))),
        ),
    };
    let activity = if panel.screen.has(Part::Vitals) {
        // The headline has it.
        None
    } else {
        activity(panel, &engine)
    };
    html! {
        <section class={classes!("guide", "challenge", tone.class())} aria-label="Challenge">
            <div id={CHALLENGE_TEXT} class="guide-text explanation" tabindex="0">
                <p><strong>{ attempt.title() }{ ". " }</strong>{ brief.map(|it| prose(&it.goal)) }</p>
                <p class="muted small">{ brief.map(|it| &it.rules) }</p>
                <details hidden={brief.is_none_or(|it| it.hint.is_empty())}><summary>{ "Hint" }</summary><p>{ brief.map(|it| &it.hint) }</p></details>
                if let Some(advice) = advice { <p class="small solutions-advice">{ advice }</p> }
            </div>
            <div class="guide-activity" hidden={activity.is_none()}>{ activity }</div>
            <p class="verdict" role="status">
                <strong>{ word }</strong>
                if let Some(Verdict { used, brief, reason, .. }) = verdict {
                    { prose(&format!(" · {used} of {} actions. {reason}", brief.budget)) }
                    if tone == Tone::Good && !solutions::are_stored() {
                        { " This browser will not keep your solutions, so copy them before you close the page." }
                    }
                }
            </p>
            <div class="challenge-actions">
                <Field id="student" class="inline grow" label="Your name or number" note="starts your variant" value={attempt.name.clone()} on_commit={rename} />
                <div class="row guide-buttons">
                    <button class={classes!("button", "guide-action", (tone == Tone::Good).then_some("primary"))} {onclick}>{ onward }</button>
                    { back(Place { chapter, step: usize::MAX }) }
                    <button class="button quiet" onclick={open(Address::Challenge(chapter, attempt.name.clone()))}>{ "Start over" }</button>
                </div>
                <div class="row">
                    <CopySolutions solutions={solutions.clone()} {name} />
                    { children.clone() }
                </div>
            </div>
        </section>
    }
}
