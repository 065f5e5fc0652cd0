//! The header bar: navigation, the offer of a tour, the link and the theme.

use yew::prelude::*;

use super::link::CopyLink;
use super::navigation::Navigation;
use crate::hooks::{action, use_dispatch};
use crate::ui::route::View;
use crate::ui::state::{Action, Theme};
use crate::ui::widgets::Select;
use crate::views::cluster::PanelProps;

#[component]
pub(super) fn Header(PanelProps { state, view }: &PanelProps) -> Html {
    let dispatch = use_dispatch();
    let themes = vec![
        (Theme::System, "◐ Auto".into()),
        (Theme::Light, "○ Light".into()),
        (Theme::Dark, "● Dark".into()),
    ];
    let start_tour = action(&dispatch, Action::Tour(Some(0)));
    let show_shortcuts = action(&dispatch, Action::ToggleShortcuts);
    let on_change = move |theme| dispatch.dispatch(Action::Theme(theme));
    html! {
        <header class="header">
            <h1 class="brand">{ "Ringlab" }</h1>
            <Navigation />
            if view.route.view == View::Cluster {
                <p class="tagline">
                    { "A real key-value store on a simulated network. Try to break it. " }
                    <button class="link" onclick={start_tour}>{ "Take the tour" }</button>
                </p>
            }
            <div class="row push">
                <CopyLink state={state.clone()} route={view.route.clone()} paused={view.playback.paused} />
                <Select<Theme> label="Theme" options={themes} value={view.theme} {on_change} />
                <button
                    class="button square"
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
