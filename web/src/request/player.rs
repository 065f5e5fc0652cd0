//! Plays a request's steps one after another, and lets the user go through them by hand.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use ringlab_core::ring::NodeId;
use yew::prelude::*;

use super::story::{HASH_STEP, Story};
use crate::ui::prose::prose;

/// How long a step is shown: a fixed part, and a part for each character of its sentence.
const STEP_MS: (u32, u32) = (1_100, 24);
/// How long a step is shown that every request has.
const FAMILIAR_MS: u32 = 800;
/// How long a brisk playback takes, and the fewest steps that this time is divided among.
const BRISK_MS: u32 = 4_000;
const BRISK_STEPS_MIN: u32 = 6;

/// A story, and the step that is shown.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Player {
    pub story: Rc<Story>,
    pub step: usize,
    /// Whether the next step follows by itself.
    pub is_playing: bool,
    /// Shows a step, and says whether to play on from it.
    pub go: Callback<(usize, bool)>,
    /// Whether all steps are drawn at once, for a user who prefers reduced motion.
    pub shows_all: bool,
}

impl Player {
    /// Returns whether the picture has caught up with the run.
    pub(crate) fn is_at_end(&self) -> bool {
        self.has_reached(Some(self.story.steps.len() - 1))
    }

    pub(crate) fn has_counted(&self) -> bool {
        self.has_reached(self.story.counting)
    }

    pub(crate) fn has_replied(&self) -> bool {
        self.has_reached(self.story.reply)
    }

    pub(crate) fn has_written_to(&self, node: NodeId) -> bool {
        let steps = &self.story.steps[..=self.step];
        steps.iter().any(|step| step.written.contains(&node))
    }

    fn has_reached(&self, step: Option<usize>) -> bool {
        step.is_some_and(|step| self.shows_all || self.step >= step)
    }
}

/// Starts to play whenever the story's id or `run` changes. With reduced motion, or while the page
/// `is_paused`, the user steps.
/// Unless it `is_brisk`, each step stays long enough to be read.
#[hook]
pub(crate) fn use_player(
    story: Option<Rc<Story>>,
    run: u32,
    reduced_motion: bool,
    is_paused: bool,
    is_brisk: bool,
) -> Option<Player> {
    let id = story.as_ref().map(|story| (run, story.id));
    let position = use_state_eq(|| None);
    let go = use_callback((id, position.setter()), |(step, plays), (id, position)| {
        position.set(Some((*id, step, plays)));
    });
    let (step, plays) = match *position {
        Some((of, step, plays)) if of == id => (step, plays),
        _ => (0, true),
    };
    let player = story.map(|story| Player {
        step: step.min(story.steps.len() - 1),
        is_playing: plays && !reduced_motion && !is_paused && step + 1 < story.steps.len(),
        story,
        go: go.clone(),
        shows_all: reduced_motion,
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
pub(crate) fn narration(player: &Player, note: Option<String>) -> Html {
    let (step, steps) = (player.step, player.story.steps.len());
    let (label, symbol, next) = if step + 1 < steps {
        ("Next step of the request", "›", (step + 1, false))
    } else {
        ("Replay the request", "↺", (0, true))
    };
    // The story may yet grow, and the player stops at its end.
    let skip = player.go.reform(|_| (usize::MAX - 1, false));
    let back = "Previous step of the request";
    html! {
        <div class="narration" role="group" aria-label="The request, step by step">
            <button type="button" class="button square" aria-label={back} title={back} aria-disabled={(step == 0).to_string()}
                onclick={player.go.reform(move |_| (step.saturating_sub(1), false))}>{ "‹" }</button>
            <p aria-live="polite">
                <span class="narration-number">{ format!("{}/{steps}", step + 1) }</span>
                { " " }{ prose(&player.story.steps[step].text) }
                { note.map(|note| prose(&format!(" {note}"))) }
            </p>
            <button type="button" class="button square" aria-label={label} title={label} onclick={player.go.reform(move |_| next)}>{ symbol }</button>
            <button type="button" class="button small skip-story" aria-label="Skip to the result" aria-disabled={(step + 1 == steps).to_string()} onclick={skip}>{ "Skip" }</button>
        </div>
    }
}
