//! Lists the challenges. Each is played in the Cluster view.

use yew::prelude::*;

use crate::ui::route::{Route, View};
use crate::ui::text::plural;
use crate::wire::challenge::Challenge;

pub(crate) fn route() -> Route {
    Route::new(View::Learn, "challenges")
}

pub(super) fn link(is_current: bool, on_navigate: Callback<Route>) -> Html {
    html! {
        <a href={format!("#{}", route())} onclick={route().on_click(on_navigate)} aria-current={is_current.then_some("page")}>
            <span class="lesson-number" aria-hidden="true">{ "★" }</span>
            <span class="lesson-title">{ "Challenges" }</span>
        </a>
    }
}

pub(super) fn list() -> Html {
    let cards = Challenge::ALL.map(|challenge| {
        let brief = challenge.brief();
        html! {
            <li class="card">
                <h3>{ brief.title }</h3>
                <p class="lesson-text">{ brief.goal }</p>
                <div class="row">
                    <span class="badge">{ plural(brief.budget.into(), "action", "actions") }</span>
                    <a class="button primary push" href={format!("#{}", challenge.fragment())} aria-label={format!("Start: {}", brief.title)}>{ "Start" }</a>
                </div>
            </li>
        }
    });
    html! {
        <div class="lesson">
            <div>
                <h2 class="headline">{ "Challenges" }</h2>
                <p class="lesson-goal muted">
                    { "Reach each goal within its budget. To hand in a solution, copy its link: whoever opens it sees the run replayed and judged again. A challenge takes the place of your cluster, and Back returns to that." }
                </p>
            </div>
            <ul class="challenges">{ for cards }</ul>
        </div>
    }
}
