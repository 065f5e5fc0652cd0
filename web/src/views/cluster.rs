//! The Cluster view: the headline and the ring, with the history of its changes, a lesson, or the
//! details: a tabbed side panel and the timeline.
//!
//! Only the ring and the playback bar render on every frame. The other panels take the state as
//! [`Throttled`], and follow it a few times a second.

mod attention;
pub(crate) mod cards;
pub(crate) mod faults;
mod figures;
mod remedies;
pub(crate) mod headline;
mod held;
pub(crate) mod history;
mod inside;
pub(crate) mod key_form;
mod lesson;
mod metrics;
mod node;
mod node_actions;
pub mod nodes;
mod pictures;
mod playback;
pub mod request;
pub(crate) mod ring;
mod screen;
pub mod settings;
pub(crate) mod story;
pub(crate) mod summary;
mod test;
mod traffic;

use std::rc::Rc;

use yew::prelude::*;

use self::attention::use_attention;
use self::headline::Headline;
use self::history::{ClusterHistory, ClusterResult};
use self::key_form::KeyForm;
pub(crate) use self::lesson::{Feature, Lesson, Playing};
use self::nodes::{Nodes, use_selection};
use self::pictures::use_second_picture;
use self::playback::PlaybackBar;
use self::request::Request;
pub(crate) use self::screen::{Part, Screen};
use self::settings::Settings;
use self::test::{Test, use_test_tab};
use self::traffic::Traffic;
use super::keys::KeyPicker;
use crate::engine::state::{EngineState, Throttled};
use crate::history::colours;
use crate::hooks::{use_dispatch, use_engine};
use crate::request::{Player, use_player};
use crate::state::{Action, Panel, ViewState};
use crate::ui::widgets::Tabs;

/// The element id of the side panel, and the prefix of its tabs' ids.
pub(crate) const PANEL_ID: &str = "cluster-panel";

/// Properties of a component that renders on every frame.
#[derive(Clone, Properties)]
pub(crate) struct FrameProps {
    pub state: Rc<EngineState>,
    pub view: Rc<ViewState>,
    pub screen: Screen,
}

/// Properties of a component that renders a few times a second.
#[derive(Clone, PartialEq, Properties)]
pub(crate) struct PanelProps {
    pub state: Throttled,
    pub view: Rc<ViewState>,
    pub screen: Screen,
}

impl FrameProps {
    pub(crate) fn throttled(&self) -> PanelProps {
        PanelProps {
            state: Throttled(self.state.clone()),
            view: self.view.clone(),
            screen: self.screen,
        }
    }
}

impl PanelProps {
    /// Describes the action that Undo would take back. A lesson's preparation stays.
    fn undoable(&self) -> Option<&str> {
        let frame = &self.state.frame;
        let is_own = self
            .view
            .position()
            .is_none_or(|it| frame.actions > it.since);
        frame
            .undoable
            .as_deref()
            .filter(|_| is_own && self.view.attempt().is_none())
    }
}

impl PartialEq for FrameProps {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.state, &other.state) && self.view == other.view
    }
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub frame: FrameProps,
    /// Renders the lesson's card, given what the picture is still playing.
    pub card: Callback<(PanelProps, Option<Playing>), Html>,
}

#[component]
pub(crate) fn ClusterView(Props { frame: props, card }: &Props) -> Html {
    let FrameProps { view, screen, .. } = props;
    let story = use_memo(props.throttled(), |panel| {
        story::current(panel).map(Rc::new)
    });
    let player = use_player(
        (*story).clone(),
        &props.state,
        view.reduced_motion,
        view.playback.paused,
        !screen.is_guided(),
        // A test has a story for each of its requests.
        view.opened_with.told.filter(|_| !view.shows(Panel::Test)),
    );
    let dispatch = use_dispatch();
    use_effect_with(player.as_ref().and_then(Player::stop), move |&step| {
        dispatch.dispatch(Action::Tell(step));
    });
    let earlier = use_memo((props.throttled(), player.clone()), |(panel, player)| {
        story::state_at(panel, player.as_ref()).map(Rc::new)
    });
    // Everything that describes the cluster does so as of the request's step.
    let shown = FrameProps {
        state: (*earlier).clone().unwrap_or_else(|| props.state.clone()),
        ..props.clone()
    };
    let second_picture = use_second_picture(&shown.throttled(), player.as_ref());
    let playing = match &player {
        Some(player) if !player.has_replied() => Some(Playing::Request),
        _ => second_picture.is_repairing.then_some(Playing::Repair),
    };
    let root = use_node_ref();
    use_attention(&root, &props.throttled(), player.is_some());
    let colours = use_memo(props.state.layouts.clone(), |_| {
        AttrValue::from(colours(props.state.entries()))
    });
    html! {
        <div ref={root} style={(*colours).clone()} class={classes!("cluster", screen.classes(), view.shows(Panel::Test).then_some("testing"), second_picture.hides_ring.then_some("ring-hidden"), cards::yield_to_columns(&props.state, view).then_some("columns-first"))}>
            { card.emit((props.throttled(), playing)) }
            <Headline ..shown.throttled() />
            <div class="cluster-stage">
                <div class="card cluster-ring"><ring::Ring frame={shown.clone()} player={player.clone()} /></div>
                <SidePanel ..props.throttled() />
            </div>
            if screen.has(Part::Overview) {
                <div class="outcomes">
                    <ClusterResult ..shown.throttled() />
                    <ClusterHistory ..shown.throttled() />
                </div>
            } else {
                { second_picture.html }
            }
            if screen.offers(Feature::Requests) {
                <KeyForm panel={props.throttled()} {player} />
            }
            if screen.has(Part::Panels) {
                <section class="card cluster-timeline" aria-label="Timeline">
                    <PlaybackBar ..props.clone() />
                    <Charts ..props.throttled() />
                </section>
                <div class="card cluster-history"><ClusterHistory ..shown.throttled() /></div>
            }
        </div>
    }
}

#[component]
fn Charts(props: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let on_seek = use_memo((), |()| playback::seek(&engine, &dispatch));
    html! { <div class="cluster-charts">{ figures::charts(&props.state, &on_seek) }</div> }
}

#[component]
fn SidePanel(props: &PanelProps) -> Html {
    let dispatch = use_dispatch();
    use_selection(props);
    let has_test = use_test_tab(props);
    let current = props.view.panel;
    // A panel that the user has left keeps its last rendering, and with it any unsent input.
    let rendered = use_mut_ref(<[Html; Panel::ALL.len()]>::default);
    if !props.screen.has(Part::Panels) {
        drop(rendered.take());
        return Html::default();
    }
    rendered.borrow_mut()[current as usize] = match current {
        Panel::Nodes => html! { <Nodes ..props.clone() /> },
        Panel::Traffic => html! { <Traffic ..props.clone() /> },
        Panel::Request => html! { <Request ..props.clone() /> },
        Panel::Keys => html! { <KeyPicker id="cluster-keys" /> },
        Panel::Settings => html! { <Settings ..props.clone() /> },
        Panel::Test => html! { <Test ..props.clone() /> },
    };
    let panels = Panel::ALL.into_iter().zip(rendered.borrow().clone());
    let offered = Panel::ALL
        .into_iter()
        .filter(|&panel| has_test || panel != Panel::Test);
    let options: Vec<_> = offered.map(|panel| (panel, panel.title().into())).collect();
    let on_change = move |panel| dispatch.dispatch(Action::Panel(panel));
    html! {
        <section class="card cluster-side" aria-label="Controls">
            <Tabs<Panel> id={PANEL_ID} label="Controls" {options} value={current} {on_change}>
                for (panel, content) in panels {
                    <div class="side-page" hidden={panel != current}>{ content }</div>
                }
            </Tabs<Panel>>
        </section>
    }
}
