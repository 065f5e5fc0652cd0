//! The Learn view.

use yew::{Html, component, html};

/// Renders the Learn view.
#[component]
pub fn LearnView() -> Html {
    html! { <div class="view"><h2 class="headline">{ "Learn" }</h2></div> }
}
