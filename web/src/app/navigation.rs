//! The links between views, and the containers that keep visited views mounted.

use yew::{Callback, Html, MouseEvent, Properties, component, html, use_mut_ref};

use crate::course::progress;
use crate::curriculum::address::Address;
use crate::hooks::{use_dispatch, use_shared};
use crate::route::{Route, View};
use crate::state::Action;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// The step or challenge that is running.
    pub lesson: Option<Address>,
}

#[component]
pub(super) fn Navigation(props: &Props) -> Html {
    html! {
        <nav class="navigation" aria-label="Views">
            for &view in View::available() {
                <ViewLink {view} lesson={props.lesson.clone()} />
            }
        </nav>
    }
}

#[derive(PartialEq, Properties)]
struct LinkProps {
    lesson: Option<Address>,
    view: View,
}

/// Renders a link to the place where the user left a view. A lesson counts as part of Learn, so
/// the link to Cluster leaves it.
#[component]
fn ViewLink(props: &LinkProps) -> Html {
    let view = props.view;
    let (shared, dispatch) = (use_shared(), use_dispatch());
    let last_visited = use_mut_ref(|| Route::new(view, ""));
    let is_current = match shared.route.view {
        View::Cluster if props.lesson.is_some() => view == View::Learn,
        shown => view == shown,
    };
    if shared.route.view == view {
        last_visited.replace(shared.route.clone());
    }
    let route = last_visited.borrow().clone();
    let href = format!("#{route}");
    let left = props.lesson.clone().filter(|_| view == View::Cluster);
    let navigate = Callback::from(move |route| match &left {
        Some(address) => progress::leave(address),
        None => dispatch.dispatch(Action::Navigate(route)),
    });
    let onclick = move |event: MouseEvent| {
        // Opening a new tab is left to the browser.
        if !(event.ctrl_key() || event.meta_key() || event.shift_key()) {
            // Following the link would overwrite the cluster in the URL.
            event.prevent_default();
            navigate.emit(route.clone());
        }
    };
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
