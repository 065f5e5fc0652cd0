//! Plays a request's steps one after another, and lets the user go through them by hand.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use ringlab_sim::internal::lab::protocol::Round;
use yew::prelude::*;

use super::story::{HASH_STEP, Story};
use crate::engine::state::EngineState;
use crate::ui::prose::prose;

/// The time to read a step: a fixed part, and a part for each character of its sentence.
const STEP_MS: (u32, u32) = (1_100, 24);
/// The time for each of the opening steps, which are alike in all requests, from the second request on.
const FAMILIAR_MS: u32 = 800;
/// How long a brisk playback takes, and the fewest steps that this time is divided among.
const BRISK_MS: u32 = 4_000;
const BRISK_STEPS_MIN: u32 = 6;
/// Stands for the last step of a story that may yet grow.
const END: usize = usize::MAX - 1;
/// The same in a link.
pub(crate) const LAST_STEP: u64 = 999;

/// A story, and the step that is shown.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Player {
    pub story: Rc<Story>,
    pub step: usize,
    /// Whether the next step follows by itself.
    pub is_playing: bool,
    /// Shows a step, and says whether to play on from it.
    pub go: Callback<(usize, bool)>,
}

impl Player {
    /// Returns whether the step is the last, which is drawn on the present.
    pub(crate) fn is_at_end(&self) -> bool {
        self.step + 1 == self.story.steps.len()
    }

    /// Returns the step at which the story has stopped, as a link has it.
    pub(crate) fn stop(&self) -> Option<u64> {
        let step = if self.is_at_end() {
            LAST_STEP
        } else {
            self.step as u64
        };
        (!self.is_playing).then_some(step)
    }

    /// Returns whether the replicas' answers have reached the coordinator.
    pub(crate) fn has_answers(&self) -> bool {
        self.story.counting.is_some_and(|step| self.step >= step)
    }

    /// Returns whether the coordinator's reply has reached the user.
    pub(crate) fn has_replied(&self) -> bool {
        self.story.reply.is_some_and(|step| self.step >= step)
    }

    /// Returns the round whose replicas the step's walk leads to, once there is a walk to draw.
    pub(crate) fn walked_round(&self) -> Option<&Round> {
        let is_drawn = self.step > HASH_STEP && !(self.is_at_end() && self.story.is_outdated);
        is_drawn.then(|| &self.story.rounds[self.story.steps[self.step].round])
    }

    /// Returns the state to draw the step on, unless that is the `present`.
    pub(crate) fn state(&self, present: &EngineState) -> Option<EngineState> {
        let steps = &self.story.steps[..=self.step];
        let written = Vec::from_iter(steps.iter().flat_map(|step| step.written.iter().copied()));
        let round = steps[self.step].round;
        (!self.is_at_end()).then(|| present.at_step(self.step, round, &written))?
    }
}

/// Starts to play whenever the story's id or the run changes. While the page `is_paused`, the user steps.
/// With reduced motion, playing goes straight to the end, and so does any further command, whose effect
/// only the present shows. Unless it `is_brisk`, each step stays long enough to be read. A story that came
/// with its run starts where it had `stopped`.
#[hook]
pub(crate) fn use_player(
    story: Option<Rc<Story>>,
    state: &EngineState,
    reduced_motion: bool,
    is_paused: bool,
    is_brisk: bool,
    stopped: Option<u64>,
) -> Option<Player> {
    let (id, sent) = (
        story.as_ref().map(|it| (state.generation, it.id)),
        state.sent,
    );
    let began = *use_memo(id, |_| sent);
    let position = use_state_eq(|| None);
    let go = use_callback(
        (id, sent, position.setter()),
        |(step, plays), (id, sent, position)| {
            position.set(Some((*id, *sent, step, plays)));
        },
    );
    // After an undo, another request can have the same id.
    let (since, step, plays) = match *position {
        Some((of, since, step, plays)) if of == id && since >= began => (since, step, plays),
        _ => match stopped.filter(|_| !state.has_sent) {
            Some(step) => (began, step.min(LAST_STEP) as usize, false),
            None => (began, 0, true),
        },
    };
    let plays = plays && !is_paused;
    let skips = id.is_some() && step != END && (since != sent || plays && reduced_motion);
    use_effect_with((go.clone(), skips), |(go, skips)| {
        if *skips {
            go.emit((END, false));
        }
    });
    let step = if skips { END } else { step };
    let player = story.map(|story| Player {
        step: step.min(story.steps.len() - 1),
        is_playing: plays && step + 1 < story.steps.len(),
        story,
        go: go.clone(),
    });
    let playing = player.as_ref().filter(|player| player.is_playing);
    let wait = playing.map(|Player { story, step, .. }| {
        // Every request opens like the first.
        let is_familiar = story.id > 1 && *step <= HASH_STEP;
        let reading = STEP_MS.1 * story.steps[*step].text.chars().count() as u32;
        if is_brisk {
            BRISK_MS / BRISK_STEPS_MIN.max(story.steps.len() as u32 - 1)
        } else if is_familiar {
            FAMILIAR_MS
        } else {
            STEP_MS.0 + reading
        }
    });
    use_effect_with((go, step, wait), |(go, step, wait)| {
        let (go, next) = (go.clone(), step + 1);
        let timer = wait.map(|ms| Timeout::new(ms, move || go.emit((next, true))));
        move || drop(timer)
    });
    player
}

/// Renders the step's sentence between the buttons that move through the steps.
/// `note` follows the sentence.
pub(crate) fn narration(player: &Player, note: Option<String>, reduced_motion: bool) -> Html {
    let (step, steps) = (player.step, player.story.steps.len());
    let (label, symbol, next) = if step + 1 < steps {
        ("Next step of the request", "›", (step + 1, false))
    } else {
        ("Replay the request", "↺", (0, !reduced_motion))
    };
    let skip = player.go.reform(|_| (END, false));
    let back = "Previous step of the request";
    html! {
        <div class="narration" role="group" aria-label="The request, step by step">
            <button type="button" class="button square" data-repeats="" aria-label={back} title={back} aria-disabled={(step == 0).to_string()}
                onclick={player.go.reform(move |_| (step.saturating_sub(1), false))}>{ "‹" }</button>
            <p aria-live="polite">
                <span class="narration-number">{ format!("{}/{steps}", step + 1) }</span>
                { " " }{ prose(&player.story.steps[step].text) }
                { note.map(|note| prose(&format!(" {note}"))) }
            </p>
            <button type="button" class="button square" data-repeats="" aria-label={label} title={label} onclick={player.go.reform(move |_| next)}>{ symbol }</button>
            <button type="button" class="button small skip-story" aria-label="Skip to the result" aria-disabled={(step + 1 == steps).to_string()} onclick={skip}>{ "Skip" }</button>
        </div>
    }
}
