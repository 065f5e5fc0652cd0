//! Shows the selected change on the ring, while the cluster runs on.

use std::rc::Rc;

use ringlab_core::internal::sorted;
use ringlab_sim::internal::engine::protocol::Member;
use ringlab_sim::internal::lab::protocol::PastChange;
use yew::prelude::*;

use super::pending;
use crate::format::numbers::ratio;
use crate::history::{Change, ring_share};
use crate::hooks::{action, use_dispatch, use_engine};
use crate::picture::dots::Dots;
use crate::picture::scene::{self, Ranges, Scene};
use crate::picture::{Node, Presence};
use crate::state::Action;
use crate::ui::prose::prose;
use crate::ui::tags::Tags;
use crate::views::cluster::FrameProps;
use crate::views::cluster::nodes::current::names_max;

/// Returns the scene of the selected change once it has arrived, and the line to show below it.
#[hook]
pub(crate) fn use_past_change(props: &FrameProps) -> Option<(Scene, Html)> {
    let FrameProps { state, view, .. } = props;
    let engine = use_engine();
    let dispatch = use_dispatch();
    use_effect_with(view.past_change, move |&id| {
        engine.watch(|watch| watch.past_change = id)
    });
    let shown = use_memo(
        (
            // Until a change is over, only the present shows which of its keys have moved.
            view.past_change
                .filter(|&id| pending(state).is_none_or(|it| id < it.id)),
            state.past_change.clone(),
            view.reduced_motion,
        ),
        |(id, past, reduced_motion)| {
            let past = past.get().filter(|past| Some(past.id) == *id)?;
            let change = Change::find(state.entries(), *id)?;
            let strip = html! {
                <section class="narration" aria-label="Selected change">
                    <p>{ prose(&format!("From the history: {}.", change.label())) }</p>
                    <button class="button small skip-story" onclick={action(&dispatch, Action::ShowChange(None))}>{ "Back to now" }</button>
                </section>
            };
            let scene = Scene {
                reduced_motion: *reduced_motion,
                names_max: names_max(state),
                ..scene_of(change, past)
            };
            Some((scene, strip))
        },
    );
    (*shown).clone()
}

fn scene_of(change: Change<'_>, past: &PastChange) -> Scene {
    let has_left = |member: &Member| change.after.index_of(member.id).is_none();
    let left = change
        .before
        .members
        .iter()
        .filter(|member| has_left(member));
    let members = change.after.members.iter().chain(left);
    let tags = Tags::new(members.clone().map(|member| member.name.as_str()));
    let total = change.after.held.ring.after.iter().sum();
    let nodes = members.map(|member| {
        let keys = change.keys_of(member.id);
        let (status, presence, fair) = match member.is_unreachable {
            _ if has_left(member) => (Some("removed"), Presence::Removed, 0.0),
            true => (Some("down"), Presence::Down, member.fair_held),
            false => (None, Presence::Up, member.fair_held),
        };
        Node {
            id: member.id,
            name: member.name.to_string(),
            tag: tags.of(member.name.as_str()),
            status,
            presence,
            share: ratio(keys.count, total),
            fair,
            ring_share: ring_share(change.after, member.id),
            keys,
            zone: None,
        }
    });
    let mut nodes: Vec<_> = nodes.collect();
    sorted::sort_by_key(&mut nodes, |node| node.id);
    Scene {
        ranges: Rc::new(Ranges::new(&past.ownership)),
        nodes: Rc::new(nodes),
        dots: Rc::new(Dots::new(&past.sample, &[], scene::Change::Shown)),
        change: scene::Change::Shown,
        replays: past.id,
        has_tokens: true,
        shows_counts: true,
        has_actors: true,
        ..Scene::default()
    }
}
