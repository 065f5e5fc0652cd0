//! The Compare view.

use yew::{Html, component, html};

/// Renders the Compare view.
#[component]
pub fn CompareView() -> Html {
    html! { <div class="view"><h2 class="headline">{ "Compare" }</h2></div> }
}
