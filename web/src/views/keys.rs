//! The key picker: loads the bundled sample, generated keys, or the user's own.

mod generator;
mod own;
mod preview;
pub(super) mod status;

use ringlab_sim::internal::engine::protocol::KeySource;
use serde::{Deserialize, Serialize};
use yew::prelude::*;

use self::generator::Generator;
use self::own::OwnKeys;
use self::preview::Preview;
use crate::hooks::{use_engine, use_shared};
use crate::ui::session::use_saved;
use crate::ui::widgets::Segments;

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
enum Tab {
    Own,
    Sample,
    Generated,
}

/// Properties of [`KeyPicker`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The prefix of element ids.
    pub id: AttrValue,
}

/// Renders the sources of keys, and the progress and outcome of loading them.
#[component]
pub fn KeyPicker(Props { id }: &Props) -> Html {
    let (shared, engine, tab) = (use_shared(), use_engine(), use_saved(id, Tab::Own));
    let generated = match shared.spec.as_ref().map(|spec| &spec.keys) {
        Some(KeySource::Generated(dataset)) => Some(*dataset),
        _ => None,
    };
    let options = vec![
        (Tab::Own, "Your keys".into()),
        (Tab::Sample, "Sample".into()),
        (Tab::Generated, "Generated".into()),
    ];
    let (setter, status) = (tab.setter(), status::view(&shared, &engine));
    // Hidden tabs stay mounted, so that what was typed in them is kept.
    html! {
        <div class="stack keys" {id}>
            <div><Segments<Tab> label="Source" {options} value={*tab} on_change={move |tab| setter.set(tab)} /></div>
            <div hidden={*tab != Tab::Own}><OwnKeys id={id.clone()} /></div>
            <div class="stack" hidden={*tab != Tab::Sample}>
                <p class="muted">{ "50,000 npm packages, with their monthly downloads as requests. A first visit has the top 5,000. From the download-counts package (MIT)." }</p>
                <div><button class="button" onclick={move |_| engine.load(KeySource::Sample)}>{ "Load sample" }</button></div>
            </div>
            <div hidden={*tab != Tab::Generated}><Generator {id} current={generated} /></div>
            { status }
            <Preview {id} />
        </div>
    }
}
