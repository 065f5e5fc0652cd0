//! The Learn view: eight guided lessons, whose steps are in `worker/learn`, and the challenges.

mod catalogue;
pub(crate) mod challenges;
mod dials;
mod guide;
mod peers;
mod pictures;
mod tree;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde::{Deserialize, Serialize};
use yew::prelude::*;

use self::catalogue::{entry, from_slug};
use self::dials::Dials;
use self::guide::Guide;
use crate::hooks::{use_channel, use_dispatch, use_shared};
use crate::ui::route::{Route, View};
use crate::ui::session;
use crate::ui::state::Action;
use crate::wire::learn::{Attempt, LearnChannel, Lesson, Step};

const SESSION_KEY: &str = "ringlab-lessons";

#[derive(Clone, Default, Serialize, Deserialize)]
struct Progress {
    /// The choices so far, from which the steps are replayed after a reload.
    choices: BTreeMap<Lesson, Vec<usize>>,
    completed: BTreeSet<Lesson>,
    #[serde(skip)]
    steps: BTreeMap<Lesson, Rc<Step>>,
}

impl Reducible for Progress {
    type Action = Step;

    fn reduce(mut self: Rc<Self>, step: Step) -> Rc<Self> {
        let progress = Rc::make_mut(&mut self);
        if step.prompt.is_none() {
            progress.completed.insert(step.attempt.lesson);
        }
        progress
            .choices
            .insert(step.attempt.lesson, step.attempt.choices.clone());
        progress.steps.insert(step.attempt.lesson, Rc::new(step));
        self
    }
}

/// Properties of [`LearnView`].
#[derive(PartialEq, Properties)]
pub struct Props {
    /// A lesson's route and the choices to show, which a link may have set.
    pub chosen: (Route, Vec<usize>),
}

/// Renders the Learn view.
#[component]
pub fn LearnView(props: &Props) -> Html {
    let (shared, dispatch) = (use_shared(), use_dispatch());
    let progress = use_reducer(|| session::load::<Progress>(SESSION_KEY).unwrap_or_default());
    let record = progress.dispatcher();
    let worker = use_channel::<LearnChannel>(move |step| record.dispatch(step));
    let lesson = from_slug(&shared.route.detail);
    let step = progress.steps.get(&lesson).cloned();
    let (route, chooser) = (shared.route.clone(), dispatch.clone());
    let on_choices =
        Callback::from(move |choices| chooser.dispatch(Action::Choose(route.clone(), choices)));
    let on_navigate = Callback::from(move |route| dispatch.dispatch(Action::Navigate(route)));

    let (start, saved) = (on_choices.clone(), progress.clone());
    let choices = match &props.chosen {
        (route, choices) if *route == shared.route => choices.clone(),
        _ => progress.choices.get(&lesson).cloned().unwrap_or_default(),
    };
    // An effect could run after the step is on screen, and so after a reload.
    use_memo(progress.choices.clone(), move |_| {
        session::save(SESSION_KEY, &*saved)
    });
    let shows_challenges = shared.route == challenges::route();
    let is_shown = shared.route.view == View::Learn && !shows_challenges;
    let shown = step.as_ref().map(|step| step.attempt.clone());
    use_effect_with(
        is_shown.then_some(Attempt { lesson, choices }),
        move |wanted| {
            if let Some(wanted) = wanted {
                start.emit(wanted.choices.clone());
                if shown.as_ref() != Some(wanted) {
                    worker.send(wanted);
                }
            }
        },
    );

    html! {
        <div class="view learn">
            <nav class="lessons" aria-label="Lessons">
                for listed in Lesson::ALL {
                    { link(listed, is_shown && listed == lesson, &progress, on_navigate.clone()) }
                }
                { challenges::link(shows_challenges, on_navigate.clone()) }
                <p class="muted small">{ "Each lesson runs the real store on a small cluster of its own. Yours is not affected." }</p>
            </nav>
            if shows_challenges { { challenges::list() } }
            <div class="lesson" hidden={shows_challenges}>
                <div>
                    <h2 class="headline">{ entry(lesson).title }</h2>
                    <p class="lesson-goal muted">{ "Goal: " }{ entry(lesson).goal }</p>
                </div>
                <Guide step={step.clone()} {on_choices} {on_navigate} />
                <div class="lesson-pictures">
                    for picture in step.iter().flat_map(|step| &step.pictures) {
                        <div class="card">{ pictures::draw(picture) }</div>
                    }
                </div>
                for start in dials::start_of(lesson).filter(|_| is_shown).into_iter() {
                    <Dials key={lesson as usize} {start} />
                }
            </div>
        </div>
    }
}

fn link(
    lesson: Lesson,
    is_current: bool,
    progress: &Progress,
    on_navigate: Callback<Route>,
) -> Html {
    let entry = entry(lesson);
    let is_completed = progress.completed.contains(&lesson);
    html! {
        <a href={format!("#{}", entry.route())} onclick={entry.route().on_click(on_navigate)} aria-current={is_current.then_some("page")}>
            <span class={classes!("lesson-number", is_completed.then_some("completed"))}>{ lesson as usize + 1 }</span>
            <span class="lesson-title">{ entry.title }</span>
            if is_completed { <span class="lesson-title small muted push">{ "Done" }</span> }
        </a>
    }
}
