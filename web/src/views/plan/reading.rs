//! Keeps the way in which the key file is read in step with the topology.

use ringlab_plan::placement::topology::{Hashed, KeyKind};
use yew::prelude::*;

use super::planner::use_planner;
use crate::hooks::{use_channel, use_shared};
use crate::wire::keys::{KeysChannel, KeysRequest, Reading};

/// Returns how the latest file was read, and a callback that sends requests about it.
///
/// The same text is other keys to Kafka, to Graphite and to a composite key, so the file is read
/// again when the topology changes to or from one of those.
#[hook]
pub(super) fn use_reading() -> (Option<Reading>, Callback<KeysRequest>) {
    let (shared, outline) = (use_shared(), use_planner().results.outline);
    let reading = use_state_eq(|| None::<Reading>);
    let setter = reading.setter();
    let sender = use_channel::<KeysChannel>(move |reading| setter.set(reading));
    // Undo changes the keys without a load.
    let keys = shared.spec.as_ref().map(|spec| spec.keys.clone());
    use_effect_with((shared.load_count, keys, sender.clone()), |(.., sender)| {
        sender.send(&KeysRequest::Describe)
    });
    let send = Callback::from(move |request| sender.send(&request));
    let reread = send.reform(KeysRequest::Reread);
    use_effect_with(
        ((*reading).clone(), outline.hashed.clone()),
        move |(reading, hashed)| {
            let kind = |hashed: &Option<Hashed>| {
                hashed
                    .as_ref()
                    .map(|hashed| hashed.kind.clone())
                    .unwrap_or_default()
            };
            if let Some(Reading { options, .. }) = reading
                && hashed.is_some()
                && kind(&options.hashed) != kind(hashed)
            {
                let mut options = options.clone();
                options.hashed = hashed
                    .clone()
                    .filter(|hashed| hashed.kind != KeyKind::Plain);
                reread.emit(options);
            }
        },
    );
    ((*reading).clone(), send)
}
