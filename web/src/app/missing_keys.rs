//! Says that the run is not on the keys of its link, and what differs.

use ringlab_sim::internal::engine::protocol::KeySource;
use yew::prelude::*;

use crate::format::numbers::count;
use crate::format::text::plural;
use crate::hooks::{action, use_channel, use_dispatch, use_shared};
use crate::route::View;
use crate::state::Action;
use crate::ui::widgets::{Notice, Tone};
use crate::wire::keys::{PASTED, own_keys};
use crate::wire::link::{Difference, LinkChannel, LinkReply, WantedKeys};

#[component]
pub(super) fn MissingKeysNotice() -> Html {
    let (shared, dispatch, wanted) = (use_shared(), use_dispatch(), use_state_eq(|| None));
    let setter = wanted.setter();
    use_channel::<LinkChannel>(move |reply| {
        if let LinkReply::KeysMissing(wanted) = reply {
            setter.set(wanted);
        }
    });
    let keys = shared.spec.as_ref().map(|spec| &spec.keys);
    let text = wanted
        .as_ref()
        .and_then(|it| message(it, keys.unwrap_or(&KeySource::Sample)));
    html! {
        if let Some(text) = text {
            <Notice tone={Tone::Bad} on_close={Callback::from(move |()| wanted.set(None))}>
                { text }
                if shared.route.view == View::Cluster {
                    { " " }<button class="link" onclick={action(&dispatch, Action::PickKeys(true))}>{ "Load the keys" }</button>
                }
            </Notice>
        }
    }
}

/// Returns nothing if the user has chosen built-in or generated keys instead.
fn message(wanted: &WantedKeys, shown: &KeySource) -> Option<String> {
    let WantedKeys {
        label,
        keys,
        difference,
    } = wanted;
    let uses = format!(
        "This link uses {} from {label}",
        plural(*keys, "key", "keys")
    );
    let remedy = if label == PASTED {
        "paste them again"
    } else {
        "load that file"
    };
    if *shown == KeySource::Sample {
        let reason = match difference {
            None | Some(Difference::FileName) => "which neither it nor this tab holds",
            Some(_) => "and those in this tab differ",
        };
        return Some(format!(
            "{uses}, {reason}. Showing the sample until you {remedy}."
        ));
    }
    let difference = match own_keys(shown).and(*difference)? {
        Difference::Count(keys) => format!("Yours differ: you have {}, so this is", count(keys)),
        Difference::Keys => "Yours differ: they are as many, but other keys, so this is".to_owned(),
        Difference::Loads => "Yours differ in their request counts or sizes, so this is".to_owned(),
        Difference::FileName => "Yours have another file name, so this may be".to_owned(),
    };
    Some(format!("{uses}. {difference} another run."))
}
