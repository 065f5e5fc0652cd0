//! The links between views, and the containers that keep visited views mounted.

use yew::{Callback, Html, Properties, component, html, use_mut_ref};

use crate::hooks::{use_dispatch, use_shared};
use crate::state::Action;
use crate::state::route::{Route, View};

#[component]
pub(super) fn Navigation() -> Html {
    html! {
        <nav class="navigation" aria-label="Views">
            for &view in View::available() {
                <ViewLink {view} />
            }
        </nav>
    }
}

#[derive(PartialEq, Properties)]
struct LinkProps {
    view: View,
}

/// Renders a link to the place where the user left a view.
#[component]
fn ViewLink(&LinkProps { view }: &LinkProps) -> Html {
    let (shared, dispatch) = (use_shared(), use_dispatch());
    let last_visited = use_mut_ref(|| Route::new(view, ""));
    let is_current = shared.route.view == view;
    if is_current {
        last_visited.replace(shared.route.clone());
    }
    let route = last_visited.borrow().clone();
    let href = format!("#{route}");
    let navigate = Callback::from(move |route| dispatch.dispatch(Action::Navigate(route)));
    let onclick = route.on_click(navigate);
    html! { <a {href} {onclick} aria-current={is_current.then_some("page")}>{ view.title() }</a> }
}

#[derive(PartialEq, Properties)]
pub(super) struct SlotProps {
    pub view: View,
    pub children: Html,
}

/// Mounts a view on its first visit, and hides it while another is shown.
#[component]
pub(super) fn ViewSlot(props: &SlotProps) -> Html {
    let is_visible = use_shared().route.view == props.view;
    let visited = use_mut_ref(|| false);
    *visited.borrow_mut() |= is_visible;
    let is_mounted = *visited.borrow();
    html! {
        <div id={format!("view-{}", props.view.slug())} hidden={!is_visible}>
            if is_mounted {
                { props.children.clone() }
            }
        </div>
    }
}
