//! Shows one picture at a time in a lesson that has two: the ring, and that of a mechanism.

use yew::prelude::*;

use super::PanelProps;
use crate::mechanisms::{Mechanism, MechanismFigure};
use crate::request::Player;
use crate::ui::session::use_saved;
use crate::ui::widgets::Segments;

const RING: &str = "Ring";

#[derive(Default)]
pub(super) struct SecondPicture {
    /// The switch and the mechanism's picture.
    pub html: Html,
    pub hides_ring: bool,
    /// Whether it is in view, and has yet to play the latest Merkle repair to its end.
    pub is_repairing: bool,
}

/// A lesson is about its mechanism, except while a request travels on the ring. The user's choice
/// holds until the step ends.
#[hook]
pub(super) fn use_second_picture(panel: &PanelProps, player: Option<&Player>) -> SecondPicture {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let step = (
        view.run,
        view.position().map_or(0, |it| it.place.step as u64),
    );
    // The step in which the user has chosen, and whether they chose the ring.
    let choice = use_saved("lesson-picture", None);
    let played = use_saved("played-repair", None);
    let on_repaired = use_callback((view.run, played.setter()), |at, (run, played)| {
        played.set(Some((*run, at)));
    });
    let Some(mechanism) = screen.mechanism() else {
        return SecondPicture::default();
    };
    let title = mechanism.title();
    let mut requests = state.frame.user_requests.iter();
    let is_travelling = player.is_some_and(|player| !player.is_at_end())
        || !state.frame.held.is_empty()
        || requests.any(|it| it.is_held && it.answer.is_none());
    // A graph of one version has nothing to show yet.
    let is_blank = mechanism == Mechanism::Versions && state.frame.writes.len() < 2;
    let value = match *choice {
        Some((chosen_in, true)) if chosen_in == step => RING,
        Some((chosen_in, false)) if chosen_in == step => title,
        _ if is_travelling || is_blank => RING,
        _ => title,
    };
    let options = vec![(RING, RING.into()), (title, title.into())];
    let on_change = move |chosen| choice.set(Some((step, chosen == RING)));
    let html = html! {
        <>
            <div class="picture-switch"><Segments<&'static str> label="Picture" {options} {value} {on_change} /></div>
            // It stays mounted, so that it goes on recording and keeps its place.
            <div class="second-picture" hidden={value == RING}>
                <MechanismFigure {mechanism} state={state.clone()} selected={view.selected()} {on_repaired} />
            </div>
        </>
    };
    let repair = state.frame.trees.as_ref().and_then(|trees| trees.repair);
    let is_unplayed = repair.is_some_and(|it| *played != Some((view.run, it.at)));
    SecondPicture {
        html,
        hides_ring: value != RING,
        is_repairing: value != RING && is_unplayed,
    }
}
