//! The header bar: navigation, the Details switch, the link and the theme.

use yew::prelude::*;

use super::link::{self, CopyLink};
use super::navigation::Navigation;
use crate::hooks::{action, remember_details, use_dispatch};
use crate::linked::Course;
use crate::route::View;
use crate::state::{Action, Theme};
use crate::ui::widgets::{Select, Switch};
use crate::views::cluster::PanelProps;

#[component]
pub(super) fn Header(props: &PanelProps) -> Html {
    let (dispatch, view) = (use_dispatch(), &props.view);
    let themes = vec![
        (Theme::System, "◐ Auto".into()),
        (Theme::Light, "○ Light".into()),
        (Theme::Dark, "● Dark".into()),
    ];
    let on_details = Callback::from({
        let dispatch = dispatch.clone();
        move |is_on| {
            remember_details(is_on);
            dispatch.dispatch(Action::Details(is_on));
        }
    });
    let show_shortcuts = action(&dispatch, Action::ToggleShortcuts);
    let on_change = move |theme| dispatch.dispatch(Action::Theme(theme));
    html! {
        <header class="header">
            <h1 class="brand">{ "Ringlab" }</h1>
            <Navigation lesson={view.course.as_ref().map(Course::address)} />
            if view.route.view == View::Cluster {
                <p class="tagline">{ "A real key-value store on a simulated network. Try to break it." }</p>
                <Switch label="Details" is_on={view.has_details} on_change={on_details} />
            }
            <div class="row push">
                <CopyLink ..link::Props::new(props.clone()) />
                <Select<Theme> label="Theme" options={themes} value={view.theme} {on_change} />
                <button
                    class="button square"
                    hidden={!view.has_details}
                    aria-label="Keyboard shortcuts"
                    title="Keyboard shortcuts"
                    onclick={show_shortcuts}
                >
                    { "?" }
                </button>
            </div>
        </header>
    }
}
