//! The Plan view.

use yew::{Html, component, html};

/// Renders the Plan view.
#[component]
pub fn PlanView() -> Html {
    html! { <div class="view"><h2 class="headline">{ "Plan" }</h2></div> }
}
