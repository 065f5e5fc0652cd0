//! Offers the pictures of the mechanisms that concern the selected node or the followed key.

use yew::prelude::*;

use super::PanelProps;
use crate::mechanisms::{Mechanism, MechanismFigure};
use crate::ui::session::use_saved;
use crate::ui::widgets::Select;

/// Returns a menu of the `offered` pictures, whose first entry stands for none, and the chosen one.
#[hook]
pub(super) fn use_mechanism(
    panel: &PanelProps,
    offered: &[Mechanism],
    first: &'static str,
) -> (Html, Option<Html>) {
    let choice = use_saved(first, String::new());
    let chosen = offered.iter().copied().find(|it| it.title() == *choice);
    let titles = [first]
        .into_iter()
        .chain(offered.iter().map(|it| it.title()));
    let options: Vec<_> = titles.map(|title| (title, title.into())).collect();
    let menu = html! { <Select<&'static str> label="Picture" {options} value={chosen.map_or(first, Mechanism::title)} on_change={move |title: &str| choice.set(title.to_owned())} /> };
    let figure = |mechanism| html! { <MechanismFigure {mechanism} state={panel.state.clone()} selected={panel.view.selected()} /> };
    (menu, chosen.map(figure))
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub panel: PanelProps,
    pub offered: Vec<Mechanism>,
}

#[component]
pub(super) fn Inside(props: &Props) -> Html {
    let (menu, figure) = use_mechanism(&props.panel, &props.offered, "Choose a picture…");
    html! {
        <div class="stack">
            { menu }
            { figure }
        </div>
    }
}
