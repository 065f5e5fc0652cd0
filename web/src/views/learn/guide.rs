//! The card that reports the last result and offers the next action.

use std::rc::Rc;

use web_sys::HtmlElement;
use yew::prelude::*;

use super::catalogue::entry;
use crate::ui::route::Route;
use crate::wire::learn::{Attempt, Lesson, Step};

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// `None` until the worker has started the lesson.
    pub step: Option<Rc<Step>>,
    pub on_choices: Callback<Vec<usize>>,
    pub on_navigate: Callback<Route>,
}

#[component]
pub(super) fn Guide(props: &Props) -> Html {
    let first_action = use_node_ref();
    let on_press = use_refocus(
        first_action.clone(),
        props.step.as_ref().map(|step| step.attempt.clone()),
    );
    let Some(step) = &props.step else {
        return html! { <section class="card lesson-guide muted">{ "Starting the cluster…" }</section> };
    };
    let Attempt { lesson, choices } = &step.attempt;
    let go_to = |choices: Vec<usize>| {
        props
            .on_choices
            .reform(move |_: MouseEvent| choices.clone())
    };
    let (position, text, actions) = match &step.prompt {
        Some(prompt) => {
            let labels = prompt.actions.iter().cloned();
            let callbacks = (0..).map(|next| go_to([choices.as_slice(), &[next]].concat()));
            (
                format!("Step {} of {}", choices.len() + 1, lesson.steps()),
                prompt.text.as_str(),
                labels.zip(callbacks).collect(),
            )
        }
        None => (
            "Lesson complete".to_owned(),
            entry(*lesson).conclusion,
            vec![onward(*lesson, &props.on_navigate)],
        ),
    };
    html! {
        <section class="card lesson-guide" aria-label="Guide">
            <div role="status">
                <span class={classes!("badge", step.prompt.is_none().then_some("good"))}>{ position }</span>
                <p class="lesson-result">{ &step.result }</p>
                <p class="lesson-text">{ text }</p>
            </div>
            <div class="row" onclick={on_press}>
                for (index, (label, onclick)) in actions.into_iter().enumerate() {
                    <button key={index} type="button" class="button primary" ref={if index == 0 { first_action.clone() } else { NodeRef::default() }} {onclick}>{ label }</button>
                }
                if let Some((_, earlier)) = choices.split_last() {
                    <div class="row push">
                        <button type="button" class="button quiet" onclick={go_to(earlier.to_vec())}>{ "Back" }</button>
                        <button type="button" class="button quiet" onclick={go_to(Vec::new())}>{ "Start over" }</button>
                    </div>
                }
            </div>
        </section>
    }
}

fn onward(lesson: Lesson, on_navigate: &Callback<Route>) -> (String, Callback<MouseEvent>) {
    let (label, route) = match Lesson::ALL.get(lesson as usize + 1) {
        Some(&next) => (format!("Next: {}", entry(next).title), entry(next).route()),
        None => ("Try it on your cluster".to_owned(), Route::default()),
    };
    (label, on_navigate.reform(move |_| route.clone()))
}

/// Focuses `target` when a new step has removed the button that was pressed. Returns the handler
/// for presses.
#[hook]
fn use_refocus(target: NodeRef, attempt: Option<Attempt>) -> Callback<MouseEvent> {
    let was_pressed = use_mut_ref(|| false);
    let pending = was_pressed.clone();
    use_effect_with(attempt, move |attempt| {
        let focused = gloo::utils::document().active_element();
        if attempt.is_some()
            && pending.take()
            && let Some(target) = target.cast::<HtmlElement>()
            // A removed button leaves the focus on the body or on the card.
            && focused.is_none_or(|element| element.contains(Some(&target)))
        {
            let _ = target.focus();
        }
    });
    Callback::from(move |_| *was_pressed.borrow_mut() = true)
}
