//! Introduces the store, explains what has just happened, and suggests what to try next.

pub(crate) mod recap;
pub(crate) mod steps;

use yew::prelude::*;

use self::steps::Deed;
use super::PanelProps;
use super::headline::activity;
use super::key_form::send;
use crate::hooks::{use_dispatch, use_engine};
use crate::ownership::Player;
use crate::ui::click::on_single_click;
use crate::ui::dom::open_fragment;
use crate::ui::linked::START;
use crate::ui::state::Action;

pub(super) fn introduction(is_hidden: bool) -> Html {
    html! {
        <div class="introduction" hidden={is_hidden}>
            <h2>{ "A key-value store on a ring" }</h2>
            <p>{ "The real code of a client, a coordinator and consistent hashing, running in this page." }</p>
        </div>
    }
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub panel: PanelProps,
    pub player: Option<Player>,
}

#[component]
pub(super) fn Guide(Props { panel, player }: &Props) -> Html {
    let PanelProps { state, view } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    // Only news counts: a link's view arrives while the previous run is still shown.
    let seen = if state.is_busy() {
        0
    } else {
        steps::seen(state, view)
    };
    let before = use_mut_ref(|| 0);
    use_effect_with((seen, dispatch.clone()), move |(seen, dispatch)| {
        dispatch.dispatch(Action::Seen(seen & !before.replace(*seen)));
    });
    let Some(step) = steps::next(state, view).filter(|_| !view.has_details) else {
        return Html::default();
    };
    let playing = player.as_ref().filter(|player| {
        player.is_playing || player.story.outcome.is_none() && !view.playback.paused
    });
    let (recap, advice, button) = if let Some(Player { story, go, .. }) = playing {
        // The story may yet grow, and the player stops at its end.
        let skip = go.reform(|_| (usize::MAX - 1, false));
        let recap = format!(
            "Follow the request for “{}” on the picture. The line below it says what happens at each step.",
            story.key
        );
        (
            recap,
            String::new(),
            Some(("Skip to the result".to_owned(), skip)),
        )
    } else {
        let (engine, is_paused) = (engine.clone(), view.playback.paused);
        let run = move |deeds: &[Deed]| {
            for deed in deeds.iter().cloned() {
                match deed {
                    Deed::Command(command) => engine.send(command),
                    Deed::Request(request) => send(&engine, &dispatch, request, is_paused),
                    Deed::Show(action) => dispatch.dispatch(action),
                }
            }
        };
        let button = step
            .button
            .map(|(label, deeds)| (label, on_single_click(move || run(&deeds))));
        (recap::recap(state, view), step.advice, button)
    };
    html! {
        <section class="guide" aria-label="Next step">
            <div aria-live="polite">
                <p>{ recap }</p>
                <p class="advice">{ advice }</p>
            </div>
            <div hidden={activity(state, &engine).is_none()}>{ activity(state, &engine) }</div>
            <div class="row">
                <span class="guide-action">
                    if let Some((label, onclick)) = button {
                        <button class={classes!("button", playing.is_none().then_some("primary"))} {onclick}>{ label }</button>
                    }
                </span>
                if state.frame.last_action.is_some() {
                    <button class="button quiet push" onclick={|_| open_fragment(START)}>{ "Start over" }</button>
                }
            </div>
        </section>
    }
}
