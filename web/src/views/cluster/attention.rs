//! Scrolls to what the user is to watch, in a window that cannot show it together with the controls.

use web_sys::Element;
use yew::prelude::*;

use super::{PanelProps, Part, held};
use crate::ui::dom::reveal;

const PICTURE: &str = ".ownership-stage:not([hidden]), .side-by-side";

/// The state whose changes deserve the user's attention.
#[derive(Clone, Copy, PartialEq)]
struct Progress {
    actions: u32,
    is_blocked: bool,
    is_comparing: bool,
}

/// After each action, reveals within `root` a request that plays, or the reason for a wait.
#[hook]
pub(super) fn use_attention(root: &NodeRef, panel: &PanelProps, is_playing: bool) {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let frame = &state.frame;
    let subject = if screen.has(Part::Guide) {
        // A lesson fits its window. In one that is too small, scrolling would hide the verdict.
        None
    } else if is_playing || held::is_shown(frame) {
        Some(PICTURE)
    } else if !frame.blockers.is_empty() {
        Some(".activity")
    } else {
        None
    };
    // A selection also changes the subject, but is no reason to scroll.
    let progress = Progress {
        actions: frame.actions,
        is_blocked: !frame.blockers.is_empty(),
        is_comparing: view.is_comparing,
    };
    let seen = use_mut_ref(|| (progress, false));
    let (root, has_acted) = (root.clone(), state.has_acted || view.is_comparing);
    use_effect_with((progress, is_playing), move |&(progress, is_playing)| {
        let (earlier, was_playing) = seen.replace((progress, is_playing));
        let has_begun_playing = is_playing && !was_playing;
        let has_news = progress != earlier || has_begun_playing;
        if has_news
            && has_acted
            && let Some((root, subject)) = root.cast::<Element>().zip(subject)
            && let Ok(Some(element)) = root.query_selector(subject)
        {
            reveal(&element);
        }
    });
}
